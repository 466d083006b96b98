/*
 * Writes the one or two sentences that sum up a run after it has ended. If an earlier run differs
 * in exactly one setting, the text compares the two. Otherwise it states the result. A second
 * sentence may add an observation, such as a class that a worker never saw.
 *
 * A "local model" belongs to one worker, and the "averaged model" is the mean of all of them. In a
 * cross-device run (`usesClientSampling`), the workers only simulate clients that train one global model.
 */

import {
  countServerBytes,
  listClassNotes,
  type RunResult,
  type WorkerOfRun,
} from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  computePrivacyBudget,
  describePrivacyCaveats,
  findPartnerKind,
  getDataNouns,
  getDataTraits,
  getMaxSplitExamples,
  getPrivacyUnit,
  getTask,
  isAttacker,
  isFinalEvaluation,
  isPersonalized,
  isRegressionLayout,
  parseTableLayout,
  type RunConfig,
  stepsPerRound,
  type TableLayout,
  usesClientSampling,
} from '../../engine/index.ts'
import { listClassNames } from '../base/datasets.ts'
import { formatBits, formatBytes, formatCount, formatNumber, isolateBidi } from '../base/format.ts'
import { formatStep, formatStepCount } from '../base/texts/labels.ts'
import { describeAveragedResult } from './averaged-result.ts'
import { summarizeNames } from './cluster-view.ts'
import {
  findLatestClassAccuracies,
  findLatestResult,
  isExactConsensus,
  type LatestResult,
} from './metrics/latest.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'
import { describeChange, findOnlyDifference } from './past-runs/difference.ts'
import type { RunEnd, RunFigures, StoredRun } from './past-runs/stored-run.ts'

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

/**
 * The parts of a stored run that a comparison needs. `seats` are its workers, and `figures` its
 * final results.
 */
export type EarlierResult = Pick<StoredRun, 'id' | 'config' | 'end' | 'seats' | 'figures'>

/**
 * Returns the summary of a run, or null if the run has no result yet. Every statement follows from
 * the numbers of the given runs.
 * @param earlierRuns newest first
 */
export function describeConclusion(
  run: EndedRun,
  earlierRuns: readonly EarlierResult[],
): string | null {
  const { config, end, metrics } = run
  if (end === 'failed') return describeDivergence(run, earlierRuns)
  const evaluation = findLatestResult(metrics, config)
  if (!evaluation) return null
  // The last evaluation may arrive after the news that the run has finished.
  const isLastEvaluation = isFinalEvaluation(config, evaluation.step, evaluation.accuracy.averaged)
  if (!evaluation.hasLocalResults && (end === 'stopped' || isLastEvaluation))
    return joinSentences([
      describeAveragedResult(config, evaluation),
      evaluation.personalizedAccuracy &&
        `The personalized accuracy of the local models, each on its worker’s own distribution, is ${formatWholePercent(evaluation.personalizedAccuracy.mean)}.`,
      ...listClassNotes(evaluation.classification, config),
      describePrivacyLoss(run),
    ])
  if (end === 'stopped') return describeStoppedRun(run, evaluation)
  // In a room, the last evaluation of other tabs can arrive after the run has ended.
  if (!isLastEvaluation) return null
  if (getTask(config) === 'language-modeling')
    return joinSentences([
      compareTextLoss(run, evaluation, earlierRuns) ?? describeTextLoss(run, evaluation),
      describePrivacyLoss(run),
    ])
  const tableLayout = parseTableLayout(config.table)
  if (tableLayout)
    return joinSentences([
      describeTabularResult(run, evaluation, tableLayout),
      ...listClassNotes(evaluation.classification, config),
      describePrivacyLoss(run),
    ])
  const { personalizedAccuracy, accuracy } = evaluation
  if (personalizedAccuracy && isPersonalized(config))
    return joinSentences([
      `The personalized models reach ${formatWholePercent(personalizedAccuracy.mean)} test accuracy on their workers’ own distributions, and ${formatWholePercent(accuracy.mean)} on all test images.`,
      describePrivacyLoss(run),
    ])
  const comparisonText = compareAccuracy(run, evaluation, earlierRuns)
  return joinSentences([
    comparisonText ?? describeAccuracy(run, evaluation),
    findObservation(run, evaluation, comparisonText !== null),
  ])
}

const joinSentences = (sentences: (string | null)[]) => sentences.filter(Boolean).join(' ')

function describeStoppedRun({ config, metrics }: EndedRun, evaluation: RunResult): string {
  const resultClause = {
    classification: describeMeanAccuracy(evaluation.accuracy.mean),
    regression: `the local models have an R² of ${formatWholePercent((evaluation.regression?.r2 ?? evaluation.accuracy).mean)} on average`,
    'language-modeling': `the local models have a test loss of ${formatLossInBits(evaluation.loss.mean)} bits per character on average`,
  }[getTask(config)]
  const lastStep = Math.max(metrics.maxStep, evaluation.step)
  return `Stopped after ${formatCount(lastStep)} of ${formatStepCount(config, config.steps)}. At ${formatStep(config, evaluation.step)}, ${resultClause}.`
}

const formatWholePercent = (fraction: number) => `${Math.round(100 * fraction)} %`
const describeMeanAccuracy = (mean: number) =>
  `the local models reach ${formatWholePercent(mean)} test accuracy on average`
const describeUpload = (bytes: number) =>
  `with a training upload of ${formatBytes(bytes)} per worker`

const countTestImages = ({ heldOutImages, testImages }: RunConfig) => heldOutImages || testImages

/**
 * Returns the number of test images of a local model, which may be fewer than the averaged model
 * has.
 */
export function countLocalTestImages(config: RunConfig): number {
  const testImageCount = countTestImages(config)
  // With `splitLocalTests`, the workers divide the test images among themselves. `ownModelTests` is
  // the number of test images for a local model, where 0 means all.
  const splitTotal = Math.min(testImageCount, getMaxSplitExamples(config))
  const splitImageCount = config.splitLocalTests ? Math.floor(splitTotal / config.workers) : 0
  return Math.min(testImageCount, Math.max(splitImageCount, config.ownModelTests || testImageCount))
}

/**
 * Returns the sampling noise of the difference between two test accuracies, as two standard errors.
 * Two equally good models differ by less in 95 % of cases.
 */
export const computeAccuracyNoise = (
  accuracy: number,
  imageCount: number,
  otherImageCount = imageCount,
) => 2 * Math.sqrt(accuracy * (1 - accuracy) * (1 / imageCount + 1 / otherImageCount))

/**
 * Returns whether the workers train one model together, so that the averaged model represents it.
 */
const hasCommonModel = (config: RunConfig) =>
  usesClientSampling(config) ||
  (config.workers > 1 && findPartnerKind(config) !== 'nobody' && config.attack === 'none')

const countClientBytes = (metrics: MetricsStore) =>
  countServerBytes(metrics.listWorkers().flatMap(({ finished }) => finished ?? [])) ?? 0
const describeClientUpload = (metrics: MetricsStore) =>
  `for which clients would send ${formatBytes(countClientBytes(metrics))}`

/** Describes the accuracy of a run that has no other run to be compared with. */
function describeAccuracy(
  { config, metrics }: EndedRun,
  { accuracy: { mean, worst, averaged }, sentBytes }: LatestResult,
): string {
  const classCount = findLatestClassAccuracies(metrics)?.workers[0]?.accuracies.length || 1
  const chanceAccuracy = 1 / classCount
  const accuracy = hasCommonModel(config) ? (averaged ?? mean) : mean
  const chanceNoise = computeAccuracyNoise(chanceAccuracy, countTestImages(config))
  if (Math.max(accuracy, mean) < chanceAccuracy + chanceNoise)
    return `Hardly anything has been learned yet: test accuracy is ${formatWholePercent(accuracy)}, and guessing gives ${formatWholePercent(chanceAccuracy)}.`
  if (usesClientSampling(config))
    return `The global model reaches ${formatWholePercent(accuracy)} test accuracy, ${describeClientUpload(metrics)}.`
  if (metrics.workers.size === 1)
    return `One worker, which trained alone, reaches ${formatWholePercent(mean)} test accuracy.`
  if (hasCommonModel(config) && averaged !== null)
    return `The averaged model reaches ${formatWholePercent(averaged)} test accuracy, ${describeUpload(sentBytes)}.`
  let circumstance = 'At the end'
  if (findPartnerKind(config) === 'nobody') circumstance = 'Without exchanging anything'
  else if (config.attack !== 'none') circumstance = 'Under attack'
  return `${circumstance}, ${describeMeanAccuracy(mean)}, and the worst of them ${formatWholePercent(worst)}.`
}

function describeTabularResult(
  { config }: EndedRun,
  { accuracy, regression, sentBytes }: LatestResult,
  tableLayout: TableLayout,
): string {
  const { mean, averaged } = regression?.r2 ?? accuracy
  const usesAveragedModel = hasCommonModel(config) && averaged !== null
  const scoreText = formatWholePercent(usesAveragedModel ? averaged : mean)
  const label = `“${isolateBidi(tableLayout.label.name)}”`
  let subject = 'The model'
  if (usesAveragedModel) subject = 'The averaged model'
  else if (config.workers > 1) subject = 'A worker’s local model'
  const uploadClause = sentBytes > 0 ? `, ${describeUpload(sentBytes)}` : ''
  return isRegressionLayout(tableLayout)
    ? `${subject} explains ${scoreText} of the variance of ${label} in the test rows (R²)${uploadClause}.`
    : `${subject} predicts ${label} with ${scoreText} test accuracy${uploadClause}.`
}

/**
 * A difference of fewer percentage points between two single runs may be due to the seed, however
 * many images they are tested on.
 */
const MIN_CLEAR_DIFFERENCE_POINTS = 10

/**
 * Returns whether the same workers trained from beginning to end. A worker that leaves or joins
 * changes the training data.
 */
const hadStableWorkers = ({ workers }: RunConfig, runWorkers: readonly WorkerOfRun[]) =>
  runWorkers.length <= workers && runWorkers.every(({ lost }) => !lost)

/**
 * Lists the runs that can be compared with this one. There are none for the user's own data, which
 * may change between runs.
 */
function listComparableRuns(
  { id, config, workers }: EndedRun,
  earlierRuns: readonly EarlierResult[],
): EarlierResult[] {
  if (!getDataTraits(config).isLoadable || !hadStableWorkers(config, workers)) return []
  return earlierRuns.filter(
    (otherRun) =>
      otherRun.id !== id &&
      otherRun.end === 'finished' &&
      hadStableWorkers(otherRun.config, otherRun.seats),
  )
}

/**
 * Names the setting that made training diverge, if a comparable run reveals it. The page shows the
 * reason for a failure elsewhere.
 */
function describeDivergence(run: EndedRun, earlierRuns: readonly EarlierResult[]): string | null {
  if (!run.message.includes('training diverged')) return null
  const changes = listComparableRuns(run, earlierRuns).flatMap(
    ({ config }) => findOnlyDifference(run.config, config) ?? [],
  )
  const change = changes.find(({ path }) => path !== 'seed')
  return change ? `${describeChange(change)}, training diverged.` : null
}

/**
 * Compares the accuracy with the last run that differs in a single setting. Returns null if there
 * is none.
 */
function compareAccuracy(
  run: EndedRun,
  { accuracy, sentBytes }: LatestResult,
  earlierRuns: readonly EarlierResult[],
): string | null {
  const { config } = run
  const comparableRuns = listComparableRuns(run, earlierRuns)
  const otherRun = comparableRuns.find(
    (otherRun) => otherRun.figures.accuracy && findOnlyDifference(config, otherRun.config),
  )
  const change = otherRun && findOnlyDifference(config, otherRun.config)
  if (!change) return null

  const usesAveragedModels = hasCommonModel(config) && hasCommonModel(otherRun.config)
  const readAccuracy = ({ accuracy }: Pick<RunFigures, 'accuracy'>) =>
    (usesAveragedModels && accuracy?.averaged) || (accuracy?.mean ?? 0)
  const countImages = usesAveragedModels ? countTestImages : countLocalTestImages
  const currentAccuracy = readAccuracy({ accuracy })
  const earlierAccuracy = readAccuracy(otherRun.figures)
  if (change.path === 'seed')
    return `With another seed, the same settings give ${formatWholePercent(currentAccuracy)} instead of ${formatWholePercent(earlierAccuracy)}. Smaller differences between runs mean little.`

  const bytesClause = describeBytesRatio(run, sentBytes, otherRun.figures)
  const difference = Math.abs(currentAccuracy - earlierAccuracy)
  // Runs that differ from one of the two only in their seed show how much accuracy varies.
  const listSeedDifferences = (baseConfig: RunConfig, baseAccuracy: number) =>
    comparableRuns
      .filter((candidate) => findOnlyDifference(baseConfig, candidate.config)?.path === 'seed')
      .map((candidate) => Math.abs(baseAccuracy - readAccuracy(candidate.figures)))
  const seedDifferences = [
    ...listSeedDifferences(config, currentAccuracy),
    ...listSeedDifferences(otherRun.config, earlierAccuracy),
  ]
  const noiseMargin = Math.max(
    computeAccuracyNoise(
      (currentAccuracy + earlierAccuracy) / 2,
      countImages(config),
      countImages(otherRun.config),
    ),
    ...seedDifferences,
  )
  const percentagePoints = Math.abs(
    Math.round(100 * currentAccuracy) - Math.round(100 * earlierAccuracy),
  )
  const measure = usesAveragedModels ? 'accuracy' : 'the local models’ accuracy'
  if (difference <= noiseMargin || percentagePoints === 0)
    return `${describeChange(change)}, ${measure} is about the same${bytesClause}: ${formatWholePercent(currentAccuracy)} and ${formatWholePercent(earlierAccuracy)}. Chance alone can make that difference.`
  let subjectAndVerb = 'the local models on average reach'
  if (usesClientSampling(config)) subjectAndVerb = 'the global model reaches'
  else if (usesAveragedModels) subjectAndVerb = 'the averaged model reaches'
  const caveat =
    percentagePoints < MIN_CLEAR_DIFFERENCE_POINTS && seedDifferences.length === 0
      ? ', though some of that may be chance'
      : ''
  const verb = currentAccuracy < earlierAccuracy ? 'lost' : 'gained'
  const pointsText = `${percentagePoints} ${percentagePoints === 1 ? 'point' : 'points'}`
  return `${describeChange(change)}, you ${verb} ${pointsText}${bytesClause}: ${subjectAndVerb} ${formatWholePercent(currentAccuracy)} test accuracy, not ${formatWholePercent(earlierAccuracy)}${caveat}.`
}

const formatLossInBits = (loss: number) => formatBits(bitsPerCharacter(loss))

/** Describes the test loss of a language model, and that of the local models if they are worse. */
function describeTextLoss(
  { config, workers, metrics }: EndedRun,
  { loss, sentBytes }: LatestResult,
): string {
  if (usesClientSampling(config))
    return `The global model has a test loss of ${formatLossInBits(loss.mean)} bits per character, ${describeClientUpload(metrics)}.`
  if (workers.length === 1)
    return `One worker, which trained alone, has a test loss of ${formatLossInBits(loss.mean)} bits per character.`
  if (!hasCommonModel(config) || loss.averaged === null)
    return `The local models have a test loss of ${formatLossInBits(loss.mean)} bits per character on average, and the worst of them has ${formatLossInBits(loss.worst)}.`
  const averagedModelSentence = `The averaged model has a test loss of ${formatLossInBits(loss.averaged)} bits per character, ${describeUpload(sentBytes)}`
  return bitsPerCharacter(loss.mean - loss.averaged) < SEED_NOISE_BITS
    ? `${averagedModelSentence}.`
    : `${averagedModelSentence}. The local models have ${formatLossInBits(loss.mean)}.`
}

/**
 * Another seed changes the loss of a small language model by up to this many bits per character.
 */
const SEED_NOISE_BITS = 0.03

/**
 * Compares the loss of a language model with the last run that differs in a single setting. Returns
 * null if there is none.
 */
function compareTextLoss(
  run: EndedRun,
  { loss, sentBytes }: LatestResult,
  earlierRuns: readonly EarlierResult[],
): string | null {
  const { config } = run
  const otherRun = listComparableRuns(run, earlierRuns).find(
    ({ figures, config: earlierConfig }) =>
      figures.loss && findOnlyDifference(config, earlierConfig),
  )
  const change = otherRun && findOnlyDifference(config, otherRun.config)
  if (!change || !otherRun.figures.loss) return null
  const currentLoss = (hasCommonModel(config) && loss.averaged) || loss.mean
  const earlierLoss =
    (hasCommonModel(otherRun.config) && otherRun.figures.loss.averaged) ||
    otherRun.figures.loss.mean
  const bytesClause = describeBytesRatio(run, sentBytes, otherRun.figures)
  const changeClause = describeChange(change, getDataNouns(config.dataset))
  if (Math.abs(bitsPerCharacter(currentLoss - earlierLoss)) < SEED_NOISE_BITS)
    return `${changeClause}, the models are about as good${bytesClause}: ${formatLossInBits(currentLoss)} and ${formatLossInBits(earlierLoss)} bits per character.`
  const subjectAndVerb = hasCommonModel(config) ? 'the averaged model has' : 'the local models have'
  return `${changeClause}, ${subjectAndVerb} a test loss of ${formatLossInBits(currentLoss)} bits per character, not ${formatLossInBits(earlierLoss)}${bytesClause}.`
}

/** The words for unit fractions, by denominator. */
const fractionWords = new Map([
  [2, 'half'],
  [3, 'a third of'],
  [4, 'a quarter of'],
  [5, 'a fifth of'],
  [8, 'an eighth of'],
  [10, 'a tenth of'],
])

/**
 * Returns a clause such as ", for a tenth of the bytes". It is empty if both runs sent about the
 * same, or if one of them sent nothing.
 */
function describeBytesRatio(
  { config, metrics }: EndedRun,
  sentBytes: number,
  otherFigures: RunFigures,
): string {
  // With clients, what counts is what they would send to a server, not what the workers send each
  // other.
  const ratio = usesClientSampling(config)
    ? countClientBytes(metrics) / (otherFigures.serverBytes ?? 0)
    : sentBytes / otherFigures.sentBytes
  const isAboutEqual = ratio > 0.75 && ratio < 1.33
  if (!Number.isFinite(ratio) || ratio === 0 || isAboutEqual) return ''
  return `, for ${ratio > 1 ? formatMultiple(ratio) : formatFraction(ratio)} the bytes`
}

/** Formats a ratio above 1: "twice", "3.5 times". */
function formatMultiple(ratio: number): string {
  if (ratio > 1.95 && ratio < 2.05) return 'twice'
  return `${ratio < 10 ? Number(ratio.toFixed(1)) : formatCount(ratio)} times`
}

/** Formats a ratio below 1: "half", "1/80 of", or "70 % of" if no unit fraction is within 10 %. */
function formatFraction(ratio: number): string {
  const denominator = Math.round(1 / ratio)
  const isUnitFraction = denominator > 1 && Math.abs(ratio * denominator - 1) < 0.1
  if (!isUnitFraction) return `${formatWholePercent(ratio)} of`
  return fractionWords.get(denominator) ?? `1/${denominator} of`
}

/** Returns the most important observation that explains the result, or null if there is none. */
function findObservation(run: EndedRun, evaluation: RunResult, isCompared: boolean): string | null {
  const { config, workers, metrics } = run
  if (usesClientSampling(config))
    return describePrivacyLoss(run) ?? describeClientAccuracy(evaluation)
  if (workers.length === 1) return null
  const refusedNames = workers.flatMap(({ name }, rank) =>
    metrics.findLastRefusal(rank) ? [name] : [],
  )
  if (refusedNames.length > 0)
    return `${summarizeNames(refusedNames)} sent impossible numbers, which the others ignored.`
  const privacySentence = describePrivacyLoss(run)
  if (privacySentence) return privacySentence
  const { consensusDistance } = evaluation
  const areModelsEqual =
    hasCommonModel(config) && consensusDistance !== null && isExactConsensus(consensusDistance)
  return (
    describeMissingClass(run) ??
    describeAveragingGain(run, evaluation) ??
    (areModelsEqual && !isCompared ? 'All workers end with the same model.' : null)
  )
}

/**
 * States the privacy budget (ε) that a run has spent. Returns null without differential privacy.
 */
function describePrivacyLoss({ config, metrics, simulated = false }: EndedRun): string | null {
  const privacyUnit = getPrivacyUnit(config)
  const { epsilon = null, isPublic } =
    computePrivacyBudget(config, simulated, metrics.lastEvents()) ?? {}
  if (epsilon === Number.POSITIVE_INFINITY)
    return `There was too little noise to limit what the run can have revealed about any one ${privacyUnit}.`
  return epsilon === null
    ? null
    : `The run can have revealed at most ε = ${formatNumber(epsilon)} about any one ${privacyUnit}${describePrivacyCaveats(config, isPublic)}.`
}

/** Describes how the accuracy of the global model is spread over the clients. */
function describeClientAccuracy({ clientAccuracy }: RunResult): string | null {
  // A median of 0 means that the model has learned next to nothing, which the result already says.
  if (!clientAccuracy?.median) return null
  return `On the clients’ own images, the median accuracy is ${formatWholePercent(clientAccuracy.median)}, and the 10th percentile is ${formatWholePercent(clientAccuracy.low)}.`
}

/**
 * With fewer test images, the sampling noise of one class's accuracy exceeds 14 percentage points.
 */
const MIN_TEST_IMAGES_PER_CLASS = 50
/** From this accuracy on, a worker counts as having learned a class. */
const MIN_LEARNED_ACCURACY = 0.5
/** A smaller gap to the best worker that has the class is not worth mentioning. */
const MIN_NOTABLE_ACCURACY_GAP = 0.25

/**
 * Describes a class that was lost with a departed worker, or else how well a worker has learned,
 * through the others, a class that its shard lacks.
 */
function describeMissingClass({ config, workers, shards, metrics }: EndedRun): string | null {
  const classAccuracies = findLatestClassAccuracies(metrics)
  if (!shards || !classAccuracies) return null
  const classNames = listClassNames(config, shards[0]?.length ?? 0)
  const lostClassName = classNames.find((_, label) =>
    shards.every((shard, rank) => shard[label] === 0 || workers[rank]?.lost),
  )
  const lostOwnerRank = workers.findIndex(
    ({ lost }, rank) =>
      lost && lostClassName !== undefined && shards[rank]?.[classNames.indexOf(lostClassName)] > 0,
  )
  if (lostOwnerRank >= 0)
    return `${workers[lostOwnerRank].name} left during the run, and nobody else had images of “${lostClassName}”.`

  // With the user's own data, each worker is tested on its own examples, so its accuracy on a class
  // that it lacks is unknown.
  if (!getDataTraits(config).hasCommonTestSet) return null
  if (countLocalTestImages(config) / classNames.length < MIN_TEST_IMAGES_PER_CLASS) return null
  const unseenClasses = classAccuracies.workers.flatMap(({ rank, accuracies }) =>
    isAttacker(config, rank)
      ? []
      : accuracies.flatMap((accuracy, label) =>
          shards[rank]?.[label] === 0 ? [{ rank, label, accuracy }] : [],
        ),
  )
  if (unseenClasses.length === 0) return null
  const worstUnseen = unseenClasses.reduce((a, b) => (b.accuracy < a.accuracy ? b : a))
  const accuraciesOfWorkersWithClass = classAccuracies.workers.flatMap(({ rank, accuracies }) =>
    shards[rank]?.[worstUnseen.label] ? [accuracies[worstUnseen.label]] : [],
  )
  const subject = `${workers[worstUnseen.rank]?.name ?? `Worker ${worstUnseen.rank}`} never saw an image of “${classNames[worstUnseen.label]}”`
  if (worstUnseen.accuracy >= MIN_LEARNED_ACCURACY && findPartnerKind(config) !== 'nobody')
    return `${subject}, and still reaches ${formatWholePercent(worstUnseen.accuracy)} accuracy on that class: it learned that from the others.`
  if (Math.max(...accuraciesOfWorkersWithClass) - worstUnseen.accuracy < MIN_NOTABLE_ACCURACY_GAP)
    return null
  return `${subject}, and has ${formatWholePercent(worstUnseen.accuracy)} accuracy on that class.`
}

/** Describes by how much the averaged model beats the local models, if that is more than noise. */
function describeAveragingGain(
  { config }: EndedRun,
  { accuracy: { mean, averaged } }: RunResult,
): string | null {
  // With the user's own data, local models and the averaged model have different test sets, and
  // cannot be compared.
  if (averaged === null || !hasCommonModel(config) || !getDataTraits(config).hasCommonTestSet)
    return null
  if (
    averaged - mean <=
    computeAccuracyNoise(mean, countLocalTestImages(config), countTestImages(config))
  )
    return null
  if (config.steps % stepsPerRound(config) !== 0)
    return `The workers’ local models are at ${formatWholePercent(mean)}, because the run ended in the middle of a round: they have drifted apart since their last exchange.`
  return `The workers’ local models are at ${formatWholePercent(mean)} on average: together they know more than each of them.`
}
