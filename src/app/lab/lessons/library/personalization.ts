/*
 * A lesson on personalization: FedPer, FedBN and fine-tuning.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

const trials = [
  { label: 'One shared model', config: {} },
  { label: 'Personal head (FedPer)', config: { personal: 'fedper' } },
  { label: 'Personal normalization (FedBN)', config: { personal: 'fedbn' } },
  { label: 'Shared, then fine-tuned', config: { fineTuneSteps: 30 } },
  { label: 'Everyone alone', config: { algorithm: { id: 'local' } } },
]
const sharedStepFields = { trials, panels: ['personalized', 'accuracy'], axis: 'steps' as const }

export const personalizationLesson: LessonInput = {
  id: 'shared-personal-or-alone',
  title: 'Shared, personal or alone?',
  summary:
    'When does a personal model beat the shared one, and when does training alone beat both?',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'pr-sgd-m', localSteps: 2 },
    workers: 8,
    trainImages: 800,
    testImages: 300,
    batchSize: 16,
    steps: 124,
    evaluateEvery: 32,
    learningRate: 0.02,
    schedule: 'linear',
    augment: false,
    backend: 'simd',
  },
  controls: [
    'personal',
    'fineTuneSteps',
    'algorithm',
    'alpha',
    'partition',
    'classesPerWorker',
    'featureSkew',
    'trainImages',
    'seed',
  ],
  steps: [
    {
      ...sharedStepFields,
      title: 'Everyone is alike',
      text: [
        'A worker mostly cares about pictures like its own. How many of those its model names right is its personalized accuracy.',
        'Personalization lets the models differ. A worker can keep the last layer to itself (FedPer), or the normalization layers (FedBN), or take a few steps alone at the end (fine-tuning). First, each has 100 pictures of all classes.',
      ],
      watch: 'the personalized accuracy at the end of each run.',
      seen: 'In the mean of three seeds, the shared model has 89 %, and FedBN and fine-tuning 88 %. A personal head learns from 100 pictures only, and gets 58 %. Alone: 51 %.',
      config: { alpha: 100 },
    },
    {
      ...sharedStepFields,
      title: 'Different, with few pictures',
      text: [
        'Now each worker has its own mix of classes (label skew), and sees its pictures at its own angle (feature skew).',
      ],
      watch:
        'both charts: what a personal model gains on pictures like its own, and what it loses on all pictures.',
      seen: 'Fine-tuning wins with 78 %, ahead of FedPer (73 %), FedBN (72 %), training alone (69 %) and the shared model (65 %). On all pictures, the shared model stays the best.',
      config: { alpha: 0.5, featureSkew: 'rotation' },
    },
    {
      ...sharedStepFields,
      title: 'Very different, with enough pictures',
      text: [
        'Each worker has only three classes, still at its own angle, and five times as many pictures. Does it need the others?',
      ],
      watch: 'whether anything beats training alone, which sends nothing.',
      seen: 'Alone, workers reach 93 to 94 %. That beats the shared model (78 %) and FedBN (89 %), and equals fine-tuning. Only FedPer is ahead, by 3 points.',
      config: {
        partition: 'classes',
        classesPerWorker: 3,
        featureSkew: 'rotation',
        trainImages: 4000,
      },
    },
  ],
  conclusion:
    'Workers that are alike should share everything. If they differ and have little data, a personal model wins. With a narrow task and enough data, training alone beats the shared model and some personal ones, so always compare with it.',
}
