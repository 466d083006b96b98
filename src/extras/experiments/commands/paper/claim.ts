/*
 * What a claim of a paper consists of, the sizes at which it is tested, and the runs that follow
 * from it.
 */

import type { Settings } from '../../figures/methods.ts'
import { type Choice, planOfSweep, type SweepPlan } from '../../sweep/plan.ts'
import { readSweep } from '../../sweep/read-sweep.ts'

/**
 * How large the experiments are. All claims together take 15 minutes or 8 hours on two cores;
 * `full` is as in the papers, for GPUs.
 */
export const scales = ['minutes', 'night', 'full'] as const
export type Scale = (typeof scales)[number]

/**
 * The number of runs for each setting, each with its own seed: at first, and at most for
 * comparisons that are not decided before.
 */
export const usualSeeds: Record<Scale, { first: number; most: number }> = {
  minutes: { first: 4, most: 4 },
  night: { first: 3, most: 12 },
  full: { first: 3, most: 6 },
}

type SettingValue = string | number | boolean | ({ id: string } & Settings)

/** A sweep in the format of docs/guides/sweeps.md, but without seeds. */
export interface Sweep {
  base: Record<string, SettingValue>
  axes: Record<string, SettingValue | SettingValue[]>
  tune?: Record<string, number[]>
  trialLength?: number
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
  comparisons: Comparison[]
  /** where the claim holds, for scales that have all of a map's places */
  maps: ClaimMap[]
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
  /** the smallest and largest number for which the claim holds, in percentage points */
  from?: number
  to?: number
  /**
   * accuracies in the paper, in per cent and in the order of the rows above, and the table that has
   * them
   */
  published?: { more: number[]; less: number[]; place: string }
}

/** The same comparison for all combinations of two settings. */
export interface ClaimMap {
  name: string
  says: string
  rows: MapAxis
  columns: MapAxis
  at(row: number, column: number): Omit<Comparison, 'says' | 'published'>
}

export interface MapAxis {
  /** what the values are: `alpha` */
  title: string
  values: readonly number[]
}

/** The map's comparisons, row by row. */
export const placesOf = ({ says, rows, columns, at }: ClaimMap): Comparison[][] =>
  rows.values.map((row) =>
    columns.values.map((column) => ({
      says: `${says}: ${rows.title} ${row}, ${columns.title} ${column}`,
      ...at(row, column),
    })),
  )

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
  { name, sweeps }: Claim,
  scale: Scale,
  most: number,
  countOf = (_: Settings) => most,
): SweepPlan {
  const seed = Array.from({ length: most }, (_, i) => i + 1)
  const plans = (sweeps[scale] ?? []).map(({ base, axes, tune = {}, maxSeeds, ...parts }) =>
    planOfSweep(
      readSweep(
        name,
        JSON.stringify({
          defaults: DEFAULTS,
          ...parts,
          base,
          axes: { ...axes, seed: seed.slice(0, maxSeeds) },
          tune,
        }),
      ),
    ),
  )
  const rows = plans.flatMap(({ rows }) => rows)
  return {
    defaults: plans.at(0)?.defaults ?? DEFAULTS,
    corrected: [],
    name: `${name}-${scale}`,
    rows: rows
      .filter(({ settings }) => countOf(settings) > 0)
      .map(({ settings, choices }) => ({
        settings,
        choices: choices.map((choice) => withSeeds(choice, countOf(settings))),
      })),
  }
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
