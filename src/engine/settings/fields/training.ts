/* How long and how each worker trains, when it is evaluated, and what computes. */

import { z } from 'zod'
import { type AlgorithmConfig, findAlgorithm } from '../../algorithms/index.ts'
import { optimizerSchema } from '../../optimizers/index.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { viewCounts } from '../../trainer/test-time-augmentation.ts'
import { type Clients, hasClients, roundsPerEpoch } from './clients.ts'
import { titlesWith } from './communication.ts'
import { isPositive } from './data.ts'
import { type Chosen, insteadOfImages, type Setting, unlessAlgorithm, unlessImages } from './setting.ts'

export const MAX_STEPS = 1_000_000
/** Most clients times rounds for which a page can count in a second who took part. */
const MAX_COUNTED = 20_000_000
const averagedChoices = ['sparing', 'always'] as const
export const backendNames = ['auto', 'wgsl', 'wgsl-f16', 'simd', 'fma', 'int16', 'wasm', 'webgpu', 'webgl', 'cpu'] as const

interface Length extends Clients {
  rounds: number
  steps: number
  epochs: number
  batchSize: number
  trainImages: number
  heldOutImages: number
  workers: number
}

/** Mean number of images in a shard, which is also the largest possible batch: smaller shards are repeated. */
export const imagesPerWorker = ({
  trainImages,
  heldOutImages,
  workers,
}: Pick<Length, 'trainImages' | 'heldOutImages' | 'workers'>): number => Math.floor((trainImages - heldOutImages) / workers)

/**
 * Returns the number of gradient steps for each worker. As in BatchStream, an epoch consists of the whole batches in a worker's shard, and all
 * shards have the same size. With clients, each step is a round.
 */
export function stepsOf(run: Length): number {
  const { epochs, steps, rounds, batchSize } = run
  if (hasClients(run) && rounds > 0) return rounds
  if (epochs === 0) return steps
  if (hasClients(run)) return Math.max(1, Math.round(epochs * roundsPerEpoch(run)))
  const batchesPerEpoch = Math.floor(imagesPerWorker(run) / batchSize)
  return Math.max(1, Math.round(epochs * batchesPerEpoch))
}

const unlessAugmented = (chosen: Chosen): string | null =>
  unlessImages(chosen) ?? (chosen('augment') === 'true' ? null : '--augment false leaves images as they are')

const unlessBatchNorm = (chosen: Chosen) =>
  /-bn$|^own-layers$/.test(chosen('model')) ? null : `--model ${chosen('model')} has no BatchNorm; allowed: 0`

/** Number of images on which each worker calibrates BatchNorm, if its shard has so many. */
export const calibratedByEach = (run: { calibrationImages: number; workers: number }): number =>
  Math.ceil(run.calibrationImages / run.workers)

export const training = {
  steps: {
    schema: z
      .int()
      .min(1)
      .max(MAX_STEPS)
      .default(200)
      .describe('Gradient steps for each worker, or for the fastest if their speeds differ'),
    group: 'Training',
    isBasic: true,
    label: 'Steps per worker',
    isAsked: (chosen) => !isPositive(chosen('epochs')) && !isPositive(chosen('rounds')),
    wrong: (run: Length & { privacy: { id: string } }) => {
      const most = Math.floor(MAX_COUNTED / Math.max(1, run.clients))
      if (run.privacy.id === 'none' || run.clients === 0 || stepsOf(run) <= most) return null
      return `allowed with differential privacy and ${run.clients} clients: at most ${most} rounds. For epsilon, the lab counts how often each client takes part`
    },
  },
  epochs: {
    schema: z
      .number()
      .min(0)
      .max(10_000)
      .default(0)
      .describe('How many times each worker goes through its training examples; replaces the number of steps unless 0'),
    group: 'Training',
    wrong: (run: Length) => (stepsOf(run) > MAX_STEPS ? `these are ${stepsOf(run)} steps, and at most ${MAX_STEPS} are allowed` : null),
  },
  batchSize: {
    schema: z.int().min(1).max(1_024).default(32).describe('Examples in each mini-batch'),
    group: 'Training',
  },
  learningRate: {
    schema: z.number().positive().max(100).default(0.01).describe('Base learning rate'),
    group: 'Training',
  },
  optimizer: {
    schema: optimizerSchema
      .prefault({ id: 'sgd' })
      .describe(
        'Local optimizer: how each worker gets from a gradient to its next model. sgd: with the momentum of the algorithm, if it has one. Others take its place: SGD with a momentum of its own; Adam or AdamW, whose steps hardly depend on the size of the gradients; or Muon, which also makes the steps of matrices orthogonal, with AdamW (muon) or with SGD (muon-sgd) for the other weights',
      ),
    group: 'Training',
    label: 'Local optimizer',
    whyIdle: unlessAlgorithm(
      ({ takesOptimizer }) => takesOptimizer === true,
      'has a momentum or correction of its own, which is made for sgd',
    ),
    idleValues: ['sgd'],
    wrong: ({ algorithm, optimizer }: { algorithm: AlgorithmConfig; optimizer: { id: string } }) => {
      const { title, takesOptimizer } = findAlgorithm(algorithm) ?? {}
      if (optimizer.id === 'sgd' || takesOptimizer) return null
      const message = `allowed: sgd with ${title}, whose own momentum or correction is made for it. Others go with: ${titlesWith('takesOptimizer')}`
      return [{ field: 'optimizer.id', message }]
    },
  },
  schedule: {
    schema: z
      .enum(['constant', 'cosine', 'step', 'triangle', 'linear'])
      .default('constant')
      .describe(
        'Learning rate over the run. constant. cosine: falls to zero. step: x0.1 at 50 % and 75 %. These change between epochs, so a run of a single one keeps its rate. triangle: rises over the first quarter and falls to nearly zero, with every step; best for short runs. linear: falls to zero, with every step',
      ),
    group: 'Training',
    label: 'Rate schedule',
  },
  warmupEpochs: {
    schema: z.number().min(0).max(1_000).default(0).describe('Epochs at the start over which the learning rate rises linearly'),
    group: 'Training',
    label: 'Warm-up',
    unit: 'epochs',
  },
  warmupSteps: {
    schema: z
      .int()
      .min(0)
      .max(MAX_STEPS)
      .default(0)
      .describe('Steps at the start over which the learning rate rises linearly; if warmupEpochs is set too, the longer one counts'),
    group: 'Training',
    label: 'Warm-up in steps',
    unit: 'steps',
  },
  labelSmoothing: {
    schema: z
      .number()
      .min(0)
      .max(0.9)
      .default(0)
      .describe(
        'Share of each label that is divided among all classes, so that a network never becomes quite sure. 0.1 or 0.2 often improves the accuracy',
      ),
    group: 'Training',
    whyIdle: unlessImages,
    idleValues: ['0'],
  },
  biasRate: {
    schema: z
      .number()
      .min(1)
      .max(1_000)
      .default(1)
      .describe(
        'Learning rate of the biases of normalization layers, as a multiple of that of the other weights. 64 makes short runs better, with SGD and a small rate',
      ),
    group: 'Training',
    label: 'Rate of biases',
    unit: 'times',
    whyIdle: (chosen) =>
      unlessImages(chosen) ??
      (['sgd', 'momentum', 'muon-sgd'].includes(chosen('optimizer.id'))
        ? null
        : `--optimizer ${chosen('optimizer.id')} gives every weight a rate of its own; allowed: 1`),
    idleValues: ['1'],
  },
  freezeBatchNorm: {
    schema: z
      .number()
      .min(0)
      .max(1)
      .default(0)
      .describe(
        'Share of the run, at its end, in which BatchNorm uses its running statistics instead of those of each batch (FixBN). On non-IID shards this gains much accuracy; 0: never',
      ),
    group: 'Training',
    label: 'Freeze BatchNorm',
    unit: 'share',
    whyIdle: unlessBatchNorm,
    idleValues: ['0'],
  },
  calibrationImages: {
    schema: z
      .int()
      .min(0)
      .max(50_000)
      .default(0)
      .describe(
        'BatchNorm calibration: on so many training images in all, workers measure the statistics again, at the end of the run or before they are frozen. They share sums, never images; 0: never',
      ),
    group: 'Training',
    label: 'Calibrate BatchNorm',
    unit: 'images',
    whyIdle: unlessBatchNorm,
    idleValues: ['0'],
    wrong: (run: Parameters<typeof differentialPrivacyOf>[0] & { calibrationImages: number; clients: number }) => {
      if (run.calibrationImages === 0) return null
      if (differentialPrivacyOf(run)) return 'allowed with differential privacy: 0. The sums follow from the images, and get no noise'
      return run.clients > 0 ? 'allowed with clients: 0, because it takes a round of everybody for each layer' : null
    },
  },
  calibrateEvaluations: {
    schema: z.boolean().default(false).describe('Calibrate BatchNorm for every evaluation of the averaged model, not only for the last'),
    group: 'Training',
    whyIdle: (chosen) => (Number(chosen('calibrationImages')) > 0 && !unlessBatchNorm(chosen) ? null : '--calibration-images is 0'),
    idleValues: ['false'],
  },
  clipNorm: {
    schema: z
      .number()
      .min(0)
      .max(1e6)
      .default(0)
      .describe(
        'Gradient clipping: gradients with a larger norm are scaled down to this one, so that no odd batch does much harm; 0: no clipping',
      ),
    group: 'Training',
    label: 'Clip gradients at',
  },
  weightDecay: {
    schema: z
      .number()
      .min(0)
      .max(1)
      .default(1e-4)
      .describe('L2 regularization added to every gradient. AdamW shrinks the model itself instead, usually by 0.01 or more'),
    group: 'Training',
  },
  augment: {
    schema: z.boolean().default(true).describe('Random crop with padding 4 and horizontal flip; digits are only cropped'),
    group: 'Data',
    label: 'Crop and flip',
    whyIdle: (chosen) => insteadOfImages(chosen)?.concat(', so nothing is cropped or mirrored; allowed: false') ?? null,
    idleValues: ['false'],
  },
  cropBy: {
    schema: z.int().min(0).max(8).default(4).describe('By how many pixels images are shifted at most'),
    group: 'Data',
    unit: 'pixels',
    whyIdle: unlessAugmented,
    idleValues: 'any',
  },
  cropFill: {
    schema: z
      .enum(['black', 'reflection'])
      .default('black')
      .describe('Padding of the random crop. With whitened images, black would look like the sharpest of all edges'),
    group: 'Data',
    whyIdle: unlessAugmented,
    idleValues: 'any',
  },
  mirroring: {
    schema: z
      .enum(['random', 'alternate'])
      .default('random')
      .describe(
        'Horizontal flips. random: each image with probability 0.5. alternate: each in every second epoch, so that no two epochs in a row show it the same way',
      ),
    group: 'Data',
    whyIdle: unlessAugmented,
    idleValues: 'any',
  },
  evaluateEvery: {
    schema: z.int().min(0).max(1_000_000).default(25).describe('Steps between evaluations, or rounds with clients; 0: only at the end'),
    group: 'Training',
    unit: 'steps',
  },
  ownModelTests: {
    schema: z
      .int()
      .min(0)
      .max(1_000_000)
      .default(0)
      .describe(
        'On how many of the test examples each worker tests its own model; 0: on all. Fewer save time with many workers. The averaged model is always tested on all',
      ),
    group: 'Training',
    label: 'Test own models on',
    unit: 'images',
    whyIdle: unlessImages,
    idleValues: ['0'],
  },
  testViews: {
    schema: z
      .literal(viewCounts)
      .default(1)
      .describe(
        'Test-time augmentation: how often the network sees each test image before it decides. 2: the image and its mirror image, which is about 1 point better; 6: both of them shifted by a pixel too. Each takes as long as one test',
      ),
    group: 'Training',
    label: 'Test-time augmentation',
    whyIdle: unlessImages,
    idleValues: ['1'],
  },
  evaluateBetweenRounds: {
    schema: z
      .boolean()
      .default(true)
      .describe(
        'Postpone evaluations to the end of a round, when workers have just exchanged. Evaluations more frequent than rounds also happen inside them',
      ),
    group: 'Training',
  },
  evaluateAveraged: {
    schema: z
      .enum(averagedChoices)
      .default('sparing')
      .describe(
        'When to evaluate the averaged model, for which workers must send their models if they differ. sparing: at the end, and earlier as long as evaluations send at most a tenth of the training bytes',
      ),
    group: 'Training',
    label: 'Evaluate averaged model',
  },
  seed: {
    schema: z
      .int()
      .min(0)
      .max(2 ** 32 - 1)
      .default(42)
      .describe('Determines every random choice'),
    group: 'Training',
  },
  backend: {
    schema: z
      .enum(backendNames)
      .default('auto')
      .describe(
        'What does the computing; auto uses the compiled engine: wgsl if there is a GPU with WebGPU, otherwise simd (WebAssembly SIMD) or int16 on the CPU. These are the fast ones; wasm, webgpu, webgl and cpu are TensorFlow.js, and several times slower. fma is simd with fused multiply-adds: faster, with slightly different numbers, and not available in every browser. int16 is simd with integer dot products in large layers: faster, and just as reproducible. wgsl-f16 is wgsl with 16-bit floats for what layers pass on: half the memory traffic, less exact numbers, and not on every GPU',
      ),
    group: 'Training',
  },
  preferInt16: {
    schema: z.boolean().default(false).describe('On a CPU, the backend auto takes int16 instead of simd'),
    group: 'Training',
    label: 'Prefer int16',
    whyIdle: (chosen) => (chosen('backend') === 'auto' ? null : '--backend is not auto'),
    idleValues: ['false'],
  },
} satisfies Record<string, Setting>
