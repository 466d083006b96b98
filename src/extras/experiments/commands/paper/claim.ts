/*
 * What a claim of a paper consists of, the sizes at which it is tested, and the runs that follow
 * from it.
 */

import type { Settings } from '../../figures/methods.ts'
import { type Choice, planOfSweep, type SweepPlan } from '../../sweep/plan.ts'
import { readSweep } from '../../sweep/read-sweep.ts'

/**
 * How large the experiments are. On two cores, a claim takes minutes or up to a night; `full` is as
 * in the papers, for GPUs.
 */
export const scales = ['minutes', 'night', 'full'] as const
export type Scale = (typeof scales)[number]

/**
 * The number of runs for each setting, each with its own seed: at first, and at most for
 * comparisons that are not decided before.
 */
const DEFAULT_SEED_COUNTS: Record<Scale, { first: number; most: number }> = {
  minutes: { first: 4, most: 4 },
  night: { first: 3, most: 12 },
  full: { first: 3, most: 6 },
}

export function getDefaultSeedCounts({ seeds }: Claim, scale: Scale) {
  const fixed = seeds?.[scale]
  return fixed ? { first: fixed.length, most: fixed.length } : DEFAULT_SEED_COUNTS[scale]
}

/** The seeds of the claim's design, and after them 1, 2, 3, ... */
function listSeeds({ seeds }: Claim, scale: Scale, count: number): number[] {
  const counted = Array.from({ length: count }, (_, i) => i + 1)
  return [...new Set([...(seeds?.[scale] ?? []), ...counted])].slice(0, count)
}

type SettingValue = string | number | boolean | ({ id: string } & Settings)

/** A sweep in the format of docs/guides/sweeps.md, but without seeds. */
export interface Sweep {
  base: Record<string, SettingValue>
  axes: Record<string, SettingValue | SettingValue[]>
  tune?: Record<string, number[]>
  trialLength?: number
  /** With it, the trial that first reaches this loss wins, and not the most accurate one. */
  targetLoss?: number
  defaults?: number
  /** the most seeds that its rows get */
  maxSeeds?: number
}

/** A claim of a paper, and the runs that test it. */
export interface Claim {
  name: string
  paper: string
  says: string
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
   * The seeds of a design that was fixed before its runs. Unless flags ask for it, an undecided
   * comparison then gets no more of them, because stopping at a verdict would bias it.
   */
  seeds?: Partial<Record<Scale, number[]>>
  comparisons: Comparison[]
  /** for a claim about the steps to a loss */
  speedups?: SpeedupTest[]
  /** for sweeps that test no claim, but repeat what others have published */
  benchmark?: Benchmark
}

interface Benchmark {
  rows: PublishedRow[]
  /** what differs from the published runs, and what that does to the accuracy */
  differs: string
}

/** What others have published of a row. */
export interface PublishedRow {
  says: string
  /** enough of the row's settings to identify it */
  row: WantedSettings
  /** with whose it is, where several have published one; - if there is none to compare with */
  accuracy: string
}

/** The settings that identify a row. `undefined` means that the row must not have this setting. */
export type WantedSettings = Record<string, Settings[string] | undefined>

/**
 * What the claim expects of one number: the sum of some rows' accuracies minus the sum of others.
 */
export interface Comparison {
  says: string
  /** rows that are added, each identified by enough of its settings */
  more: WantedSettings[]
  /** rows that are subtracted */
  less: WantedSettings[]
  /** compares the local models at this step, and not the averaged model at the end */
  localModelsAt?: number
  /** the smallest and largest number for which the claim holds, in percentage points */
  from?: number
  to?: number
  /**
   * accuracies in the paper, in per cent and in the order of the rows above, and the table that has
   * them
   */
  published?: { more: number[]; less: number[]; place: string }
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
  row: WantedSettings
  oneWorker: WantedSettings
}

export type Verdict = 'holds' | 'does not hold' | 'not decided'

/** The scales at which a claim can be tested. */
export const scalesOf = ({ sweeps }: Claim): Scale[] => scales.filter((scale) => sweeps[scale])

/**
 * The version whose defaults the stored results of the claims have. A claim names the better ones
 * that have come since.
 */
const DEFAULTS = 1

/**
 * All runs that test a claim.
 * @param most the largest number of runs of a setting, each with its own seed
 * @param countOf the number of runs of a setting, if they differ; settings without runs are left
 * out
 */
export function planOfClaim(
  claim: Claim,
  scale: Scale,
  most: number,
  countOf = (_: Settings) => most,
): SweepPlan {
  const { name, sweeps } = claim
  const seed = listSeeds(claim, scale, most)
  const plans = (sweeps[scale] ?? []).map((sweep) => planSweepOfClaim(name, sweep, seed))
  const rows = plans.flatMap(({ rows }) => rows)
  return {
    defaults: plans.at(0)?.defaults ?? DEFAULTS,
    corrected: [],
    name: `${name}-${scale}`,
    rows: rows
      .filter(({ settings }) => countOf(settings) > 0)
      .map((row) => ({
        ...row,
        choices: row.choices.map((choice) => withSeeds(choice, countOf(row.settings))),
      })),
  }
}

function planSweepOfClaim(name: string, sweep: Sweep, seeds: number[]): SweepPlan {
  const { axes, tune = {}, maxSeeds, targetLoss, ...parts } = sweep
  const seed = seeds.slice(0, maxSeeds)
  const file = { defaults: DEFAULTS, ...parts, axes: { ...axes, seed }, tune }
  const plan = planOfSweep(readSweep(name, JSON.stringify(file)))
  return { ...plan, rows: plan.rows.map((row) => ({ ...row, targetLoss })) }
}

function withSeeds({ runs, beyond, ...choice }: Choice, count: number): Choice {
  const next = () => {
    const found = beyond?.()
    return found ? withSeeds(found, count) : null
  }
  return { ...choice, runs: runs.slice(0, count), beyond: beyond && next }
}

/**
 * What runs on CIFAR-10 have in common: for minutes and for a night on a few cores, and with the
 * papers' own lengths.
 */
export const minutes = {
  dataset: 'cifar10',
  model: 'cnn-tiny',
  trainImages: 50_000,
  testImages: 2_000,
  evaluateEvery: 0,
  workers: 8,
}
export const night = { ...minutes, testImages: 5_000 }
export const full = {
  ...minutes,
  testImages: 10_000,
  evaluateEvery: 3_900,
  batchSize: 16,
  epochs: 200,
  schedule: 'cosine',
}

/** The start page's full run: ResNet20 in four workers at alpha 0.1, for seven epochs. */
export const startPageRun = { recipe: 'cifar10-resnet20' }

export const sweepStartPageRun = (axes: Sweep['axes'], base: Sweep['base'] = {}): Sweep => ({
  defaults: 9,
  base: { ...base, backend: 'int16' },
  axes: { ...startPageRun, ...axes },
})

/** The start page's own seed, which the recordings have, and the first three others. */
export const startPageSeeds = [42, 1, 2, 3]

/**
 * Tunes a rival that the start page does not offer. It gets the budget that each algorithm there
 * has had: four trials of half an epoch, on 2,000 held-out images.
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
export const gmcFull = (algorithm: Sweep['axes'][string]): Sweep[] =>
  [
    ['iid', 'resnet20-bn'],
    ['dirichlet', 'resnet20-gn'],
  ].map(([partition, model]) => ({
    base: { ...full, model, alpha: 0.1, compressor: 'sampled-top-k', 'compressor.ratio': 0.0025 },
    axes: { partition, algorithm },
    tune: { learningRate: [0.02, 0.05, 0.1] },
  }))
