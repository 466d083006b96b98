/*
 * Warnings about a run, from its metric events: broken invariants, workers that do not learn, and
 * changes of the roster (the workers that train), which `view` events report. Such a run still ends
 * with an accuracy, so it has to say that something was wrong.
 */

import type { ViewEvent } from '../../engine/index.ts'
import {
  computeMedian,
  describeUnofficialOrder,
  type EvaluationEvent,
  findPartnerKind,
  isAttacker,
  type MetricEvent,
  type RunConfig,
} from '../../engine/index.ts'

/**
 * For each invariant: the field of an evaluation with its error, the limit, and the warning. Each
 * limit is far above what rounding causes.
 */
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

/** A worker is stuck if its skill (see `computeSkill`) is below this while the others learn. */
const MAX_STUCK_SKILL = 0.02
/** The other workers count as learning if their median skill is above this. */
const MIN_LEARNING_SKILL = 0.25
/** With fewer test examples, a worker can look stuck by bad luck. */
const MIN_TEST_EXAMPLES = 50

/**
 * Lists the warnings of the latest evaluation. The same fault always gets the same sentence.
 * @param evaluations the last one of each worker
 */
export function listEvaluationWarnings(
  config: RunConfig,
  evaluations: readonly EvaluationEvent[],
): string[] {
  const step = evaluations.reduce((maxStep, evaluation) => Math.max(maxStep, evaluation.step), 0)
  const lastEvaluations = evaluations.filter(
    (evaluation) => evaluation.step === step && !isAttacker(config, evaluation.rank),
  )
  const invariantWarnings = invariants.flatMap(([field, limit, text]) =>
    lastEvaluations.some((evaluation) => Number(evaluation[field]) > limit) ? [text] : [],
  )
  // Only in the second half of a run, and with others to learn from, can a worker count as stuck.
  const isFirstHalf = 2 * step < config.steps
  if (isFirstHalf || findPartnerKind(config) === 'nobody') return invariantWarnings

  const stuckWorkers = lastEvaluations.filter((evaluation) => {
    if ((evaluation.examples ?? MIN_TEST_EXAMPLES) < MIN_TEST_EXAMPLES) return false
    const otherSkills = lastEvaluations.filter((other) => other !== evaluation).map(computeSkill)
    return (
      computeSkill(evaluation) < MAX_STUCK_SKILL &&
      otherSkills.length > 0 &&
      computeMedian(otherSkills) > MIN_LEARNING_SKILL
    )
  })
  return [
    ...invariantWarnings,
    ...stuckWorkers.map(
      ({ rank }) => `The model of worker ${rank} stays at chance while the others learn.`,
    ),
  ]
}

/** Rescales the balanced accuracy so that guessing gives 0 and a perfect model 1. */
function computeSkill({ balancedAccuracy, classAccuracy }: EvaluationEvent): number {
  const classCount = classAccuracy.length
  return ((balancedAccuracy ?? Number.NaN) * classCount - 1) / (classCount - 1)
}

/**
 * Warns if the user has partitioned the data by lists of indices, but the local copy of the data
 * set is not in the official order.
 */
export function listIndexWarnings(config: RunConfig, events: readonly MetricEvent[]): string[] {
  if (config.partition !== 'own-indices') return []
  const [datasetCopy] = events.flatMap(
    (event) => ('datasetCopy' in event && event.datasetCopy) || [],
  )
  const warning = datasetCopy && describeUnofficialOrder(config.dataset, datasetCopy.orderChecksum)
  return warning ? [warning] : []
}

/** Returns a function that takes a run's events, and returns each warning once. */
export function watchForWarnings(config: RunConfig): (event: MetricEvent) => string[] {
  const lastByRank = new Map<number, EvaluationEvent>()
  const reportedWarnings = new Set<string>()
  let rosterSize = config.workers
  const markIfNew = (text: string) => {
    if (reportedWarnings.has(text)) return false
    reportedWarnings.add(text)
    return true
  }
  return (event) => {
    if (event.type === 'view') rosterSize = event.members
    if (event.type !== 'evaluation') return listIndexWarnings(config, [event]).filter(markIfNew)
    lastByRank.set(event.rank, event)
    const stepEvaluations = [...lastByRank.values()].filter(({ step }) => step === event.step)
    if (stepEvaluations.length < rosterSize) return []
    return listEvaluationWarnings(config, stepEvaluations).filter(markIfNew)
  }
}

/**
 * Returns a key for a change of the roster. A continued run numbers its rosters from 1 again, so
 * the key includes the first sentence of the message.
 */
export const identifyRosterChange = ({ view: rosterNumber, message }: ViewEvent): string =>
  `${rosterNumber} ${message.split('. ')[0]}`

/** Returns one event for each time that a worker came, left or restarted, in their order. */
export function listRosterChanges(events: readonly MetricEvent[]): ViewEvent[] {
  const changes = new Map<string, ViewEvent>()
  for (const event of events) {
    if (event.type !== 'view') continue
    const key = identifyRosterChange(event)
    // Every worker reports a change, but one that has just joined does not know the step yet.
    if (event.step > (changes.get(key)?.step ?? -1)) changes.set(key, event)
  }
  return [...changes.values()].sort((a, b) => a.step - b.step)
}

/** Each of these changes a run's result. */
export const describeRosterChanges = (events: readonly MetricEvent[]): string[] =>
  listRosterChanges(events).map(
    ({ step, message }) => `The workers changed at step ${step}: ${message}`,
  )

export const EARLIER_TRAINER_WARNING =
  'This run began with an earlier trainer. Today’s trainer continues or repeats it with slightly different numbers.'
