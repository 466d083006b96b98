/*
 * Chooses between the linear model and the MLP for tables. Each owner cross-validates both on its
 * training rows, never on its test rows. It reveals only three sums, which secure aggregation can
 * add up: the number of rows, the per-row differences of the two errors, and their squares.
 */

import {
  BatchStream,
  buildNormalizationTable,
  buildTrainedModel,
  type Examples,
  initialParameters,
  type RunConfig,
  randomStream,
  resolveInputFormat,
  selectExamples,
  shuffle,
  sum,
  yieldToMessages,
} from '../../../engine/index.ts'
import { classify } from '../inference/classify.ts'
import { openModelOnCpu } from '../inference/on-cpu.ts'
import { findFirstCopies } from './duplicates.ts'
import { chooseHeldOutPositions } from './split.ts'

/** This many owners, with this many rows each, are enough to decide. */
const MAX_OWNERS = 8
const MAX_ROWS_PER_OWNER = 3_000
const MIN_ROWS_PER_OWNER = 40
const FOLDS = 4
/** An owner skips the remaining folds once it has validated on this many rows. */
const ENOUGH_VALIDATED_ROWS = 200
const STEPS = 300
const BATCH_SIZE = 32
const MOMENTUM = 0.9
/** Sums are fixed-point integers, so that the order of adding them does not matter. */
const FIXED_POINT_SCALE = 2 ** 24

export const createEmptyValidationSums = (): bigint[] => [0n, 0n, 0n]

/** Returns one owner's part of the sums. */
export async function computeValidationSums(
  shard: Examples,
  config: RunConfig,
  rank: number,
): Promise<bigint[]> {
  if (rank >= MAX_OWNERS) return createEmptyValidationSums()
  const testRows = chooseHeldOutPositions(shard, config, rank)
  // Of duplicate rows, only the first is used.
  const firstCopyPositions = findFirstCopies(shard, resolveInputFormat(config).layout)
  const distinctTrainRows = [...shard.labels.keys()].filter(
    (row) => !testRows.has(row) && (firstCopyPositions?.[row] ?? row) === row,
  )
  const sampledRows = shuffle(distinctTrainRows, randomStream(config.seed, 'validation')).slice(
    0,
    MAX_ROWS_PER_OWNER,
  )
  if (sampledRows.length < MIN_ROWS_PER_OWNER) return createEmptyValidationSums()
  // For each validated row, the error of the linear model minus that of the MLP.
  const mlpGains: number[] = []
  for (let fold = 0; fold < FOLDS && mlpGains.length < ENOUGH_VALIDATED_ROWS; fold++) {
    const trainSet = selectExamples(
      shard,
      sampledRows.filter((_, i) => i % FOLDS !== fold),
    )
    const validationSet = selectExamples(
      shard,
      sampledRows.filter((_, i) => i % FOLDS === fold),
    )
    const linearErrors = await trainAndMeasureErrors('logistic', trainSet, validationSet, config)
    const mlpErrors = await trainAndMeasureErrors('mlp-ple', trainSet, validationSet, config)
    mlpGains.push(...linearErrors.map((error, i) => error - mlpErrors[i]))
  }
  const sums = [mlpGains.length, sum(mlpGains), sum(mlpGains.map((gain) => gain * gain))]
  // If a model has diverged, this owner contributes nothing.
  return sums.every((total) => Math.abs(total) < FIXED_POINT_SCALE)
    ? sums.map((total) => BigInt(Math.round(FIXED_POINT_SCALE * total)))
    : createEmptyValidationSums()
}

/**
 * Chooses the MLP (`mlp-ple`) only if it is better by a standard error. In doubt, the simpler
 * linear model (`logistic`) wins.
 */
export function chooseValidatedModel(sums: readonly bigint[]): {
  model: 'logistic' | 'mlp-ple'
  rows: number
} {
  const [rows, gainSum, squaredGainSum] = sums.map(
    (fixedPointSum) => Number(fixedPointSum) / FIXED_POINT_SCALE,
  )
  return {
    model:
      gainSum > Math.sqrt(squaredGainSum - (gainSum * gainSum) / rows) ? 'mlp-ple' : 'logistic',
    rows,
  }
}

/**
 * Trains briefly with SGD and momentum. Returns the squared error of each held-out row, which for
 * classes is the Brier score.
 */
async function trainAndMeasureErrors(
  modelName: 'logistic' | 'mlp-ple',
  trainSet: Examples,
  validationSet: Examples,
  config: RunConfig,
): Promise<number[]> {
  await yieldToMessages()
  const format = { ...resolveInputFormat(config), model: modelName }
  const model = buildTrainedModel(format)
  const trainRowCount = trainSet.labels.length
  const batches = new BatchStream(
    trainSet,
    buildNormalizationTable(format),
    { batchSize: BATCH_SIZE, augment: false, seed: config.seed, worker: 0 },
    Math.max(trainRowCount, BATCH_SIZE),
  )
  const { runner, parameters, dispose } = await openModelOnCpu({
    ...format,
    weights: initialParameters(model, config.seed),
  })
  const [gradient, momentum] = [runner.space.zeros(), runner.space.zeros()]
  const isRegression = Boolean(validationSet.targets)
  const learningRate = isRegression ? 0.03 : 0.1
  const weightDecay = (modelName === 'logistic' ? 1 : 3) / trainRowCount
  try {
    for (let step = 0; step < STEPS; step++) {
      await runner.gradient(parameters, batches.take(), gradient)
      gradient.add(weightDecay, parameters)
      // Tensors whose learning-rate multiplier is 0 are frozen.
      for (const { rate, offset, size } of model.parameters)
        if (rate === 0) gradient.part(offset, size).zero()
      parameters.add(-learningRate * (1 - step / STEPS), momentum.scale(MOMENTUM).add(1, gradient))
    }
    const outputs = await classify(
      { ...format, weights: await parameters.read() },
      validationSet.images,
    )
    return Array.from(validationSet.labels, (label, row) => {
      const errors = outputs
        .slice(row * model.classes, (row + 1) * model.classes)
        .map((output, k) => output - (validationSet.targets?.[row] ?? Number(k === label)))
      return sum(errors.map((error) => error * error))
    })
  } finally {
    gradient.dispose()
    momentum.dispose()
    dispose()
  }
}
