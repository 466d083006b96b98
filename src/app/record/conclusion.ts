import { classNotes, type RunResult, type WorkerOfRun } from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  computePrivacyBudget,
  describePrivacyCaveats,
  findPartnerKind,
  hasClients,
  isAttacker,
  isPersonalized,
  nounsOf,
  predictsNumber,
  privacyUnitOf,
  type RunConfig,
  readLayout,
  stepsPerRound,
  type TableLayout,
  taskOf,
  userDataOf,
} from '../../engine/index.ts'
import { classNamesOf } from '../base/datasets.ts'
import { formatBits, formatBytes, formatCount, formatNumber, isolated } from '../base/format.ts'
import { atStep, stepsText } from '../base/texts/labels.ts'
import { fewNames } from './cluster-view.ts'
import { findLatestClassAccuracies, findLatestResult, isExactConsensus } from './metrics/latest.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'
import { changeText, onlyDifference } from './past-runs/difference.ts'
import { figuresOf, type KeptRun, type RunEnd, type RunFigures } from './past-runs/kept-run.ts'

/** A run that is over, with all of its metrics. */
export interface EndedRun {
  id: string
  config: RunConfig
  simulated?: boolean
  end: RunEnd
  /** why it failed */
  message: string
  workers: readonly WorkerOfRun[]
  /** `shards[rank][class]` is a number of images; null if unknown */
  shards: number[][] | null
  metrics: MetricsStore
}

/** What a comparison needs of a run that the browser has kept. */
export type EarlierResult = Pick<KeptRun, 'id' | 'config' | 'end' | 'seats' | 'figures'>

/**
 * Says what a run has shown: what changed compared with the last run that differs in a single
 * setting, or else its result, and then what explains it. Everything follows from the numbers of
 * these runs. Null if the run has no result, or not yet.
 *
 * @param earlier newest first
 */
export function conclusion(run: EndedRun, earlier: readonly EarlierResult[]): string | null {
  const { config, end, metrics } = run
  if (end === 'failed') return divergence(run, earlier)
  const evaluation = findLatestResult(metrics)
  if (!evaluation) return null
  const task = taskOf(config)
  if (end === 'stopped') {
    const reached = {
      classification: onAverage(evaluation.accuracy.mean),
      regression: `the local models have an R² of ${percent((evaluation.regression?.r2 ?? evaluation.accuracy).mean)} on average`,
      'language-modeling': `the local models have a test loss of ${bits(evaluation.loss.mean)} bits per character on average`,
    }[task]
    return `Stopped after ${formatCount(Math.max(metrics.maxStep, evaluation.step))} of ${stepsText(config, config.steps)}. At ${atStep(config, evaluation.step)}, ${reached}.`
  }
  // In a room, the last evaluation of the others can arrive after the run has ended.
  if (evaluation.step < config.steps) return null
  if (task === 'language-modeling')
    return [
      comparisonOfText(run, evaluation, earlier) ?? resultOfText(run, evaluation),
      privacyLoss(run),
    ]
      .filter(Boolean)
      .join(' ')
  const layout = readLayout(config.table)
  if (layout)
    return [
      resultOfTable(run, evaluation, layout),
      ...classNotes(evaluation.classification, config),
      privacyLoss(run),
    ]
      .filter(Boolean)
      .join(' ')
  const { personalizedAccuracy: own, accuracy } = evaluation
  if (own && isPersonalized(config))
    return `The personalized models reach ${percent(own.mean)} test accuracy on their workers’ own distributions, and ${percent(accuracy.mean)} on all test images. ${privacyLoss(run) ?? ''}`.trim()
  const compared = comparison(run, evaluation, earlier)
  return [compared ?? result(run, evaluation), explanation(run, evaluation, compared !== null)]
    .filter((part) => part !== null)
    .join(' ')
}

const percent = (fraction: number) => `${Math.round(100 * fraction)} %`
const onAverage = (mean: number) =>
  `the local models reach ${percent(mean)} test accuracy on average`
const withUpload = (bytes: number) => `with an upload of ${formatBytes(bytes)} per worker`

const testedImages = ({ heldOutImages, testImages }: RunConfig) => heldOutImages || testImages

/** A local model may be tested on fewer. */
export function ownTests(config: RunConfig): number {
  const all = testedImages(config)
  const part = config.splitLocalTests ? Math.floor(all / config.workers) : 0
  return Math.min(all, Math.max(part, config.ownModelTests || all))
}

/**
 * By how much the accuracies of equally good models differ in 19 of 20 cases, only because each is
 * tested on so many images.
 */
export const chanceAmong = (accuracy: number, images: number, others = images) =>
  2 * Math.sqrt(accuracy * (1 - accuracy) * (1 / images + 1 / others))

/** Whether the workers train one model together, which their averaged model stands for. */
const haveCommonModel = (config: RunConfig) =>
  hasClients(config) ||
  (config.workers > 1 && findPartnerKind(config) !== 'nobody' && config.attack === 'none')

const clientBytes = (metrics: MetricsStore) => figuresOf(metrics).serverBytes ?? 0
const withClientUpload = (metrics: MetricsStore) =>
  `for which clients would send ${formatBytes(clientBytes(metrics))}`

/** What a run has reached, if there is no other one to compare it with. */
function result(
  { config, metrics }: EndedRun,
  { accuracy: { mean, worst, averaged }, sentBytes }: RunResult,
): string {
  const guessing = 1 / (findLatestClassAccuracies(metrics)?.workers[0].accuracies.length || 1)
  const best = Math.max(mean, averaged ?? 0)
  if (best < guessing + chanceAmong(guessing, testedImages(config)))
    return `Hardly anything has been learned yet: test accuracy is ${percent(best)}, and guessing gives ${percent(guessing)}.`
  if (hasClients(config))
    return `The global model reaches ${percent(best)} test accuracy, ${withClientUpload(metrics)}.`
  if (metrics.workers.size === 1)
    return `One worker, which trained alone, reaches ${percent(mean)} test accuracy.`
  if (haveCommonModel(config) && averaged !== null)
    return `The averaged model reaches ${percent(averaged)} test accuracy, ${withUpload(sentBytes)}.`
  const how =
    findPartnerKind(config) === 'nobody'
      ? 'Without exchanging anything'
      : config.attack === 'none'
        ? 'At the end'
        : 'Under attack'
  return `${how}, ${onAverage(mean)}, and the worst of them ${percent(worst)}.`
}

function resultOfTable(
  { config }: EndedRun,
  { accuracy, regression, sentBytes }: RunResult,
  layout: TableLayout,
): string {
  const { mean, averaged } = regression?.r2 ?? accuracy
  const isCommon = haveCommonModel(config) && averaged !== null
  const [share, label] = [percent(isCommon ? averaged : mean), `“${isolated(layout.label.name)}”`]
  const who = isCommon
    ? 'The averaged model'
    : config.workers > 1
      ? 'A worker’s local model'
      : 'The model'
  const cost = sentBytes > 0 ? `, ${withUpload(sentBytes)}` : ''
  return predictsNumber(layout)
    ? `${who} explains ${share} of the variance of ${label} in the test rows (R²)${cost}.`
    : `${who} predicts ${label} with ${share} test accuracy${cost}.`
}

/**
 * Below this many points, a difference between two single runs may be due to chance, however many
 * images they are tested on.
 */
const FEW_POINTS = 10

/**
 * Whether the same workers trained from the beginning to the end. One that leaves takes its
 * pictures with it, and one that comes later adds some.
 */
const wasSteady = ({ workers }: RunConfig, places: readonly WorkerOfRun[]) =>
  places.length <= workers && places.every(({ lost }) => !lost)

/**
 * The runs that can be compared with this one. There are none for people's own pictures and texts,
 * which may change between runs.
 */
function comparable(
  { id, config, workers }: EndedRun,
  earlier: readonly EarlierResult[],
): EarlierResult[] {
  if (userDataOf(config) || !wasSteady(config, workers)) return []
  return earlier.filter(
    (other) => other.id !== id && other.end === 'finished' && wasSteady(other.config, other.seats),
  )
}

/**
 * The page shows anyway why a run has failed. This says which setting made training diverge, if
 * that is known.
 */
function divergence(run: EndedRun, earlier: readonly EarlierResult[]): string | null {
  if (!run.message.includes('training diverged')) return null
  const changes = comparable(run, earlier).flatMap(
    ({ config }) => onlyDifference(run.config, config) ?? [],
  )
  const change = changes.find(({ path }) => path !== 'seed')
  return change ? `${changeText(change)}, training diverged.` : null
}

/** Compares the run with the last one that differs in a single setting. Null if there is none. */
function comparison(
  run: EndedRun,
  { accuracy, sentBytes }: RunResult,
  earlier: readonly EarlierResult[],
): string | null {
  const { config } = run
  const whole = comparable(run, earlier)
  const other = whole.find(
    (other) => other.figures.accuracy && onlyDifference(config, other.config),
  )
  const change = other && onlyDifference(config, other.config)
  if (!change) return null

  const areCommon = haveCommonModel(config) && haveCommonModel(other.config)
  const accuracyOf = ({ accuracy }: Pick<RunFigures, 'accuracy'>) =>
    (areCommon && accuracy?.averaged) || (accuracy?.mean ?? 0)
  const testsOf = areCommon ? testedImages : ownTests
  const now = accuracyOf({ accuracy })
  const before = accuracyOf(other.figures)
  if (change.path === 'seed')
    return `With another seed, the same settings give ${percent(now)} instead of ${percent(before)}. Smaller differences between runs mean little.`

  const price = priceText(run, sentBytes, other.figures)
  const difference = Math.abs(now - before)
  const ofSeeds = whole.flatMap((one) => [
    ...(onlyDifference(config, one.config)?.path === 'seed'
      ? [Math.abs(now - accuracyOf(one.figures))]
      : []),
    ...(onlyDifference(other.config, one.config)?.path === 'seed'
      ? [Math.abs(before - accuracyOf(one.figures))]
      : []),
  ])
  const chance = Math.max(
    chanceAmong((now + before) / 2, testsOf(config), testsOf(other.config)),
    ...ofSeeds,
  )
  const points = Math.abs(Math.round(100 * now) - Math.round(100 * before))
  if (difference <= chance || points === 0)
    return `${changeText(change)}, accuracy is about the same${price}: ${percent(now)} and ${percent(before)}. Chance alone can make that difference.`
  const whose = hasClients(config)
    ? 'the global model reaches'
    : areCommon
      ? 'the averaged model reaches'
      : 'the local models on average reach'
  const doubt =
    points < FEW_POINTS && ofSeeds.length === 0 ? ', though some of that may be chance' : ''
  return `${changeText(change)}, you ${now < before ? 'lost' : 'gained'} ${points} ${points === 1 ? 'point' : 'points'}${price}: ${whose} ${percent(now)} test accuracy, not ${percent(before)}${doubt}.`
}

const bits = (loss: number) => formatBits(bitsPerCharacter(loss))

/** What a run that learns from text has reached, and how much its workers' local models lack. */
function resultOfText(
  { config, workers, metrics }: EndedRun,
  { loss, sentBytes }: RunResult,
): string {
  if (hasClients(config))
    return `The global model has a test loss of ${bits(loss.mean)} bits per character, ${withClientUpload(metrics)}.`
  if (workers.length === 1)
    return `One worker, which trained alone, has a test loss of ${bits(loss.mean)} bits per character.`
  if (!haveCommonModel(config) || loss.averaged === null)
    return `The local models have a test loss of ${bits(loss.mean)} bits per character on average, and the worst of them has ${bits(loss.worst)}.`
  const common = `The averaged model has a test loss of ${bits(loss.averaged)} bits per character, ${withUpload(sentBytes)}`
  return bitsPerCharacter(loss.mean - loss.averaged) < FEW_BITS
    ? `${common}.`
    : `${common}. The local models have ${bits(loss.mean)}.`
}

/** Another seed changes a small model of text by up to this many bits a character. */
const FEW_BITS = 0.03

/**
 * Compares the run with the last one that differs in a single setting, such as one in which
 * everybody trained alone. Null if there is none.
 */
function comparisonOfText(
  run: EndedRun,
  { loss, sentBytes }: RunResult,
  earlier: readonly EarlierResult[],
): string | null {
  const { config } = run
  const other = comparable(run, earlier).find(
    ({ figures, config: past }) => figures.loss && onlyDifference(config, past),
  )
  const change = other && onlyDifference(config, other.config)
  if (!change || !other.figures.loss) return null
  const now = (haveCommonModel(config) && loss.averaged) || loss.mean
  const before =
    (haveCommonModel(other.config) && other.figures.loss.averaged) || other.figures.loss.mean
  const price = priceText(run, sentBytes, other.figures)
  const changed = changeText(change, nounsOf(config.dataset))
  if (Math.abs(bitsPerCharacter(now - before)) < FEW_BITS)
    return `${changed}, the models are about as good${price}: ${bits(now)} and ${bits(before)} bits per character.`
  const whose = haveCommonModel(config) ? 'the averaged model has' : 'the local models have'
  return `${changed}, ${whose} a test loss of ${bits(now)} bits per character, not ${bits(before)}${price}.`
}

const shares = new Map([
  [2, 'half'],
  [3, 'a third of'],
  [4, 'a quarter of'],
  [5, 'a fifth of'],
  [8, 'an eighth of'],
  [10, 'a tenth of'],
])

/**
 * `, for a tenth of the bytes`; empty if a run sent about as much as the other, or one of them sent
 * nothing.
 */
function priceText({ config, metrics }: EndedRun, sentBytes: number, other: RunFigures): string {
  // With clients, what counts is what they would send to a server, not what the workers send each
  // other.
  const ratio = hasClients(config)
    ? clientBytes(metrics) / (other.serverBytes ?? 0)
    : sentBytes / other.sentBytes
  if (!Number.isFinite(ratio) || ratio === 0 || (ratio > 0.75 && ratio < 1.33)) return ''
  if (ratio > 1)
    return `, for ${ratio > 1.95 && ratio < 2.05 ? 'twice' : `${ratio < 10 ? Number(ratio.toFixed(1)) : formatCount(ratio)} times`} the bytes`
  const parts = Math.round(1 / ratio)
  // A round share, unless it would be off by more than a tenth.
  const isRound = parts > 1 && Math.abs(ratio * parts - 1) < 0.1
  return `, for ${isRound ? (shares.get(parts) ?? `1/${parts} of`) : `${percent(ratio)} of`} the bytes`
}

/** What else the numbers show, and explains the result. Null if there is nothing special. */
function explanation(run: EndedRun, evaluation: RunResult, isCompared: boolean): string | null {
  const { config, workers, metrics } = run
  if (hasClients(config)) return privacyLoss(run) ?? served(evaluation)
  if (workers.length === 1) return null
  const refused = workers.flatMap(({ name }, rank) => (metrics.findLastRefusal(rank) ? [name] : []))
  if (refused.length > 0)
    return `${fewNames(refused)} sent impossible numbers, which the others ignored.`
  const loss = privacyLoss(run)
  if (loss) return loss
  const { consensusDistance } = evaluation
  const areEqual =
    haveCommonModel(config) && consensusDistance !== null && isExactConsensus(consensusDistance)
  return (
    missingClass(run) ??
    gap(run, evaluation) ??
    (areEqual && !isCompared ? 'All workers end with the same model.' : null)
  )
}

/** How much a run with noise can have revealed; null without noise. */
function privacyLoss({ config, metrics, simulated = false }: EndedRun): string | null {
  const one = privacyUnitOf(config)
  const { epsilon = null, isPublic } =
    computePrivacyBudget(config, simulated, metrics.lastEvents()) ?? {}
  if (epsilon === Number.POSITIVE_INFINITY)
    return `There was too little noise to limit what the run can have revealed about any one ${one}.`
  return epsilon === null
    ? null
    : `The run can have revealed at most ε = ${formatNumber(epsilon)} about any one ${one}${describePrivacyCaveats(config, isPublic)}.`
}

/** How well the global model serves the clients. */
function served({ clientAccuracy }: RunResult): string | null {
  // Of a model that has learned next to nothing, the result says enough.
  if (!clientAccuracy?.median) return null
  return `On the clients’ own images, the median accuracy is ${percent(clientAccuracy.median)}, and the 10th percentile is ${percent(clientAccuracy.low)}.`
}

/** With fewer test images, chance moves the accuracy of one class by more than 14 points. */
const MIN_TESTS_OF_CLASS = 50

/** A worker can learn a class of which it has no images only from the others. Did it? */
function missingClass({ config, workers, shards, metrics }: EndedRun): string | null {
  const latest = findLatestClassAccuracies(metrics)
  if (!shards || !latest) return null
  const names = classNamesOf(config, shards[0]?.length ?? 0)
  const gone = names.find((_, label) =>
    shards.every((shard, rank) => shard[label] === 0 || workers[rank]?.lost),
  )
  const taker = workers.findIndex(
    ({ lost }, rank) => lost && gone !== undefined && shards[rank]?.[names.indexOf(gone)] > 0,
  )
  if (taker >= 0)
    return `${workers[taker].name} left during the run, and nobody else had images of “${gone}”.`

  // Workers test their models on what they bring, so their accuracy on a class that they lack is
  // unknown.
  if (userDataOf(config)) return null
  if (ownTests(config) / names.length < MIN_TESTS_OF_CLASS) return null
  const unseen = latest.workers.flatMap(({ rank, accuracies }) =>
    isAttacker(config, rank)
      ? []
      : accuracies.flatMap((accuracy, label) =>
          shards[rank]?.[label] === 0 ? [{ rank, label, accuracy }] : [],
        ),
  )
  if (unseen.length === 0) return null
  const least = unseen.reduce((least, one) => (one.accuracy < least.accuracy ? one : least))
  const seen = latest.workers.flatMap(({ rank, accuracies }) =>
    shards[rank]?.[least.label] ? [accuracies[least.label]] : [],
  )
  const who = `${workers[least.rank]?.name ?? `Worker ${least.rank}`} never saw an image of “${names[least.label]}”`
  if (least.accuracy >= 0.5 && findPartnerKind(config) !== 'nobody')
    return `${who}, and still reaches ${percent(least.accuracy)} accuracy on that class: it learned that from the others.`
  if (Math.max(...seen) - least.accuracy < 0.25) return null
  return `${who}, and has ${percent(least.accuracy)} accuracy on that class.`
}

/** The difference between the averaged model and the workers' own. */
function gap({ config }: EndedRun, { accuracy: { mean, averaged } }: RunResult): string | null {
  // Workers test their local models on what they bring, but the averaged model on what all bring.
  if (averaged === null || !haveCommonModel(config) || userDataOf(config)) return null
  if (averaged - mean <= chanceAmong(mean, ownTests(config), testedImages(config))) return null
  if (config.steps % stepsPerRound(config) !== 0)
    return `The workers’ local models are at ${percent(mean)}, because the run ended in the middle of a round: they have drifted apart since their last exchange.`
  return `The workers’ local models are at ${percent(mean)} on average: together they know more than each of them.`
}
