/*
 * A lesson on stragglers, lost messages and lost workers, in real browser tabs.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const faultInjectionLesson: LessonInput = {
  id: 'when-tabs-misbehave',
  title: 'When tabs misbehave',
  summary:
    'Real tabs this time: one is slow, one loses messages, and one is closed during the run.',
  audience: 'everyone',
  simulated: false,
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 1 },
    topology: 'ring',
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 200,
    evaluateEvery: 25,
    learningRate: 0.02,
    augment: false,
    alpha: 0.5,
    backend: 'simd',
  },
  controls: ['topology', 'algorithm', 'steps', 'seed'],
  steps: [
    {
      title: 'Open three more tabs',
      text: [
        'In this lesson, the workers are real browser tabs, connected to each other. Open three more and keep them open. Put them in windows side by side if you can, because browsers throttle hidden tabs.',
        'Then press Start here. All four tabs get their shards and the same starting model.',
      ],
      panels: ['tabs', 'swarm'],
      watch:
        'the list of tabs: who is computing, and who is waiting for whom. Together, the tabs are only as fast as the slowest one.',
      seen: 'With four undisturbed tabs, the averaged model reaches 98 % after 200 steps, and the workers 95 to 99 %.',
      tabs: true,
      axis: 'steps',
    },
    {
      title: 'A straggler',
      text: [
        'Open “Inject faults into this tab” below the list of tabs, and make each gradient take 200 ms longer. Then start again with all four tabs.',
        'Gossip is synchronous here: a worker only continues after hearing from its neighbors. The slow tab’s neighbors wait for it, their other neighbors wait for them, and soon the whole ring moves at the same pace.',
      ],
      panels: ['tabs', 'accuracy'],
      watch:
        'the speeds in the list of tabs, who is waiting for whom, and the accuracy against seconds.',
      seen: '200 steps of 200 ms take 40 s, and no tab can be faster than that. On two busy cores, the run took 51 s instead of 27, and every tab, not just the slow one, dropped from about 175 to 70 images per second. If each tab has its own processor, the difference is larger. Against steps, the curves are the same, and the final models are exactly equal.',
      tabs: true,
      axis: 'seconds',
    },
    {
      title: 'Lost messages',
      text: [
        'Set the gradients back to no extra time, and let this tab lose 20 % of the messages it sends instead.',
        'A data channel delivers everything in order: a lost message is sent again after a second, and later ones wait for it. So a bad connection also costs time, but does not change the results.',
      ],
      panels: ['tabs', 'accuracy'],
      watch:
        'how the run stutters, and the accuracy against seconds. Then switch to steps, where the curves of both runs coincide.',
      seen: 'More than two minutes instead of half a minute. One bad connection out of four slows every tab down to 30 images per second. Against steps, both curves coincide, and the final models are again exactly equal.',
      tabs: true,
      axis: 'seconds',
    },
    {
      title: 'Close a tab during the run',
      text: [
        'Let all messages arrive again, and make this tab’s gradients take 200 ms longer, so that you have time to act. Start again with four tabs. All 400 stars are with worker 3, the fourth tab. At about step 50, close that tab.',
        'The remaining tabs notice that its connection is gone, agree on who is still there and how they are linked, and continue from the last step that they all finished. What only the closed tab had in its shard is lost.',
      ],
      panels: ['tabs', 'swarm', 'accuracy'],
      watch:
        'the drawing: the ring closes without the lost worker. Its line in the charts ends, and the others continue.',
      seen: 'We closed tab 4 at step 50. The others continued within a step or two and reached 90 % instead of 98 %. From then on, no worker had a single star, and only 106 of 400 rings were left. On a ring of three, all workers are neighbors, so their models are equal after each round, and the consensus distance disappears from its logarithmic axis.',
      tabs: true,
    },
    {
      title: 'A ring or a chain?',
      text: [
        'When a worker is lost, the remaining ones get new links. The rows and columns of the new mixing matrix also sum to one, so the mean of their models does not change.',
        'Open a fourth tab again and keep this one slow. Then try the same on a star, with this tab at its center, or on a chain: close the tab next to this one.',
      ],
      panels: ['consensus', 'swarm'],
      watch: 'the consensus distance after the loss, and whether the run continues at all.',
      seen: 'After losing tab 2 at step 50, the averaged model ended at 96 % on the star and 94 % on the chain, and the workers at 85 to 95 %. A chain that breaks in the middle is joined again, so no worker is left alone. These runs lost less accuracy than the previous one because the remaining tabs still had at least a few pictures of every class.',
      tabs: true,
      trials: [
        { label: 'A star', config: { topology: 'star' } },
        { label: 'A chain', config: { topology: 'chain' } },
      ],
    },
  ],
  conclusion:
    'A slow tab and a bad connection cost time, but change no result: everybody waits for the slowest. A tab that leaves takes its pictures with it. The others go on without it, with new links, but hardly learn what only that tab had.',
}
