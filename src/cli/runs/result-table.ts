/*
 * Formats the summary of a run that has ended for the terminal: a table of its workers, and lines
 * about accuracy, traffic and privacy. The averaged model is the mean of the workers' local models.
 */

import { mayHaveGpu } from '../../../setup/chromium.mjs'
import {
  describeTestSets,
  listClassNotes,
  type RunSummary,
  type Scores,
} from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  buildTrainedModel,
  DELTA,
  describePrivacyCaveats,
  getDataNouns,
  getPrivacyUnit,
  getProgressUnit,
  getTask,
  isOnGpu,
  isPersonalized,
  payloadKinds,
  resolveInputFormat,
  scores,
  sum,
  truncateText,
} from '../../engine/index.ts'

/** Says why `auto` has taken the CPU, once for each reason. Empty on a machine without a GPU. */
export function explainCpuChoice({ config, workers }: RunSummary, hasGpu = mayHaveGpu()): string[] {
  if (config.backend !== 'auto' || !hasGpu) return []
  const cpuWorkers = workers.filter(({ backend }) => backend !== 'unknown' && !isOnGpu(backend))
  return [...new Set(cpuWorkers.map(({ reason }) => `backend: ${reason}`))]
}

export function formatRunResult(summary: RunSummary): string {
  const { config, loss, sentBytes, personalizedAccuracy } = summary
  const accuracyOrR2 = summary.regression?.r2 ?? summary.accuracy
  const score = scores[getTask(config)]
  // Only language models are scored by their loss. `positions` is their number of tokens in an
  // example.
  const languageModel =
    score.field === 'loss' ? buildTrainedModel({ ...config, ...resolveInputFormat(config) }) : null
  const formatPercent = (fraction: number | null) =>
    fraction === null || Number.isNaN(fraction) ? '-' : `${(100 * fraction).toFixed(2)} %`
  const formatMegabytes = (bytes: number) => `${(bytes / 1e6).toFixed(2)} MB`
  const testSetTexts = describeTestSets(summary.tested, config)
  const showsPersonalized = personalizedAccuracy && isPersonalized(config)
  const workerRows = summary.workers.map((worker) => [
    String(worker.rank),
    worker.backend,
    String(worker.steps),
    formatPercent(worker.r2 ?? worker.accuracy),
    ...(showsPersonalized ? [formatPercent(worker.personalizedAccuracy ?? null)] : []),
    ...(languageModel ? [formatBitsPerCharacter(worker.loss)] : []),
    formatMegabytes(worker.sentBytes.payload + worker.sentBytes.framing),
    worker.imagesPerSecond === null
      ? '-'
      : (worker.imagesPerSecond * (languageModel?.positions ?? 1)).toFixed(languageModel ? 0 : 1),
  ])
  const progressUnit = getProgressUnit({ clients: Number(config.clients) })
  // With client sampling, all workers have the same model, so the parts that compare them are left
  // out.
  const unlessClientSampling = (text: string) => (progressUnit === 'round' ? '' : text)
  // A protection may keep the results of local models in their tabs.
  const hasLocalResults = !Number.isNaN(summary.accuracy?.mean)
  const aboutLocalModels = (text: string) => (hasLocalResults ? unlessClientSampling(text) : '')
  const rows = [
    [
      'worker',
      'backend',
      `${progressUnit}s`,
      ...(languageModel ? ['accuracy', 'bits'] : [score.name]),
      ...(showsPersonalized ? ['personalized'] : []),
      'upload',
      `${languageModel ? 'tokens' : getDataNouns(config.dataset).examples}/s`,
    ],
    ...workerRows,
  ]
  return [
    ...alignColumns(rows),
    '',
    ...explainCpuChoice(summary),
    `${languageModel ? 'characters predicted' : score.name}: averaged model ${formatPercent(accuracyOrR2?.averaged ?? null)}${aboutLocalModels(`, workers' mean ${formatPercent(accuracyOrR2?.mean ?? null)}, worst ${formatPercent(accuracyOrR2?.worst ?? null)}`)}`,
    ...(testSetTexts.averaged
      ? [
          `tested: the averaged model on ${testSetTexts.averaged}${aboutLocalModels(`; local models on ${testSetTexts.own}`)}`,
        ]
      : []),
    ...(languageModel
      ? [
          `bits per character: averaged model ${formatBitsPerCharacter(loss?.averaged)}${aboutLocalModels(`, workers' mean ${formatBitsPerCharacter(loss?.mean)}, worst ${formatBitsPerCharacter(loss?.worst)}`)}`,
        ]
      : []),
    ...(personalizedAccuracy && config.workers > 1
      ? [
          `personalized, each on its own distribution: workers' mean ${formatPercent(personalizedAccuracy.mean)}, worst ${formatPercent(personalizedAccuracy.worst)}`,
        ]
      : []),
    ...formatTaskMetrics(summary),
    `${unlessClientSampling(`consensus distance ${summary.consensusDistance?.toPrecision(3) ?? '-'}; `)}all workers sent ${formatMegabytes(sentBytes.payload)} payload${formatPayloadShares(sentBytes)}, ${formatMegabytes(sentBytes.framing)} framing, ${formatMegabytes(sentBytes.control)} control`,
    ...formatCostLines(summary),
    ...formatSkewLines(summary),
    ...formatAngleLines(summary),
    ...formatClientLines(summary),
    ...formatLongestWait(summary),
    ...(summary.relativeCommunicationCost === null
      ? []
      : [`relative communication cost ${formatPercent(summary.relativeCommunicationCost)}`]),
    ...(summary.relativeUnicastCost
      ? [
          `  counting a broadcast once for each worker: ${formatPercent(summary.relativeUnicastCost)}`,
        ]
      : []),
    ...(summary.epsilon === null
      ? []
      : [
          `of one ${getPrivacyUnit(config)}: epsilon ${summary.epsilon.toFixed(1)} with delta ${DELTA}${describePrivacyCaveats(config, summary.privacy?.isPublic)} (docs/guides/privacy.md)`,
        ]),
    ...(summary.warnings ?? []).map((warning) => `warning: ${warning}`),
    `${summary.status} after ${summary.steps} ${progressUnit}${summary.steps === 1 ? '' : 's'} in ${summary.wallSeconds.toFixed(1)} s`,
    ...(summary.parametersSha256
      ? [`sha256 of the averaged parameters: ${summary.parametersSha256}`]
      : []),
  ].join('\n')
}

/** Returns the lines of a table, with cells aligned to the right. */
export function alignColumns(rows: readonly string[][]): string[] {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
  return rows.map((row) => row.map((cell, column) => cell.padStart(widths[column])).join('  '))
}

const formatBitsPerCharacter = (loss: number | null | undefined) =>
  typeof loss === 'number' && !Number.isNaN(loss) ? bitsPerCharacter(loss).toFixed(3) : '-'

/** With more classes than this, only those with the lowest recall are listed. */
const MAX_LISTED_RECALLS = 12

function formatTaskMetrics({ config, regression, classification }: RunSummary): string[] {
  const formatError = ({ averaged, mean }: Scores) =>
    (averaged ?? mean).toLocaleString('en-US', { maximumSignificantDigits: 4 })
  if (regression)
    return [`RMSE ${formatError(regression.rmse)}, MAE ${formatError(regression.mae)}`]
  if (!classification) return []
  const { classNames } = resolveInputFormat(config)
  const classRecalls = classification.recall.flatMap((recall, label) =>
    recall === null ? [] : [{ name: classNames[label], recall }],
  )
  const shownRecalls =
    classRecalls.length > MAX_LISTED_RECALLS
      ? classRecalls.sort((a, b) => a.recall - b.recall).slice(0, MAX_LISTED_RECALLS)
      : classRecalls
  const recallText = shownRecalls
    .map(({ name, recall }) => `${truncateText(name)} ${Math.round(100 * recall)} %`)
    .join(', ')
  return [
    `balanced accuracy ${(100 * classification.balancedAccuracy).toFixed(2)} %; ${shownRecalls === classRecalls ? '' : 'lowest '}recall: ${recallText}`,
    ...listClassNotes(classification, config),
  ]
}

function formatClientLines({ config, steps, clientAccuracy, clientBytes }: RunSummary): string[] {
  const formatPercent = (fraction: number) => `${(100 * fraction).toFixed(1)} %`
  const participationCount = steps * Number(config.clientsPerRound)
  return [
    ...(clientAccuracy
      ? [
          `clients' accuracy on their own images: a tenth up to ${formatPercent(clientAccuracy.low)}, half up to ${formatPercent(clientAccuracy.median)}, nine tenths up to ${formatPercent(clientAccuracy.high)}`,
        ]
      : []),
    ...(clientBytes
      ? [
          `a client would send ${(clientBytes / participationCount / 1e6).toFixed(2)} MB in a round, and get ${config.compressUpdates ? 'the whole model' : 'as much'}`,
        ]
      : []),
  ]
}

/**
 * Names the worker that the others waited for longest. Simulated workers take turns in one process,
 * so none of them waits.
 */
function formatLongestWait({ simulated, workers }: RunSummary): string[] {
  if (simulated) return []
  const waits = workers.map(({ rank }) => ({
    rank,
    ms: workers
      .flatMap(({ waitedFor }) => waitedFor ?? [])
      .reduce((sum, wait) => sum + (wait.rank === rank ? wait.ms : 0), 0),
  }))
  const { rank, ms } = waits.reduce((a, b) => (b.ms > a.ms ? b : a))
  return ms > 0
    ? [`the others waited longest for worker ${rank}: ${(ms / 1000).toFixed(1)} s in all`]
    : []
}

/** Returns the share of each kind of vector in the payload: ` (model 60 %, momentum 40 %)`. */
function formatPayloadShares({ payload, byKind }: RunSummary['sentBytes']): string {
  const sentKinds = payloadKinds.filter((kind) => byKind[kind] > 0)
  return sentKinds.length > 0
    ? ` (${sentKinds.map((kind) => `${kind} ${Math.round((100 * byKind[kind]) / payload)} %`).join(', ')})`
    : ''
}

function formatCostLines({ config, uploadPerWorker = 0, target }: RunSummary): string[] {
  const formatMegabytes = (bytes: number) => `${(bytes / 1e6).toFixed(2)} MB`
  const budgetText = config.megabytes > 0 ? `, of a budget of ${config.megabytes} MB` : ''
  const lines = [`upload per worker: ${formatMegabytes(uploadPerWorker)}${budgetText}`]
  if (!target) return lines
  const { accuracy, reached } = target
  const outcome = reached
    ? `reached after ${reached.step} ${getProgressUnit(config)}s, ${formatMegabytes(reached.uploadPerWorker)} of upload per worker and ${reached.seconds.toFixed(1)} s`
    : 'not reached'
  return [...lines, `target of ${Number((100 * accuracy).toFixed(2))} %: ${outcome}`]
}

function formatAngleLines({ disagreement }: Pick<RunSummary, 'disagreement'>): string[] {
  if (!disagreement) return []
  const [gradientDegrees, directionDegrees] = [
    disagreement.gradientAngle,
    disagreement.directionAngle,
  ].map((angle) => angle?.toFixed(0) ?? '-')
  return [
    `angle between workers: ${gradientDegrees} degrees for their gradients, ${directionDegrees} for their directions`,
  ]
}

function formatSkewLines({ workers }: RunSummary): string[] {
  const effectiveClassCounts = workers.flatMap(({ effectiveClasses }) => effectiveClasses ?? [])
  if (effectiveClassCounts.length < 2) return []
  const mean = (sum(effectiveClassCounts) / effectiveClassCounts.length).toFixed(1)
  const min = Math.min(...effectiveClassCounts).toFixed(1)
  const max = Math.max(...effectiveClassCounts).toFixed(1)
  return [`effective classes of a shard: ${mean} on average, from ${min} to ${max}`]
}
