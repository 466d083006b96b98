import type { LessonInput } from '../schema.ts'

const dSum = (localSteps = 6) => ({ algorithm: { id: 'd-sum', localSteps } })
const gtDsum = { algorithm: { id: 'gt-dsum', localSteps: 6, momentumChanges: 'each-step' } }

export const gradientTracking: LessonInput = {
  id: 'gradient-tracking',
  title: 'Gradient tracking',
  summary: 'GT-DSUM and D-SUM compared: what happens when each worker corrects its gradient with the help of the others?',
  audience: 'researchers',
  config: {
    model: 'cnn-tiny',
    ...dSum(),
    topology: 'ring',
    workers: 4,
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 192,
    evaluateEvery: 24,
    evaluateAveraged: 'always',
    learningRate: 0.01,
    augment: false,
    alpha: 0.1,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'learningRate', 'seed'],
  steps: [
    {
      title: 'Drift without a tracker',
      charts: ['consensus'],
      text: [
        'The workers form a ring, have very different shards (α = 0.1), and take local steps between rounds. With D-SUM, each worker’s gradient points toward the optimum of its own shard.',
      ],
      watch: 'the consensus distance, and how far the thin lines are below the thick blue one.',
      seen: 'The averaged model ends at 90 % or slightly more, the workers at 80 to 85 % on average. The consensus distance falls slowly from about 0.3 to 0.1.',
      axis: 'steps',
    },
    {
      title: 'Add a gradient tracker',
      charts: ['consensus'],
      text: [
        'GT-DSUM gives each worker a correction c_i, and steps along g_i + c_i. In each round, c_i ← c_i − v̄_i + Σ_j W_ij v̄_j, where v̄ is the mean corrected gradient since the last round. So c_i learns how the neighbors’ gradients differ from the worker’s own.',
        'The corrections always add up to zero, so they favor no one: the mean of the models moves as it would without them.',
      ],
      watch:
        'the consensus distance, compared with the lettered line of D-SUM, and how close the mean of the workers (bold, black or white) gets to the averaged model (thick, blue).',
      seen: 'The workers come within 2 points of the averaged model. Without the tracker, they are 6 to 11 points behind it. The averaged model itself gains nothing in such a short run: with two seeds it ended at 93 and 95 %, like D-SUM, and with a third at 83 %. The consensus distance is smaller at first, but both methods end at about 0.1.',
      trials: [{ label: 'Add the tracker: GT-DSUM', config: gtDsum }],
    },
    {
      title: 'The tracker on screen',
      text: [
        'The Workers view, which is now open, shows the tracker error at each evaluation: how far the mean of the trackers is from the mean of the last gradients. The method’s proof relies on the two being equal.',
        'Start the same run again, or look at the previous one if it is still on screen.',
      ],
      watch: 'the tracker error. It should not change while the models learn.',
      seen: 'About 1e-7 during the whole run, which is just rounding. No matter how different the pictures are, no worker’s step changes the mean.',
      view: 'workers',
      trials: [{ label: 'GT-DSUM again', config: gtDsum }],
    },
    {
      title: 'What it costs',
      charts: ['price'],
      text: [
        'GT-DSUM sends three vectors where D-SUM sends one: the model, the momentum and the tracker. They are listed below the charts. For the same bytes, D-SUM can communicate three times as often.',
      ],
      watch: 'the chart of accuracy against MB. Which method is the better deal here?',
      seen: 'For the same 5.9 MB per worker, the averaged model reaches 92 to 96 % with D-SUM and K = 2, and 83 to 95 % with GT-DSUM. Neither method always has the better workers. The best value per megabyte is still D-SUM with K = 6: 90 % for 2 MB. In the long run, tracking removes the bias of uneven shards; in such a short run, communicating more often helps more.',
      axis: 'megabytes',
      trials: [{ label: 'D-SUM, three times as often', config: dSum(2) }],
    },
  ],
  conclusion:
    'With gradient tracking, the workers’ own models come within 2 points of the averaged one, instead of 6 to 11. That takes three times the bytes, and the averaged model gains nothing from it in such a short run. For the same bytes, D-SUM can exchange three times as often, and then its averaged model is about as good.',
}
