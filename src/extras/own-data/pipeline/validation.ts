/*
 * Chooses between the linear model and the MLP for tables. Each owner cross-validates both on its
 * training rows, never on its test rows. Only three sums leave it, which secure aggregation can add
 * up: the number of rows, the differences of the two errors, and their squares.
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
import { openOnCpu } from '../inference/on-cpu.ts'
import { firstCopies } from './duplicates.ts'
import { setAside } from './split.ts'

/** So many owners, with so many rows each, are enough to decide. */
const [MAX_OWNERS, MAX_ROWS] = [8, 3_000]
const MIN_OWN_ROWS = 40
const FOLDS = 4
/** An owner stops after the fold with which it has validated on so many rows. */
const ENOUGH = 200
const [STEPS, BATCH_SIZE, MOMENTUM] = [300, 32, 0.9]
/** Sums are whole numbers in this unit, so that their order does not matter. */
const UNIT = 2 ** 24

export const noValidation = (): bigint[] => [0n, 0n, 0n]

/** Returns one owner's part of the sums. */
export async function validationSums(
  shard: Examples,
  config: RunConfig,
  rank: number,
): Promise<bigint[]> {
  if (rank >= MAX_OWNERS) return noValidation()
  const [test, firsts] = [
    setAside(shard, config, rank),
    firstCopies(shard, resolveInputFormat(config).layout),
  ]
  const training = [...shard.labels.keys()].filter(
    (row) => !test.has(row) && (firsts?.[row] ?? row) === row,
  )
  const rows = shuffle(training, randomStream(config.seed, 'validation')).slice(0, MAX_ROWS)
  if (rows.length < MIN_OWN_ROWS) return noValidation()
  const gains: number[] = []
  for (let fold = 0; fold < FOLDS && gains.length < ENOUGH; fold++) {
    const [learned, held] = [false, true].map((isHeld) =>
      selectExamples(
        shard,
        rows.filter((_, i) => (i % FOLDS === fold) === isHeld),
      ),
    )
    const [linear, mlp] = [
      await errorsOf('logistic', learned, held, config),
      await errorsOf('mlp-ple', learned, held, config),
    ]
    gains.push(...linear.map((error, i) => error - mlp[i]))
  }
  const sums = [gains.length, sum(gains), sum(gains.map((gain) => gain * gain))]
  // A model that has diverged says nothing.
  return sums.every((total) => Math.abs(total) < UNIT)
    ? sums.map((total) => BigInt(Math.round(UNIT * total)))
    : noValidation()
}

/** The MLP must be better by a standard error: in doubt, the simpler model wins. */
export function validatedModel(sums: readonly bigint[]): {
  model: 'logistic' | 'mlp-ple'
  rows: number
} {
  const [rows, total, squares] = sums.map((whole) => Number(whole) / UNIT)
  return {
    model: total > Math.sqrt(squares - (total * total) / rows) ? 'mlp-ple' : 'logistic',
    rows,
  }
}

/**
 * Trains briefly with SGD and momentum. Returns the squared error of each held-out row, which for
 * classes is the Brier score.
 */
async function errorsOf(
  name: 'logistic' | 'mlp-ple',
  learned: Examples,
  held: Examples,
  config: RunConfig,
): Promise<number[]> {
  await yieldToMessages()
  const format = { ...resolveInputFormat(config), model: name }
  const model = buildTrainedModel(format)
  const { length } = learned.labels
  const batches = new BatchStream(
    learned,
    buildNormalizationTable(format),
    { batchSize: BATCH_SIZE, augment: false, seed: config.seed, worker: 0 },
    Math.max(length, BATCH_SIZE),
  )
  const { runner, at, dispose } = await openOnCpu({
    ...format,
    weights: initialParameters(model, config.seed),
  })
  const [gradient, momentum] = [runner.space.zeros(), runner.space.zeros()]
  const rate = held.targets ? 0.03 : 0.1
  const decay = (name === 'logistic' ? 1 : 3) / length
  try {
    for (let step = 0; step < STEPS; step++) {
      await runner.gradient(at, batches.take(), gradient)
      gradient.add(decay, at)
      for (const { rate, offset, size } of model.parameters)
        if (rate === 0) gradient.scalePart(0, offset, size)
      at.add(-rate * (1 - step / STEPS), momentum.scale(MOMENTUM).add(1, gradient))
    }
    const outputs = await classify({ ...format, weights: await at.read() }, held.images)
    return Array.from(held.labels, (label, row) => {
      const errors = outputs
        .slice(row * model.classes, (row + 1) * model.classes)
        .map((output, k) => output - (held.targets?.[row] ?? Number(k === label)))
      return sum(errors.map((error) => error * error))
    })
  } finally {
    gradient.dispose()
    momentum.dispose()
    dispose()
  }
}
