/*
 * A lesson on gossip averaging, topologies and the spectral gap.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. See
 * ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const gossipLesson: LessonInput = {
  id: 'what-gossip-averaging-does',
  title: 'What gossip averaging does',
  summary:
    'Twelve workers and no server. How far apart do their models get, and what difference do the links between them make?',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-psgd' },
    workers: 12,
    trainImages: 2400,
    testImages: 60,
    batchSize: 8,
    steps: 30,
    evaluateEvery: 3,
    evaluateAveraged: 'always',
    learningRate: 0.05,
    augment: false,
    backend: 'simd',
  },
  controls: ['topology', 'algorithm', 'workers', 'seed'],
  steps: [
    {
      title: 'No communication',
      text: [
        'The workers start with the same model. Each has its own pictures and learns only from them: x ← x − η g.',
        'The consensus distance shows how far the models are from their mean, on average.',
      ],
      panels: ['consensus'],
      watch: 'the consensus distance: does it ever stop growing?',
      seen: 'It reaches 0.5 after three steps and 0.8 after thirty. The first, large gradients pull the models apart, and nothing brings them back together. No bytes are sent.',
      axis: 'steps',
      config: { algorithm: { id: 'local', beta: 0 } },
    },
    {
      title: 'Gossip on a ring',
      text: [
        'Now, after every step, each worker averages its model with its two neighbors’ models: xᵢ ← Σⱼ Wᵢⱼ xⱼ. W is the mixing matrix. Its rows and columns each sum to one, so the mean of all models does not change.',
        'No worker ever sees all the models, and yet they stay close together.',
      ],
      panels: ['consensus'],
      watch:
        'the consensus distance, compared with the lettered line of the previous run. Learning pulls the models apart; gossip pulls them together.',
      seen: 'It stays at about 0.22, a quarter of where the run without gossip ends. At that distance, learning and gossip balance each other.',
      config: { topology: 'ring' },
    },
    {
      title: 'More links',
      text: [
        'A single number says how fast gossip brings models together: the spectral gap, shown under “Latest numbers”. It is 1 minus the second-largest absolute eigenvalue of W. Each round of gossip shrinks disagreement at least by the factor 1 − gap.',
        'On a torus, every worker has four neighbors; on a complete graph, all the others.',
      ],
      panels: ['consensus', 'numbers'],
      watch: 'where the curve levels off, and the spectral gap under “Latest numbers”.',
      seen: 'On the torus, the spectral gap is 0.4 instead of 0.089 on the ring, and the consensus distance about 0.14 instead of 0.22. On the complete graph the gap is 1, and all models are equal after each round. Its line “at evaluations” lies at 0. The thin line shows how far the models drift within one step. Accuracy is still low: thirty steps are enough for consensus, but not for learning.',
      config: {},
      trials: [
        { label: 'Bend the ring into a torus', config: { topology: 'torus' } },
        { label: 'Link everyone to everyone', config: { topology: 'complete' } },
      ],
    },
    {
      title: 'Links cost bytes',
      text: [
        'Every link carries a whole model in every round. The chart of bytes shows the bill: two models per step on the ring, four on the torus, eleven on the complete graph.',
        'An exponential graph links each worker to those 1, 2, 4 and 8 places further on. Are its links worth the bytes?',
      ],
      panels: ['consensus', 'bytes'],
      watch: 'both the bytes and the consensus distance, compared with earlier runs.',
      seen: 'It sends as much as the torus, 3.7 MB per worker, and has the same spectral gap of 0.4 and the same consensus distance of about 0.14. The ring took 1.8 MB, the complete graph 10 MB. With twelve workers the torus is just as good; with more workers, its gap shrinks faster.',
      trials: [{ label: 'Try the exponential graph', config: { topology: 'exponential' } }],
    },
  ],
  conclusion:
    'Without communication, models drift apart. Gossip holds them together, although no worker ever sees all of them. The more links, the smaller the consensus distance. Every link costs bytes, so a good graph brings models together with few links. That is what the spectral gap measures.',
}
