/*
 * A lesson in which the student types an update rule, and extends it from SGD to gossip with
 * momentum tracking.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

const configureRule = (...lines: string[]) => ({
  algorithm: { id: 'own-rule', rule: lines.join('\n') },
})
const localSgdRule = configureRule('x = x - eta g')
const gossipRule = configureRule('x = mix(x - eta g)')
const momentumRule = { ...configureRule('m = 0.9 m + g', 'x = mix(x - eta m)'), learningRate: 0.01 }
const labelSkew = { alpha: 0.1 }
const momentumTrackingRule = {
  ...momentumRule,
  ...configureRule('m = 0.9 m + g', 'x = mix(x) - eta (m - c)', 'c = mix(c - m) + m'),
  ...labelSkew,
}

export const inventGossipLesson: LessonInput = {
  id: 'invent-gossip',
  title: 'Invent gossip',
  summary:
    'You type what each of six workers does, line by line, until they learn together although each has other pictures.',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    ...localSgdRule,
    workers: 6,
    trainImages: 3000,
    testImages: 500,
    batchSize: 16,
    steps: 150,
    evaluateEvery: 25,
    evaluateAveraged: 'always',
    learningRate: 0.05,
    augment: false,
    alpha: 100,
    backend: 'simd',
  },
  controls: ['algorithm', 'alpha', 'learningRate', 'topology', 'seed'],
  steps: [
    {
      title: 'One line',
      text: [
        'x is the model of a worker, g the gradient of its pictures, eta the learning rate. This line is all that each worker does. It sends nothing.',
        'Press Start, and look at the charts while it trains.',
      ],
      panels: ['accuracy', 'consensus'],
      watch: 'the mean of the workers, and how far their models drift apart (consensus distance).',
      seen: 'The workers reach 66 to 69 % on average, one of them only 39 % with another seed. Each has learned from its own 500 pictures alone.',
      view: 'method',
    },
    {
      title: 'Let them talk',
      text: [
        'mix(v) sends v to the neighbors, and gives the weighted mean of what comes back. Change the line to: x = mix(x - eta g)',
        'That is all of D-PSGD, a method from 2017.',
      ],
      panels: ['averaged'],
      watch:
        'the curve under the rule, before you train: the workers come nearer to the best common model. Then the accuracy.',
      seen: 'The workers reach 87 %. Their models stay near each other: the consensus distance is below 0.1 instead of almost 2.',
      view: 'method',
      trials: [
        { label: 'Begin with the line so far', config: localSgdRule, isDraft: true },
        { label: 'Write it for me', config: gossipRule },
      ],
    },
    {
      title: 'Add momentum',
      text: [
        'A name that you make up is a vector that begins at zero and is kept. Add a line above: m = 0.9 m + g, and step along m instead of g.',
        'Momentum makes steps about ten times as long, so the learning rate is now 0.01.',
      ],
      panels: ['averaged'],
      watch: 'how fast the accuracy rises, compared with the run before.',
      seen: '96 %, and all workers are equally good.',
      view: 'method',
      trials: [
        {
          label: 'Begin with the lines so far',
          config: { ...gossipRule, learningRate: 0.01 },
          isDraft: true,
        },
        { label: 'Write it for me', config: momentumRule },
      ],
    },
    {
      title: 'Different pictures',
      text: [
        'So far, all workers had all kinds of pictures. With α = 0.1, most of them know only a few classes, as people’s phones do.',
        'The rule stays the same.',
      ],
      panels: ['accuracy'],
      watch: 'how far the workers fall behind the averaged model.',
      seen: 'The workers drop from 96 to 70 %, the averaged model to 86 %. Each step pulls a worker toward its own pictures, and mixing only half undoes that.',
      view: 'method',
      config: { ...momentumRule, ...labelSkew },
    },
    {
      title: 'Invent the cure',
      text: [
        'If a worker knew how its momentum differs from that of the others, it could take the difference away. Let c be what it has learned of that: x = mix(x) - eta (m - c), and below it c = mix(c - m) + m',
        'The corrections c of all workers add up to zero, so the common model moves as before.',
      ],
      panels: ['averaged'],
      watch:
        'the curve under the rule: it does not level off any more, but goes on to the best model. Then train.',
      seen: 'The workers reach 90 to 93 % with the same skewed pictures, for twice the bytes. This is momentum tracking, published in 2022.',
      view: 'method',
      trials: [
        {
          label: 'Begin with the lines so far',
          config: { ...momentumRule, ...labelSkew },
          isDraft: true,
        },
        { label: 'Write it for me', config: momentumTrackingRule },
      ],
    },
  ],
  conclusion:
    'Three lines, and six workers with very different pictures learn one model: mixing holds them together, momentum makes them fast, and a correction takes away what pulls each of them to its own data.',
}
