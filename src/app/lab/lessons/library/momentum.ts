import type { LessonInput } from '../schema.ts'

const dSum = (beta: number, s: number) => ({ algorithm: { id: 'd-sum', beta, s, localSteps: 1 } })

export const momentum: LessonInput = {
  id: 'momentum-heavy-ball-nesterov-and-between',
  title: 'Momentum: heavy ball, Nesterov and between',
  summary: 'A single number, s, takes you from heavy ball through Nesterov to no momentum at all.',
  audience: 'researchers',
  config: {
    model: 'cnn-tiny',
    ...dSum(0, 0),
    topology: 'complete',
    workers: 2,
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 100,
    evaluateEvery: 10,
    learningRate: 0.02,
    augment: false,
    alpha: 100,
    backend: 'simd',
  },
  controls: ['algorithm', 'learningRate', 'seed'],
  steps: [
    {
      title: 'Plain SGD with small steps',
      charts: ['loss'],
      text: [
        'The workers have nearly even shards, and average their models after every step. With β = 0 there is no momentum: x ← x − η g, with a small η of 0.02.',
      ],
      watch: 'the loss. How long does it stay near 2.3, the value for guessing?',
      seen: 'The loss stays near 2.3 for at least the first third of the run. At the end, the model gets about half of the test pictures right.',
      axis: 'steps',
    },
    {
      title: 'Add momentum',
      text: [
        'Heavy ball momentum remembers earlier gradients: m ← β m + g, x ← x − η m. With β = 0.9, a gradient keeps acting for about ten steps, so steps in a steady direction grow up to ten times as large.',
      ],
      watch: 'the accuracy, compared with the lettered line of plain SGD.',
      seen: '80 to 90 % instead of about 50 %, for the same number of steps and bytes. The two lines separate before step 40.',
      trials: [{ label: 'Add momentum: β = 0.9', config: dSum(0.9, 0) }],
    },
    {
      title: 'Look ahead: Nesterov',
      charts: ['accuracy', 'loss'],
      text: [
        'D-SUM covers a whole family of methods: x ← x − η [ s g + (1 − s (1 − β)) m ]. With s = 0, this is heavy ball. With s = 1, it is Nesterov momentum, which gives the newest gradient a little more weight.',
      ],
      watch: 'both curves. Is one steadier than the other?',
      seen: 'From the middle of the run on, Nesterov is ahead. It ends above 90 %, heavy ball at 80 to 90 %. This was true for all three seeds that we tried.',
      trials: [{ label: 'Nesterov: s = 1', config: dSum(0.9, 1) }],
    },
    {
      title: 'Everything in between',
      text: [
        'With s = 5, half of each step comes from the newest gradient. With s = 1 / (1 − β) = 10, m has no effect: this is plain SGD again, but with a step size of 10 η = 0.2.',
      ],
      watch: 'how much of the gain came from memory, and how much from larger steps. Compare s = 10 with the first run.',
      seen: 's = 10 ends at 40 to 75 %, always behind heavy ball, and sometimes no better than small steps. So larger steps alone do not help. Memory smooths out the noise of mini-batches, and that makes larger steps possible. s = 5 is in between and depends on chance: it ended at 92 % with one seed and at 67 % with another.',
      trials: [
        { label: 'Halfway: s = 5', config: dSum(0.9, 5) },
        { label: 'No memory, large steps: s = 10', config: dSum(0.9, 10) },
      ],
    },
  ],
  conclusion:
    'Memory is worth more than large steps. With the same number of steps and bytes, plain SGD ended at about 50 %, heavy ball at 80 to 90 %, and Nesterov above 90 %. Steps ten times as large, but without memory, were always behind heavy ball.',
}
