/*
 * The texts of the page of the quadratic experiment. It compares GMC (global momentum compression)
 * with DGC (deep gradient compression), both of which send only the k largest entries.
 */

import { formatNumber } from '../../../../app/api/base.ts'
import { computeMilestones, type Milestones } from '../curve.ts'
import { type Experiment, type QuadraticMethodId, quadraticMethods } from '../experiment.ts'
import type { QuadraticPreset } from '../problem.ts'
import type { ShownCurve } from './use-curves.ts'

export const texts = {
  title: 'Compression in 2D',
  subtitle: "the small experiment of the GMC paper's section 3.2",
  explanation:
    'Every worker pulls towards its own minimizer, and sends only the k largest entries. In DGC each worker keeps a momentum of its own, so what it has not sent yet swings the common model round the optimum. In GMC the momentum is the common model’s, and it settles much nearer.',
  caveat:
    'The constants are chosen to show this, because the paper’s are lost. That GMC is also faster, as the paper says, does not show: where k is very small it settles nearest but comes near later than DGC.',
  settings: 'Experiment',
  results: 'Results',
  methods: 'Algorithms',
  presets: { plane: 'Plane', large: '100 dimensions' } satisfies Record<QuadraticPreset, string>,
  presetHelp: {
    plane: '2 workers, 2 dimensions: the ways can be drawn.',
    large: '8 workers, 100 dimensions, drawn from the seed.',
  } satisfies Record<QuadraticPreset, string>,
  fields: {
    preset: 'Problem',
    methods: 'Algorithms',
    k: 'k, entries sent',
    beta: 'Momentum β',
    learningRate: 'Learning rate',
    steps: 'Steps',
    seed: 'Seed',
  } satisfies Record<keyof Experiment, string>,
  kHelp: 'Several with commas',
  reset: 'Defaults',
  plane: 'Ways to the optimum',
  planeHelp:
    'The lines are contours of the objective of all workers together: equal height on each. Every algorithm begins at the start; its marks stand at a few of its steps, the largest at the last.',
  view: 'Part of the plane',
  views: { whole: 'Whole way', near: 'Second half, close up' },
  drawnK: 'k that is drawn',
  optimum: 'optimum',
  start: 'start',
  minimizer: (worker: number) => ['minimizer of', `worker ${worker}`] as const,
  distance: (k: number) => `Distance to the optimum, k = ${k}`,
  distanceHelp:
    'How far the common model is from the optimum after each step. The axis is logarithmic: each line down is ten times nearer.',
  figures: 'Figures',
  figuresHelp:
    'Tail: mean distance over the last 10 % of the steps. Near at: the first step that ends within 20 % of the distance at the start.',
  columns: { method: 'Algorithm', k: 'k', end: 'At the end', tail: 'Tail', near: 'Near at' },
  all: 'all',
  never: 'never',
  diverged: 'diverged',
  computing: 'Computing …',
} as const

/** Distances within this factor count as equal. */
const EQUALITY_FACTOR = 1.25

/** Compares GMC with DGC without masking, at the smallest k. */
export function summarizeComparison(shownCurves: ShownCurve[]): string {
  const divergedCurve = shownCurves.find(({ curve }) => curve.diverged)
  if (divergedCurve)
    return `${quadraticMethods[divergedCurve.curve.method].title} diverges: try a smaller learning rate or less momentum.`
  const gmcCurve = shownCurves.find(({ curve }) => curve.method === 'gmc')
  const dgcCurve = shownCurves.find(
    ({ curve }) => curve.method === 'dgc-no-masking' && curve.k === gmcCurve?.curve.k,
  )
  if (!gmcCurve || !dgcCurve) return 'Choose GMC and DGC without masking to see them side by side.'
  const gmcDistance = computeTailDistance(gmcCurve)
  const dgcDistance = computeTailDistance(dgcCurve)
  const opening = `At k = ${gmcCurve.curve.k} GMC settles ${formatNumber(gmcDistance)} from the optimum and DGC without masking ${formatNumber(dgcDistance)}`
  if (dgcDistance > gmcDistance * EQUALITY_FACTOR)
    return `${opening}: ${formatRatio(dgcDistance / gmcDistance)} as far.`
  return gmcDistance > dgcDistance * EQUALITY_FACTOR
    ? `${opening}: here DGC ends nearer.`
    : `${opening}: about the same.`
}

const formatRatio = (ratio: number) =>
  ratio > 1_000 ? 'more than a thousand times' : `${ratio.toFixed(ratio < 10 ? 1 : 0)} times`

/** Returns the mean distance from the optimum over the last tenth of the steps. */
const computeTailDistance = ({ curve, experiment }: ShownCurve): number =>
  computeMilestones(curve, experiment.steps).tailDistance ?? Number.NaN

/** One row of the summary table. */
export interface SummaryRow {
  method: QuadraticMethodId
  k: number | null
  milestones: Milestones
}

export const buildSummaryRows = (shownCurves: ShownCurve[]): SummaryRow[] =>
  shownCurves.map(({ curve, experiment }) => ({
    method: curve.method,
    k: curve.k,
    milestones: computeMilestones(curve, experiment.steps),
  }))
