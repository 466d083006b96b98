/* The settings for a run's length, its local training, its evaluations and its compute backend. */

import { z } from 'zod'
import { backendNames } from '../../backends/types.ts'
import { viewCounts } from '../../data/stored-images.ts'
import { countAssignedExamples } from '../../modalities/index.ts'
import { optimizerSchema } from '../../optimizers/index.ts'
import { batchSizesSchema } from '../batch-sizes.ts'
import type { Setting } from './setting.ts'

export const MAX_STEPS = 1_000_000
export const MAX_BATCH_SIZE = 1_024
const evaluateAveragedNames = ['sparing', 'always'] as const

/**
 * Returns the mean number of images in a shard. That is also the largest possible batch, because
 * smaller shards are repeated.
 */
export const countImagesPerWorker = (run: {
  trainImages: number
  heldOutImages: number
  workers: number
}): number => Math.floor(countAssignedExamples(run) / run.workers)

/**
 * Returns the number of images on which each worker calibrates BatchNorm, if its shard has that
 * many.
 */
export const countCalibrationImagesPerWorker = (run: {
  calibrationImages: number
  workers: number
}): number => Math.ceil(run.calibrationImages / run.workers)

export const trainingSettings = {
  steps: {
    schema: z.int().min(1).max(MAX_STEPS).default(200),
    help: 'Gradient steps for each worker, or for the fastest if their speeds differ',
    isBasic: true,
    label: 'Steps per worker',
    synonyms: 'length iterations',
    isFreeInLeaderboard: true,
  },
  epochs: {
    schema: z.number().min(0).max(10_000).default(0),
    help: 'How many times each worker goes through its training examples; replaces the number of steps unless 0',
    synonyms: 'length',
    isFreeInLeaderboard: true,
  },
  megabytes: {
    schema: z.number().min(0).max(1e7).default(0),
    help: 'A budget for the upload of each worker, as the mean over the workers. The run gets as many steps as fit into it; replaces steps and epochs unless 0',
    label: 'Upload budget per worker',
    unit: 'MB',
    synonyms: 'length bytes traffic communication',
    isFreeInLeaderboard: true,
  },
  targetAccuracy: {
    schema: z.number().min(0).max(1).default(0),
    help: 'The results say after how many steps, bytes and seconds an evaluation of the averaged model first had this accuracy, such as 0.8; 0: no target',
    isFreeInLeaderboard: true,
  },
  stopAtTarget: {
    schema: z.boolean().default(false),
    help: 'End the run once it has the target accuracy. It is then evaluated on a validation set, by default a tenth of the training examples',
    label: 'Stop at the target',
  },
  batchSize: {
    schema: z.int().min(1).max(MAX_BATCH_SIZE).default(32),
    help: 'Examples in each mini-batch',
    synonyms: 'bs minibatch',
    isFreeInLeaderboard: true,
  },
  batchSizes: {
    schema: batchSizesSchema,
    help: 'Smaller batches for stragglers. equal: none. by-speed: a room with several computers measures them at the start, and stores the result here as a list with the batch of each worker, such as 64,64,16',
    label: 'Batch of each worker',
    suggestions: ['equal', 'by-speed'],
    offValue: 'equal',
  },
  batchSizesMeasured: {
    schema: z.boolean().default(false),
    help: 'A room sets this when it stores a list in batchSizes, so that a run with the same settings on other devices measures them again',
    label: 'Batches were measured',
    isHiddenAtDefault: true,
  },
  learningRate: {
    isBasic: true,
    schema: z.number().positive().max(100).default(0.01),
    help: 'Base learning rate',
    synonyms: 'lr eta step size',
    isFreeInLeaderboard: true,
  },
  optimizer: {
    schema: optimizerSchema.prefault({ id: 'sgd' }),
    help: 'Local optimizer: how each worker gets from a gradient to its next model. sgd: with the momentum of the algorithm, if it has one. Others take its place: SGD with a momentum of its own; Adam or AdamW, whose steps hardly depend on the size of the gradients; or Muon, which also makes the steps of matrices orthogonal, with AdamW (muon) or with SGD (muon-sgd) for the other weights',
    label: 'Local optimizer',
    offValue: 'sgd',
    isFreeInLeaderboard: true,
  },
  schedule: {
    schema: z.enum(['constant', 'cosine', 'step', 'triangle', 'linear']).default('constant'),
    help: 'Learning rate over the run. constant. cosine: falls to zero. step: x0.1 at 50 % and 75 %. These change between epochs, or with every step in a run of fewer than 2 (cosine) or 4 (step). triangle: rises over the first quarter and falls to nearly zero, with every step; best for short runs. linear: falls to zero, with every step',
    label: 'Learning-rate schedule',
    synonyms: 'lr scheduler learning rate decay annealing',
    isFreeInLeaderboard: true,
  },
  warmupEpochs: {
    schema: z.number().min(0).max(1_000).meta({ period: 'epochs' }).default(0),
    help: 'Epochs at the start over which the learning rate rises linearly',
    label: 'Warm-up',
    unit: 'epochs',
    isFreeInLeaderboard: true,
  },
  warmupSteps: {
    schema: z.int().min(0).max(MAX_STEPS).meta({ period: 'steps' }).default(0),
    help: 'Steps at the start over which the learning rate rises linearly; if warmupEpochs is set too, the longer one counts',
    label: 'Warm-up in steps',
    unit: 'steps',
    isFreeInLeaderboard: true,
  },
  labelSmoothing: {
    schema: z.number().min(0).max(0.9).default(0),
    help: 'Share of each label that is divided among all classes, so that a network never becomes quite sure. 0.1 or 0.2 often improves the accuracy',
    isFreeInLeaderboard: true,
  },
  biasRate: {
    schema: z.number().min(1).max(1_000).default(1),
    help: 'Learning rate of the biases of normalization layers, as a multiple of that of the other weights. 64 makes short runs better, with SGD and a small learning rate',
    label: 'Learning-rate factor of biases',
    unit: 'times',
    offValue: 1,
    isFreeInLeaderboard: true,
  },
  freezeBatchNorm: {
    schema: z.number().min(0).max(1).default(0),
    help: 'Share of the run, at its end, in which BatchNorm uses its running statistics instead of those of each batch (FixBN). On non-IID shards this gains much accuracy; 0: never',
    label: 'Freeze BatchNorm',
    unit: 'share',
    isFreeInLeaderboard: true,
  },
  calibrationImages: {
    schema: z.int().min(0).max(50_000).default(0),
    help: 'BatchNorm calibration: on so many training images in all, workers measure the statistics again, at the end of the run or before they are frozen. They share sums, never images; 0: never',
    label: 'Calibrate BatchNorm',
    unit: 'images',
    isFreeInLeaderboard: true,
  },
  calibrateEvaluations: {
    schema: z.boolean().default(false),
    help: 'Calibrate BatchNorm for every evaluation of the averaged model, not only for the last',
  },
  clipNorm: {
    schema: z.number().min(0).max(1e6).default(0),
    help: 'Gradient clipping: gradients with a larger norm are scaled down to this one, so that no odd batch does much harm; 0: no clipping',
    label: 'Clip gradients at',
    synonyms: 'gradient clipping',
    isFreeInLeaderboard: true,
  },
  weightDecay: {
    schema: z.number().min(0).max(1).default(1e-4),
    help: 'L2 regularization added to every gradient. AdamW shrinks the model itself instead, usually by 0.01 or more',
    synonyms: 'wd l2 regularization',
    isFreeInLeaderboard: true,
  },
  augment: {
    schema: z.boolean().default(true),
    help: 'Random crop with padding 4 and horizontal flip; digits and your own images are only cropped',
    group: 'Data',
    label: 'Crop and flip',
    offValue: false,
    synonyms: 'data augmentation',
    isFreeInLeaderboard: true,
  },
  cropPadding: {
    schema: z.int().min(0).max(8).default(4),
    help: 'By how many pixels images are shifted at most',
    group: 'Data',
    unit: 'pixels',
    isFreeInLeaderboard: true,
  },
  paddingMode: {
    schema: z.enum(['black', 'reflection']).default('black'),
    help: 'Padding of the random crop. With whitened images, black would look like the sharpest of all edges',
    group: 'Data',
    isFreeInLeaderboard: true,
  },
  horizontalFlip: {
    schema: z.enum(['random', 'alternate', 'none']).default('random'),
    help: 'Horizontal flips. random: each image with probability 0.5. alternate: each in every second epoch, so that no two epochs in a row show it the same way. none: the default for your own images, whose classes may differ by left and right',
    group: 'Data',
    isFreeInLeaderboard: true,
  },
  evaluateEvery: {
    schema: z.int().min(0).max(1_000_000).default(25),
    help: 'Steps between evaluations, or rounds with clients; 0: only at the end',
    unit: 'steps',
    isFreeInLeaderboard: true,
  },
  quickEvaluations: {
    schema: z.boolean().default(false),
    help: 'Also evaluate at step 0 and densely at first. Every evaluation then tests the averaged model, and all but the last take only 200 to 2,000 examples',
  },
  interimTestImages: {
    schema: z.int().min(0).max(1_000_000).default(0),
    help: 'On how many of the test examples the evaluations before the last one test; 0: on all',
    label: 'Test before the end on',
    unit: 'images',
    isFreeInLeaderboard: true,
  },
  splitLocalTests: {
    schema: z.boolean().default(false),
    help: 'Each worker tests its local model on another part of the test examples, so that their mean and the averaged model are measured on the same examples. ownModelTests is then the smallest size of a part',
    label: 'Split the test set among local models',
    isFreeInLeaderboard: true,
  },
  ownModelTests: {
    schema: z.int().min(0).max(1_000_000).default(0),
    help: 'On how many of the test examples each worker tests its local model; 0: on all. Fewer save time with many workers. The averaged model is always tested on all',
    label: 'Test local models on',
    unit: 'images',
    isFreeInLeaderboard: true,
  },
  testTimeAugmentation: {
    schema: z.literal(viewCounts).default(1),
    help: 'Test-time augmentation: how often the network sees each test image before it decides. 2: the image and its mirror image, which is about 1 point better; 6: both of them shifted by a pixel too. Each takes as long as one test',
    label: 'Test-time augmentation',
    offValue: 1,
  },
  evaluateBetweenRounds: {
    schema: z.boolean().default(true),
    help: 'Postpone evaluations to the end of a round, when workers have just exchanged. Evaluations more frequent than rounds also happen inside them',
    isFreeInLeaderboard: true,
  },
  evaluateAveraged: {
    schema: z.enum(evaluateAveragedNames).default('sparing'),
    help: 'When tabs evaluate the averaged model, for which they must send their models if these differ. sparing: at the end, and earlier as long as evaluations send at most a tenth of the training bytes. Simulated workers always do',
    label: 'Evaluate averaged model',
    isFreeInLeaderboard: true,
  },
  seed: {
    schema: z
      .int()
      .min(0)
      .max(2 ** 32 - 1)
      .default(42),
    help: 'Determines every random choice',
  },
  backend: {
    schema: z.enum(backendNames).default('auto'),
    help: 'What does the computing; auto uses the compiled engine: wgsl if there is a GPU with WebGPU, otherwise simd (WebAssembly SIMD) or int16 on the CPU. These are the fast ones; wasm, webgpu, webgl and cpu are TensorFlow.js, and several times slower. fma is simd with fused multiply-adds: faster, with slightly different numbers, and not available in every browser. int16 is simd with integer dot products in large layers: faster, and just as reproducible. wgsl-f16 is wgsl with 16-bit floats for what layers pass on: half the memory traffic, less exact numbers, and not on every GPU',
    synonyms: 'gpu webgpu cpu device',
    isFreeInLeaderboard: true,
  },
  preferInt16: {
    schema: z.boolean().default(false),
    help: 'On a CPU, the backend auto takes int16 instead of simd',
    label: 'Prefer int16',
    isFreeInLeaderboard: true,
  },
} satisfies Record<string, Setting>
