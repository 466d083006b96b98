/*
 * Linear speedup of PR-SGD-Momentum, measured as the theorem states it: by the steps that the
 * averaged model needs to reach a loss. The workers' own training loss would not do, because on
 * skewed shards it is low without anything common having been learned.
 */

import type { Claim, SpeedupTest, Sweep } from '../claim.ts'

const EVALUATIONS_PER_RUN = 32
/** The paper's Algorithm 1 averages after this many steps, unless a row sets another interval. */
const DEFAULT_AVERAGING_INTERVAL = 4

/** What all runs with one model have in common. */
interface Task {
  dataset: 'cifar10' | 'shapes10'
  model: string
  targetLoss: number
  batchSize: number
  /**
   * on how many images the loss is measured: held-out images during tuning, and test images in the
   * final runs
   */
  evaluatedImages: number
  /** the middle of a single worker's grid of learning rates */
  learningRate: number
  maxSeeds?: number
}

/** Runs that differ only in their number of workers, which the figure joins by a line. */
interface Series {
  title: string
  algorithm: 'pr-sgd-m' | 'gossip-msgd'
  partition: 'iid' | 'dirichlet'
}

/** One combination of settings in the sweep. */
interface Row {
  task: Task
  series: Series
  workers: number
  /** enough to pass the target by far, if the speedup holds */
  steps: number
  interval?: number
}

const tinyCnn: Task = {
  dataset: 'cifar10',
  model: 'cnn-tiny',
  targetLoss: 1.5,
  batchSize: 8,
  evaluatedImages: 1_000,
  learningRate: 0.002,
}
/** Shapes-10 needs no download, so the page "Papers" runs this task where CIFAR-10 is missing. */
const shapesTask: Task = {
  ...tinyCnn,
  dataset: 'shapes10',
  targetLoss: 0.25,
  batchSize: 4,
  evaluatedImages: 250,
  learningRate: 0.0014,
}
const resnet56: Task = {
  dataset: 'cifar10',
  model: 'resnet56-bn',
  targetLoss: 1.75,
  batchSize: 8,
  evaluatedImages: 400,
  learningRate: 0.014,
  maxSeeds: 1,
}
const resnet56InFull: Task = {
  ...resnet56,
  targetLoss: 0.7,
  batchSize: 32,
  evaluatedImages: 5_000,
  maxSeeds: undefined,
}

const iid: Series = { title: 'Algorithm 1, IID', algorithm: 'pr-sgd-m', partition: 'iid' }
const skewed: Series = { ...iid, title: 'Algorithm 1, α 0.1', partition: 'dirichlet' }
const ring: Series = { title: 'Algorithm 2, ring, IID', algorithm: 'gossip-msgd', partition: 'iid' }

/** @param stepCounts the steps of a run, for each number of workers */
const varyWorkers = (task: Task, series: Series, stepCounts: Record<number, number>): Row[] =>
  Object.entries(stepCounts).map(([workers, steps]) => ({
    task,
    series,
    workers: Number(workers),
    steps,
  }))

const varyInterval = (series: Series, stepCounts: Record<number, number>): Row[] =>
  Object.entries(stepCounts).map(([interval, steps]) => ({
    task: tinyCnn,
    series,
    workers: 8,
    steps,
    interval: Number(interval),
  }))

const iidStepsByWorkers = { 2: 3_840, 4: 2_048, 8: 1_280, 16: 768 }

/** The rows for each scale of the experiment, which says how much computing time it takes. */
const rowsByScale = {
  minutes: varyWorkers(shapesTask, iid, { 1: 3_072, 2: 1_792, 4: 1_024, 8: 640 }),
  night: [
    ...varyWorkers(tinyCnn, iid, { 1: 6_400, ...iidStepsByWorkers }),
    ...varyWorkers(tinyCnn, skewed, { 2: 4_608, 4: 3_072, 8: 2_048, 16: 1_280 }),
    ...varyWorkers(tinyCnn, ring, iidStepsByWorkers),
    ...varyInterval(iid, { 1: 1_280, 16: 1_536, 64: 2_048 }),
    ...varyInterval(skewed, { 1: 1_536, 16: 2_560, 64: 2_560 }),
    ...varyWorkers(resnet56, iid, { 1: 1_792, 2: 1_024, 4: 512, 8: 384 }),
  ],
  full: varyWorkers(resnet56InFull, iid, { 1: 65_536, 2: 32_768, 4: 16_384, 8: 12_288 }),
}

const getInterval = ({ series, interval = DEFAULT_AVERAGING_INTERVAL }: Row) =>
  series.algorithm === 'pr-sgd-m' ? interval : 1

function identifyRow(row: Row) {
  const { task, series, workers } = row
  const { algorithm, partition } = series
  const localSteps = algorithm === 'pr-sgd-m' && { 'algorithm.localSteps': getInterval(row) }
  const { model, batchSize } = task
  return { model, batchSize, algorithm, partition, workers, ...localSteps }
}

/**
 * Three learning rates, a factor of 2 apart, for every row alike. The theorem's rate grows with the
 * workers, and so does the middle of the grid.
 */
function listLearningRates({ task, workers }: Row): number[] {
  const middle = Number((task.learningRate * workers ** 0.75).toPrecision(2))
  return [middle / 2, middle, 2 * middle]
}

function toSweep(row: Row): Sweep {
  const { task, series, steps } = row
  return {
    base: {
      ...(series.partition === 'dirichlet' && { alpha: 0.1 }),
      dataset: task.dataset,
      ...(task.dataset === 'cifar10' && { trainImages: 50_000 }),
      testImages: task.evaluatedImages,
      heldOutImages: task.evaluatedImages,
      backend: 'int16',
      schedule: 'constant',
      steps,
      evaluateEvery: steps / EVALUATIONS_PER_RUN,
      evaluateBetweenRounds: false,
      evaluateAveraged: 'always',
      ownModelTests: 1,
    },
    axes: identifyRow(row),
    tune: { learningRate: listLearningRates(row) },
    targetLoss: task.targetLoss,
    maxSeeds: task.maxSeeds,
  }
}

function toSpeedupTest(row: Row): SpeedupTest {
  const { task, series, workers } = row
  return {
    series: series.title,
    model: task.model,
    workers,
    interval: getInterval(row),
    varies: row.interval === undefined ? 'workers' : 'interval',
    targetLoss: task.targetLoss,
    row: identifyRow(row),
    // One worker has all data, so skew and topology mean nothing to it.
    oneWorker: identifyRow({ task, series: iid, workers: 1, steps: 0 }),
  }
}

export const prSgd: Claim = {
  name: 'pr-sgd',
  paper: 'PR-SGD-Momentum',
  statement:
    'N workers reach a given loss in about an N-th of the steps, although they communicate rarely',
  sweeps: {
    minutes: rowsByScale.minutes.map(toSweep),
    night: rowsByScale.night.map(toSweep),
    full: rowsByScale.full.map(toSweep),
  },
  seeds: { minutes: [1, 2, 3, 4, 5], night: [1, 2, 3, 4, 5] },
  comparisons: [],
  speedups: Object.values(rowsByScale)
    .flat()
    .filter(({ workers }) => workers > 1)
    .map(toSpeedupTest),
}
