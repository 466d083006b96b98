/*
 * What must hold in every run, as its evaluations show it. A run that breaks one of these still
 * ends with a figure, so it has to say so.
 */

import type { ViewEvent } from '../../engine/index.ts'
import {
  describeUnofficialOrder,
  type EvaluationEvent,
  findPartnerKind,
  isAttacker,
  type MetricEvent,
  medianOf,
  type RunConfig,
} from '../../engine/index.ts'

/** Each limit is far above what rounding causes. */
const invariants = [
  [
    'trackerError',
    0.02,
    'The gradient trackers no longer add up to the gradients, so the run is pushed in a wrong direction.',
  ],
  [
    'copiesError',
    0.02,
    'Workers disagree about their public copies, so compressed gossip moves the mean model.',
  ],
  [
    'stateError',
    0.002,
    'Workers have different frozen BatchNorm statistics, so they train different networks.',
  ],
] as const

/**
 * A worker has less than the first share of the way from guessing to always being right, and the
 * others more than the second.
 */
const [AT_CHANCE, LEARNING] = [0.02, 0.25]
/** With fewer test examples, luck can look like that. */
const MIN_EXAMPLES = 50

/** The same fault always gets the same sentence. @param evaluations the last one of each worker */
export function warningsOf(config: RunConfig, evaluations: readonly EvaluationEvent[]): string[] {
  const step = evaluations.reduce((most, one) => Math.max(most, one.step), 0)
  const last = evaluations.filter((one) => one.step === step && !isAttacker(config, one.rank))
  const broken = invariants.flatMap(([field, limit, text]) =>
    last.some((one) => Number(one[field]) > limit) ? [text] : [],
  )
  if (2 * step < config.steps || findPartnerKind(config) === 'nobody') return broken
  const gainOf = (score: number | null, { classAccuracy: { length } }: EvaluationEvent) =>
    ((score ?? Number.NaN) * length - 1) / (length - 1)
  const stuck = last.filter((one) => {
    if ((one.examples ?? MIN_EXAMPLES) < MIN_EXAMPLES) return false
    const others = last.flatMap((other) =>
      other === one ? [] : gainOf(other.balancedAccuracy, other),
    )
    return (
      gainOf(one.balancedAccuracy, one) < AT_CHANCE &&
      others.length > 0 &&
      medianOf(others) > LEARNING
    )
  })
  return [
    ...broken,
    ...stuck.map(
      ({ rank }) => `The model of worker ${rank} stays at chance while the others learn.`,
    ),
  ]
}

/** Indices from other software count in the official order, which the run's copy may lack. */
export function listIndexWarnings(config: RunConfig, events: readonly MetricEvent[]): string[] {
  if (config.partition !== 'own-indices') return []
  const [copy] = events.flatMap((event) => ('datasetCopy' in event && event.datasetCopy) || [])
  const warning = copy && describeUnofficialOrder(config.dataset, copy.orderChecksum)
  return warning ? [warning] : []
}

/** Returns a function that takes a run's events, and returns each warning once. */
export function watchForWarnings(config: RunConfig): (event: MetricEvent) => string[] {
  const [last, told] = [new Map<number, EvaluationEvent>(), new Set<string>()]
  let members = config.workers
  const isNew = (text: string) => !told.has(text) && told.add(text)
  return (event) => {
    if (event.type === 'view') members = event.members
    if (event.type !== 'evaluation') return listIndexWarnings(config, [event]).filter(isNew)
    const all = [...last.set(event.rank, event).values()].filter(({ step }) => step === event.step)
    return (all.length >= members ? warningsOf(config, all) : []).filter(isNew)
  }
}

/** A continued run counts its rosters from 1 again, so their number is not enough. */
export const identifyRosterChange = ({ view, message }: ViewEvent): string =>
  `${view} ${message.split('. ')[0]}`

/**
 * One sentence for each time that a worker came, left or restarted, which changes a run's result.
 */
export function describeRosterChanges(events: readonly MetricEvent[]): string[] {
  const changes = new Map<string, ViewEvent>()
  for (const event of events) {
    if (event.type !== 'view') continue
    const key = identifyRosterChange(event)
    // Every worker reports a change, but one that has just joined does not know the step yet.
    if (event.step > (changes.get(key)?.step ?? -1)) changes.set(key, event)
  }
  const inOrder = [...changes.values()].sort((a, b) => a.step - b.step)
  return inOrder.map(({ step, message }) => `The workers changed at step ${step}: ${message}`)
}
