/*
 * A lesson on Byzantine workers and robust aggregation.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const attackerLesson: LessonInput = {
  id: 'an-attacker-in-the-class',
  title: 'An attacker in the class',
  summary:
    'One worker sends wrong numbers on purpose. Who notices, what helps, and what does that help cost?',
  audience: 'everyone',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 1 },
    topology: 'ring',
    workers: 8,
    trainImages: 2000,
    testImages: 300,
    batchSize: 8,
    steps: 120,
    evaluateEvery: 20,
    learningRate: 0.02,
    augment: false,
    alpha: 1,
    backend: 'simd',
  },
  controls: ['attack', 'attackers', 'robustAggregation', 'algorithm', 'seed'],
  steps: [
    {
      title: 'Everyone is honest',
      text: [
        'The workers form a ring. After every step, each one averages its model with its two neighbors’ models, and trusts what they send.',
      ],
      panels: ['accuracy'],
      watch: 'the accuracy of the workers. We will compare all other runs with this one.',
      seen: 'About 90 % on average after 120 steps. Even the worst worker is hardly below that.',
      axis: 'steps',
    },
    {
      title: 'Impossible numbers',
      text: [
        'Worker 7 trains as before, but sends NaN: “not a number”. A single NaN turns a whole average into NaN, so within four steps it would spread from neighbor to neighbor and destroy every model.',
        'So each worker checks what it receives: is every number finite, and is the vector about as long as usual? If not, the worker ignores the message and names the sender.',
      ],
      panels: ['accuracy', 'swarm'],
      watch: 'the swarm, below which worker 7 is named, and the accuracy of the others.',
      seen: '80 to 90 %, a few points less than without an attack, because what worker 7 knows is missing. Its neighbors, workers 0 and 6, reject its messages at every step. If it sends 1,000 times as much instead, the results are exactly the same, because the same messages are ignored.',
      trials: [
        { label: 'Worker 7 sends NaN', config: { attack: 'nan' } },
        { label: 'It sends 1,000 times as much', config: { attack: 'times-1000' } },
      ],
    },
    {
      title: 'Plausible numbers',
      text: [
        'Now worker 7 sends its model with the opposite sign. Every number is finite, and the vector has exactly the right length. Nothing about the message looks suspicious.',
      ],
      panels: ['accuracy', 'swarm'],
      watch:
        'the accuracy, and how far the damage spreads: only workers 0 and 6 hear from worker 7.',
      seen: 'About 30 % on average instead of 90 %. The neighbors mix the wrong model into their own, end up hardly better than guessing, and pass the damage on. Workers farther from worker 7 learn more, but none gets above 50 %.',
      trials: [{ label: 'Worker 7 sends the opposite', config: { attack: 'sign-flip' } }],
    },
    {
      title: 'A defense: robust aggregation',
      text: [
        'Comparing neighbors gives worker 7 away. With clipping, a worker moves toward each neighbor’s model, but no further toward the more distant one than toward the closer one.',
        'With the median, each number in the model becomes the middle one of three: the worker’s own and its two neighbors’.',
      ],
      panels: ['accuracy'],
      watch: 'the accuracy, compared with the lettered lines of earlier runs.',
      seen: 'With clipping, 80 to 90 %: almost as if there were no attack. The median also withstands the attack, but only reaches 50 to 60 %. With two attackers, our results were much the same.',
      trials: [
        { label: 'Clip outliers', config: { attack: 'sign-flip', robustAggregation: 'clipping' } },
        { label: 'Take the median', config: { attack: 'sign-flip', robustAggregation: 'median' } },
      ],
    },
    {
      title: 'What a defense costs',
      text: [
        'Now everyone is honest again, but the defense stays on. The shards differ, so honest models differ too, and a defense cannot tell a worker that knows something different from one that lies.',
      ],
      panels: ['accuracy'],
      watch: 'the accuracy, compared with the very first run. There is no attack in either.',
      seen: 'The median reaches 60 to 75 % instead of 90 %, because it discards what only one of three workers knows, attack or not. Clipping reaches about 90 %, so here it costs nothing. But that is not always so: with GT-DSUM, which tracks gradients, it reduces the accuracy of honest workers from more than 90 % to about 40 %.',
      trials: [
        { label: 'Median, no attack', config: { robustAggregation: 'median' } },
        { label: 'Clipping, no attack', config: { robustAggregation: 'clipping' } },
      ],
    },
    {
      title: 'Wrong labels',
      text: [
        'The last attacker computes and sends everything honestly, but its labels are wrong: it swaps the first class with the last, and so on. This also happens by accident.',
      ],
      panels: ['accuracy'],
      watch: 'the accuracy of the others, and that of worker 7.',
      seen: 'About 80 % without a defense, and 80 to 90 % with clipping. Worker 7 itself reaches 70 %, because its neighbors correct it. Its messages look like any other model, so none is rejected.',
      trials: [
        { label: 'Worker 7 learns wrong labels', config: { attack: 'label-flip' } },
        {
          label: 'The same, with clipping',
          config: { attack: 'label-flip', robustAggregation: 'clipping' },
        },
      ],
    },
  ],
  conclusion:
    'Impossible numbers are easy to reject, but a single worker that sends plausible, wrong ones ruined gossip. Clipping protected the others at almost no cost here. The median also withstood the attack, but cost accuracy even when nobody attacked. So a defense has to suit the method and the data.',
}
