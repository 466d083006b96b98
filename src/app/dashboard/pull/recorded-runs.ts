/*
 * The recorded runs of ResNet20 on CIFAR-10 that the page can play.
 * scripts/tools/record-main-job.mts trains them, and writes them to recorded-main-job.json.
 */

import type { PullFrame } from '../../record/pull/plane.ts'

export interface RecordedRun {
  command: string
  seed: number
  parametersSha256: string
  /** the step from which BatchNorm uses fixed statistics; null if it never does */
  freezeStep: number | null
  /** snapshots of the workers' gradients and update directions */
  frames: PullFrame[]
  /** The evaluations of the averaged model. `megabytes` is the upload of one worker so far. */
  evaluations: { step: number; accuracy: number; megabytes: number }[]
}

/**
 * The keys are those of the JSON file: `with` and `without` refer to gradient tracking. `flags` are
 * passed in addition to `--recipe cifar10-resnet20`. Controls have the learning rates that held-out
 * trials chose for them. Of the four seeds in docs/results/ump-night.json, seed 1 has the leads of
 * GT-DSUM that are closest to their means, so its pairs have that seed.
 */
export const recordedRuns = {
  with: {
    name: 'GT-Muon',
    flags: '--beta 0.8 --weight-standardization none',
    takeaway:
      'The gradients disagree, but with gradient tracking, all workers follow an estimate of their mean.',
  },
  without: {
    name: 'Muon without tracking',
    flags:
      '--algorithm d-psgd --optimizer muon --optimizer-matrix-beta 0.8 --learning-rate 0.015 --schedule linear --batch-size 64 --freeze-batch-norm 0.75',
    takeaway:
      'Each worker follows its own gradient, and gossip undoes most of its step. It has GT-Muon’s optimizer, and a tuned learning rate.',
  },
  'd-sum': {
    name: 'D-SUM',
    flags: '--algorithm d-sum --seed 1',
    takeaway: 'Each worker takes local steps with momentum, and then gossips its model.',
  },
  'gt-dsum': {
    name: 'GT-DSUM',
    flags: '--algorithm gt-dsum --seed 1',
    takeaway:
      'A tracker corrects each local step. Models and trackers are gossiped, but not the momentum.',
  },
  'gt-dsum-without': {
    name: 'GT-DSUM without tracking',
    flags: '--algorithm gt-dsum --tracking-strength 0 --learning-rate 0.16 --seed 1',
    takeaway:
      'This control still sends GT-DSUM’s tracker, but does not use it. Its learning rate is tuned.',
  },
  'pr-sgd-m': {
    name: 'PR-SGD-Momentum',
    flags: '--algorithm pr-sgd-m --seed 1',
    takeaway: 'After their local steps, all workers average their models and momenta.',
  },
  gmc: {
    name: 'GMC',
    flags: '--algorithm gmc',
    takeaway: 'All workers share one model, and each sends only the largest 1 % of its update.',
  },
  'gmc-plus': {
    name: 'GMC+',
    flags: '--algorithm gmc-plus',
    takeaway:
      'It sends as little as GMC, but takes each gradient at a point that includes some of what is still unsent.',
  },
  dgc: {
    name: 'DGC',
    flags: '--algorithm dgc --masking false --learning-rate 0.16',
    takeaway:
      'It sends as little as GMC, but each worker’s momentum is local: it sums only that worker’s gradients.',
  },
}

export type RecordedRunId = keyof typeof recordedRuns
export const recordedRunIds = Object.keys(recordedRuns) as RecordedRunId[]

/** For each algorithm of the start page, the two recordings that are shown at first. */
export const recordedPairs = {
  'gt-muon': ['without', 'with'],
  'd-sum': ['gt-dsum', 'd-sum'],
  'gt-dsum': ['d-sum', 'gt-dsum'],
  'pr-sgd-m': ['d-sum', 'pr-sgd-m'],
  gmc: ['dgc', 'gmc'],
  'gmc-plus': ['gmc', 'gmc-plus'],
} as const satisfies Record<string, [comparison: RecordedRunId, own: RecordedRunId]>

export type RecordedAlgorithm = keyof typeof recordedPairs
