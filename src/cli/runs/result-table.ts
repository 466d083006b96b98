/* What the terminal shows of a run that has ended. */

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
  getProgressUnit,
  isPersonalized,
  nounsOf,
  payloadKinds,
  privacyUnitOf,
  resolveInputFormat,
  scores,
  shortened,
  sum,
  taskOf,
} from '../../engine/index.ts'

/** The table at the end of a run. */
export function resultTable(summary: RunSummary): string {
  const { config, loss, sentBytes, personalizedAccuracy } = summary
  const accuracy = summary.regression?.r2 ?? summary.accuracy
  const score = scores[taskOf(config)]
  const text =
    score.field === 'loss' ? buildTrainedModel({ ...config, ...resolveInputFormat(config) }) : null
  const percent = (fraction: number | null) =>
    fraction === null ? '-' : `${(100 * fraction).toFixed(2)} %`
  const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(2)} MB`
  const tested = describeTestSets(summary.tested, config)
  const hasOwn = personalizedAccuracy && isPersonalized(config)
  const workers = summary.workers.map((worker) => [
    String(worker.rank),
    worker.backend,
    String(worker.steps),
    percent(worker.r2 ?? worker.accuracy),
    ...(hasOwn ? [percent(worker.personalizedAccuracy ?? null)] : []),
    ...(text ? [bits(worker.loss)] : []),
    megabytes(worker.sentBytes.payload + worker.sentBytes.framing),
    worker.imagesPerSecond === null
      ? '-'
      : (worker.imagesPerSecond * (text?.positions ?? 1)).toFixed(text ? 0 : 1),
  ])
  const counted = getProgressUnit({ clients: Number(config.clients) })
  // Workers that play clients all have the same model.
  const ofWorkers = (words: string) => (counted === 'round' ? '' : words)
  const rows = [
    [
      'worker',
      'backend',
      `${counted}s`,
      ...(text ? ['accuracy', 'bits'] : [score.name]),
      ...(hasOwn ? ['personalized'] : []),
      'sent',
      `${text ? 'tokens' : nounsOf(config.dataset).examples}/s`,
    ],
    ...workers,
  ]
  return [
    ...aligned(rows),
    '',
    `${text ? 'characters predicted' : score.name}: averaged model ${percent(accuracy?.averaged ?? null)}${ofWorkers(`, workers' mean ${percent(accuracy?.mean ?? null)}, worst ${percent(accuracy?.worst ?? null)}`)}`,
    ...(tested.averaged
      ? [
          `tested: the averaged model on ${tested.averaged}${ofWorkers(`; local models on ${tested.own}`)}`,
        ]
      : []),
    ...(text
      ? [
          `bits per character: averaged model ${bits(loss?.averaged)}${ofWorkers(`, workers' mean ${bits(loss?.mean)}, worst ${bits(loss?.worst)}`)}`,
        ]
      : []),
    ...(personalizedAccuracy && config.workers > 1
      ? [
          `personalized, each on its own distribution: workers' mean ${percent(personalizedAccuracy.mean)}, worst ${percent(personalizedAccuracy.worst)}`,
        ]
      : []),
    ...metricLines(summary),
    `${ofWorkers(`consensus distance ${summary.consensusDistance?.toPrecision(3) ?? '-'}; `)}sent ${megabytes(sentBytes.payload)} payload${kindText(sentBytes)}, ${megabytes(sentBytes.framing)} framing, ${megabytes(sentBytes.control)} control`,
    ...skewLines(summary),
    ...angleLines(summary),
    ...clientLines(summary),
    ...longestWait(summary),
    ...(summary.relativeCommunicationCost === null
      ? []
      : [`relative communication cost ${percent(summary.relativeCommunicationCost)}`]),
    ...(summary.relativeUnicastCost
      ? [`  counting a broadcast once for each worker: ${percent(summary.relativeUnicastCost)}`]
      : []),
    ...(summary.epsilon === null
      ? []
      : [
          `of one ${privacyUnitOf(config)}: epsilon ${summary.epsilon.toFixed(1)} with delta ${DELTA}${describePrivacyCaveats(config, summary.privacy?.isPublic)} (docs/guides/privacy.md)`,
        ]),
    ...(summary.warnings ?? []).map((warning) => `warning: ${warning}`),
    `${summary.status} after ${summary.steps} ${counted}${summary.steps === 1 ? '' : 's'} in ${summary.wallSeconds.toFixed(1)} s`,
    ...(summary.parametersSha256
      ? [`sha256 of the averaged parameters: ${summary.parametersSha256}`]
      : []),
  ].join('\n')
}

/** The lines of a table, with cells aligned to the right. */
export function aligned(rows: readonly string[][]): string[] {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
  return rows.map((row) => row.map((cell, column) => cell.padStart(widths[column])).join('  '))
}

const bits = (loss: number | null | undefined) =>
  typeof loss === 'number' ? bitsPerCharacter(loss).toFixed(3) : '-'

/** Of more classes, only the worst are named. */
const MAX_RECALLS = 12

function metricLines({ config, regression, classification }: RunSummary): string[] {
  const amount = ({ averaged, mean }: Scores) =>
    (averaged ?? mean).toLocaleString('en-US', { maximumSignificantDigits: 4 })
  if (regression) return [`RMSE ${amount(regression.rmse)}, MAE ${amount(regression.mae)}`]
  if (!classification) return []
  const { classNames } = resolveInputFormat(config)
  const all = classification.recall.flatMap((recall, label) =>
    recall === null ? [] : [{ name: classNames[label], recall }],
  )
  const some =
    all.length > MAX_RECALLS ? all.sort((a, b) => a.recall - b.recall).slice(0, MAX_RECALLS) : all
  const recalls = some
    .map(({ name, recall }) => `${shortened(name)} ${Math.round(100 * recall)} %`)
    .join(', ')
  return [
    `balanced accuracy ${(100 * classification.balancedAccuracy).toFixed(2)} %; ${some === all ? '' : 'lowest '}recall: ${recalls}`,
    ...listClassNotes(classification, config),
  ]
}

function clientLines({ config, steps, clientAccuracy, clientBytes }: RunSummary): string[] {
  const percent = (fraction: number) => `${(100 * fraction).toFixed(1)} %`
  const turns = steps * Number(config.clientsPerRound)
  return [
    ...(clientAccuracy
      ? [
          `clients' accuracy on their own images: a tenth up to ${percent(clientAccuracy.low)}, half up to ${percent(clientAccuracy.median)}, nine tenths up to ${percent(clientAccuracy.high)}`,
        ]
      : []),
    ...(clientBytes
      ? [
          `a client would send ${(clientBytes / turns / 1e6).toFixed(2)} MB in a round, and get ${config.compressUpdates ? 'the whole model' : 'as much'}`,
        ]
      : []),
  ]
}

/**
 * Names the worker that the others waited for longest. Simulated workers take turns in one process,
 * so none of them waits.
 */
function longestWait({ simulated, workers }: RunSummary): string[] {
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

/** The share of each kind of vector in the payload: ` (model 60 %, momentum 40 %)` */
function kindText({ payload, byKind }: RunSummary['sentBytes']): string {
  const sent = payloadKinds.filter((kind) => byKind[kind] > 0)
  return sent.length > 0
    ? ` (${sent.map((kind) => `${kind} ${Math.round((100 * byKind[kind]) / payload)} %`).join(', ')})`
    : ''
}

function angleLines({ disagreement }: Pick<RunSummary, 'disagreement'>): string[] {
  if (!disagreement) return []
  const [before, after] = [disagreement.gradientAngle, disagreement.directionAngle].map(
    (angle) => angle?.toFixed(0) ?? '-',
  )
  return [
    `angle between workers: ${before} degrees for their gradients, ${after} for their directions`,
  ]
}

function skewLines({ workers }: RunSummary): string[] {
  const classes = workers.flatMap(({ effectiveClasses }) => effectiveClasses ?? [])
  if (classes.length < 2) return []
  const [mean, fewest, most] = [
    sum(classes) / classes.length,
    Math.min(...classes),
    Math.max(...classes),
  ].map((one) => one.toFixed(1))
  return [`effective classes of a shard: ${mean} on average, from ${fewest} to ${most}`]
}
