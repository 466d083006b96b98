/*
 * A claim of a paper: the sweeps that test it at each scale, and the comparisons that decide it. A
 * sweep is a table of experiments. Each of its rows is one combination of settings, which is run
 * with several seeds.
 */

import { CONFIG_VERSION } from '../../../../engine/index.ts'
import type { Settings } from '../../figures/methods.ts'
import { withFixedGrids } from '../../sweep/growing-grid.ts'
import { planSweep } from '../../sweep/plan.ts'
import type { SweepPlan, TuningCandidate } from '../../sweep/plan-types.ts'
import { readSweep } from '../../sweep/read-sweep.ts'

/**
 * How large the experiments are. On two cores, a claim takes minutes or up to a night; `full` is as
 * in the papers, for GPUs.
 */
export const scales = ['minutes', 'night', 'full'] as const
export type Scale = (typeof scales)[number]

const DEFAULT_SEED_COUNTS: Record<Scale, number> = { minutes: 4, night: 3, full: 3 }

/**
 * The number of seeds is fixed before the runs. Adding seeds until a comparison is decided would
 * make wrong verdicts more likely than their confidence intervals say.
 */
export const getDefaultSeedCount = ({ seeds }: Claim, scale: Scale): number =>
  seeds?.[scale]?.length ?? DEFAULT_SEED_COUNTS[scale]

/** Returns the seeds that the claim has fixed, and after them 1, 2, 3, ... */
function listSeeds({ seeds }: Claim, scale: Scale, count: number): number[] {
  const consecutiveSeeds = Array.from({ length: count }, (_, i) => i + 1)
  return [...new Set([...(seeds?.[scale] ?? []), ...consecutiveSeeds])].slice(0, count)
}

type SettingValue = string | number | boolean | ({ id: string } & Settings)

/** A sweep in the format of docs/guides/sweeps.md, but without seeds. */
export interface Sweep {
  base: Record<string, SettingValue>
  axes: Record<string, SettingValue | SettingValue[]>
  /** the values to try for each tuned setting; a run that tries one is a trial */
  tune?: Record<string, number[]>
  /** the length of a trial, as a fraction of a full run */
  trialLength?: number
  /** If this is set, the trial that first reaches this loss wins, and not the most accurate one. */
  targetLoss?: number
  /** whether tuning tries only these values, even if the best lies at an edge */
  hasFixedGrid?: true
  /** the most seeds that its rows get */
  maxSeeds?: number
}

/** A claim of a paper, and the runs that test it. */
export interface Claim {
  name: string
  paper: string
  statement: string
  /**
   * whether the paper's formulas were not available, so that the runs test the lab's reconstruction
   * of its algorithms
   */
  isReconstructed?: true
  /**
   * A scale has several sweeps if not all values of the axes are combined. Not every claim has all
   * scales.
   */
  sweeps: Partial<Record<Scale, Sweep[]>>
  /**
   * Seeds that were fixed before the experiment ran. An undecided comparison then gets no further
   * seeds unless flags ask for them, because adding seeds until there is a verdict would bias it.
   */
  seeds?: Partial<Record<Scale, number[]>>
  comparisons: Comparison[]
  /** for a claim about how many steps it takes to reach a loss */
  speedups?: SpeedupTest[]
  /** for sweeps that test no claim, but repeat what others have published */
  benchmark?: Benchmark
}

interface Benchmark {
  rows: PublishedRow[]
  /** what differs from the published runs, and what that does to the accuracy */
  differences: string
}

/** A published result for one row. */
export interface PublishedRow {
  title: string
  /** enough of the row's settings to identify it */
  row: RowSelector
  /**
   * The published accuracy as text, with its source if there are several; "-" if there is none to
   * compare with.
   */
  accuracy: string
}

/** The settings that identify a row. `undefined` means that the row must not have this setting. */
export type RowSelector = Record<string, Settings[string] | undefined>

/**
 * An expectation about a difference of accuracies: the sum of the `plus` rows minus the sum of the
 * `minus` rows.
 */
export interface Comparison {
  statement: string
  /** rows that are added, each identified by enough of its settings */
  plus: RowSelector[]
  /** rows that are subtracted */
  minus: RowSelector[]
  /** compares the local models at this step, and not the averaged model at the end */
  localModelsAt?: number
  /** the smallest and largest difference for which the claim holds, in percentage points */
  minPoints?: number
  maxPoints?: number
  /**
   * the accuracies in the paper, in per cent and in the order of the rows above; `place` names the
   * paper's table that has them
   */
  published?: { plus: number[]; minus: number[]; place: string }
}

/** Expects that several workers reach a loss in proportionally fewer steps than one. */
export interface SpeedupTest {
  /** the algorithm and the shards, in words */
  series: string
  model: string
  workers: number
  /** the steps between two exchanges */
  interval: number
  /**
   * Tests that vary the interval look for where the speedup ends, so they do not count against the
   * claim.
   */
  varies: 'workers' | 'interval'
  targetLoss: number
  row: RowSelector
  oneWorker: RowSelector
}

export type Verdict = 'holds' | 'does not hold' | 'not decided'

/** The scales at which a claim can be tested. */
export const listClaimScales = ({ sweeps }: Claim): Scale[] =>
  scales.filter((scale) => sweeps[scale])

export const getSweepName = ({ name }: Claim, scale: Scale): string => `${name}-${scale}`

/**
 * Plans all runs that test a claim.
 * @param maxSeeds the largest number of seeds of a row
 * @param countRowSeeds the number of seeds of a row, if they differ; rows without any are left out
 */
export function planClaim(
  claim: Claim,
  scale: Scale,
  maxSeeds: number,
  countRowSeeds = (_: Settings) => maxSeeds,
): SweepPlan {
  const { name, sweeps } = claim
  const seeds = listSeeds(claim, scale, maxSeeds)
  const plans = (sweeps[scale] ?? []).map((sweep) => planSweepOfClaim(name, sweep, seeds))
  const rows = plans.flatMap(({ rows }) => rows)
  return {
    name: getSweepName(claim, scale),
    start: { version: CONFIG_VERSION },
    rows: rows
      .filter(({ settings }) => countRowSeeds(settings) > 0)
      .map((row) => ({
        ...row,
        candidates: row.candidates.map((candidate) =>
          limitSeeds(candidate, countRowSeeds(row.settings)),
        ),
      })),
  }
}

function planSweepOfClaim(name: string, sweep: Sweep, seeds: number[]): SweepPlan {
  const { axes, tune = {}, maxSeeds, targetLoss, hasFixedGrid, ...otherFields } = sweep
  const seed = seeds.slice(0, maxSeeds)
  const file = { version: CONFIG_VERSION, ...otherFields, axes: { ...axes, seed }, tune }
  const growingPlan = planSweep(readSweep(name, JSON.stringify(file)))
  const plan = hasFixedGrid ? withFixedGrids(growingPlan) : growingPlan
  return { ...plan, rows: plan.rows.map((row) => ({ ...row, targetLoss })) }
}

/**
 * Keeps the runs of the first `count` seeds, also in the candidates by which tuning may extend its
 * grid.
 */
function limitSeeds(
  { runs, planNextCandidate, ...candidate }: TuningCandidate,
  count: number,
): TuningCandidate {
  const createLimitedCandidate = () => {
    const nextCandidate = planNextCandidate?.()
    return nextCandidate ? limitSeeds(nextCandidate, count) : null
  }
  return {
    ...candidate,
    runs: runs.slice(0, count),
    planNextCandidate: planNextCandidate && createLimitedCandidate,
  }
}

/** Turns off what the recipe of a ResNet adds to the training that the papers describe. */
export const withoutModelRecipe = {
  whitening: false,
  identityInit: false,
  labelSmoothing: 0,
  freezeBatchNorm: 0,
  calibrationImages: 0,
  clipNorm: 0,
  weightDecay: 0.0001,
  cropPadding: 4,
  paddingMode: 'black',
  horizontalFlip: 'random',
}

/** The shared settings of runs on CIFAR-10, for each scale. */
export const minutesBase = {
  dataset: 'cifar10',
  model: 'cnn-tiny',
  trainImages: 50_000,
  testImages: 2_000,
  evaluateEvery: 0,
  evaluateBetweenRounds: false,
  workers: 8,
}
export const nightBase = { ...minutesBase, testImages: 5_000 }
export const fullBase = {
  ...minutesBase,
  ...withoutModelRecipe,
  testImages: 10_000,
  ownModelTests: 0,
  splitLocalTests: false,
  evaluateEvery: 3_900,
  batchSize: 16,
  epochs: 200,
  schedule: 'cosine',
}

/**
 * The full run that the app's start page offers: ResNet20 in four workers at alpha 0.1, for seven
 * epochs.
 */
export const startPageRun = { recipe: 'cifar10-resnet20' }

export const sweepStartPageRun = (axes: Sweep['axes'], base: Sweep['base'] = {}): Sweep => ({
  base: { ...base, backend: 'int16' },
  axes: { ...startPageRun, ...axes },
})

/** The seed of the start page's run, and three further seeds. */
export const startPageSeeds = [42, 1, 2, 3]

/**
 * Adds tuning to the sweep of an algorithm that the start page does not offer. It gets the same
 * budget as the start page's algorithms had: four trials of half an epoch (of seven), on 2,000
 * held-out images.
 */
export const tuneRival = (sweep: Sweep): Sweep => ({
  ...sweep,
  base: { ...sweep.base, heldOutImages: 2_000 },
  tune: { learningRate: [0.04, 0.08, 0.16, 0.32] },
  trialLength: 0.5 / 7,
})

/**
 * The networks and the compression of the GMC paper. It gives neither learning rates nor k/d, but
 * its relative communication costs imply a k/d between 0.0023 and 0.0032.
 */
export const buildFullGmcSweeps = (algorithm: Sweep['axes'][string]): Sweep[] =>
  [
    ['iid', 'resnet20-bn'],
    ['dirichlet', 'resnet20-gn'],
  ].map(([partition, model]) => ({
    base: {
      ...fullBase,
      model,
      alpha: 0.1,
      compressor: 'sampled-top-k',
      'compressor.ratio': 0.0025,
    },
    axes: { partition, algorithm },
    tune: { learningRate: [0.02, 0.05, 0.1] },
  }))
