/*
 * Exports a run's metrics as tables and CSV: either all its events, or each worker's evaluations. A
 * rank is a worker's index in the run.
 */

import {
  groupEvaluationsByStep,
  listDisagreements,
  type MetricHeader,
  type WorkerEvaluation,
} from '../../cluster/index.ts'
import {
  type MetricEvent,
  metricEvent,
  type PayloadByKind,
  type PayloadKind,
  payloadKinds,
  type RunConfig,
  usesClientSampling,
} from '../../engine/index.ts'

const toBytesColumn = (kind: PayloadKind) => `${kind}Bytes` as const

/**
 * These columns keep their places, because programs may find them by position. Add new ones to
 * `trailingColumns`. `view` is the stored name of the roster, the numbered list of the workers.
 */
const leadingColumns = [
  'type',
  'rank',
  'step',
  'epoch',
  'seconds',
  'loss',
  'learningRate',
  'accuracy',
  'averagedAccuracy',
  'averagedLoss',
  'classAccuracy',
  'averagedClassAccuracy',
  'consensusDistance',
  'drift',
  'trackerError',
  'payloadBytes',
  ...payloadKinds.map(toBytesColumn),
  'framingBytes',
  'controlBytes',
  'computeMs',
  'exchangeMs',
  'encodeMs',
  'sendMs',
  'waitMs',
  'waitedFor',
  'waitedForMs',
  'imagesPerSecond',
  'parametersSha256',
  'view',
  'members',
  'message',
  'sender',
  'reason',
  'count',
  // The release of 2026-12-22 has `parameters` and `clientsLow` the other way round.
  'parameters',
  'clientsMedian',
  'clientsHigh',
  'clientsLow',
  'distanceToMean',
  'distanceFromStart',
]
/**
 * Fields with several values, which `flattenEvent` spreads over columns of their own or leaves out.
 */
const structuredFields = [
  'payloadByKind',
  'steps',
  'sentBytes',
  'serverScalars',
  'model',
  'gradient',
  'direction',
  'mainClasses',
  'datasetCopy',
  'own',
]
const eventFields = metricEvent.options.flatMap((event) => Object.keys(event.shape))
const trailingColumns = [
  'decodeMs',
  'mixMs',
  'personalizedAccuracy',
  'copiesError',
  'stateError',
  'examples',
  'averagedExamples',
  'gradientAngle',
  'directionAngle',
  'sketchedDistance',
  'effectiveClasses',
  'averagedAccuracyOnSample',
  'meanTrainingLoss',
  'averagedTestedBy',
]
const eventColumns = [...new Set([...leadingColumns, ...eventFields])]
  .filter((name) => ![...structuredFields, ...trailingColumns].includes(name))
  .concat(trailingColumns)

/**
 * Returns the CSV for programs: a comment line with the run's header, then the table. That format
 * is promised since the first release. Spreadsheets take the first line for the column names, so
 * they get `formatSpreadsheetCsv` instead.
 */
export const formatEventsCsv = (header: MetricHeader, events: MetricEvent[]): string =>
  `# ${JSON.stringify(header)}\r\n${formatCsv(buildEventTable(events))}`

/**
 * Returns the column names, then a row for each event. A sketch event holds random projections of a
 * worker's vectors; its row shows the angles and distances that follow from them.
 */
export function buildEventTable(events: MetricEvent[]): Table {
  const disagreementByStep = new Map(
    listDisagreements(events).map((disagreement) => [disagreement.step, disagreement]),
  )
  const rows = events.map(
    (event): Record<string, unknown> =>
      event.type === 'sketch'
        ? { ...event, ...disagreementByStep.get(event.step) }
        : flattenEvent(event),
  )
  const columns = [
    ...eventColumns,
    ...listOwnNames(events.filter((event) => event.type === 'evaluation')),
  ]
  return [columns, ...rows.map((row) => columns.map((column) => row[column]))]
}

/** The names of a program's own metrics. */
const listOwnNames = (evaluations: readonly WorkerEvaluation[]) => [
  ...new Set(evaluations.flatMap(({ own = {} }) => Object.keys(own))),
]

function flattenEvent(event: MetricEvent): Record<string, unknown> {
  switch (event.type) {
    case 'step':
      return { ...event, ...flattenPayloadKinds(event.payloadByKind) }
    case 'finished': {
      const { payload, framing, control, byKind } = event.sentBytes
      const [longestWait] = event.waitedFor
      return {
        ...event,
        ...flattenPayloadKinds(byKind),
        step: event.steps,
        payloadBytes: payload,
        framingBytes: framing,
        controlBytes: control,
        waitedFor: longestWait?.rank,
        waitedForMs: longestWait?.ms,
      }
    }
    case 'evaluation':
      return { ...event.own, ...event }
    case 'sketch':
    case 'view':
    case 'refused':
      return event
    default:
      return event satisfies never
  }
}

const flattenPayloadKinds = (bytes: PayloadByKind) =>
  Object.fromEntries(payloadKinds.map((kind) => [toBytesColumn(kind), bytes[kind]]))

/** The results of an evaluation that differ by worker, and those that all workers share. */
const perWorkerResults = ['accuracy', 'loss', 'distanceToMean', 'distanceFromStart'] as const
const sharedResults = ['averagedAccuracy', 'averagedLoss', 'consensusDistance'] as const
/**
 * With client sampling, all workers have the same model, so the table shows the spread over the
 * clients.
 */
const clientResults = [
  'accuracy',
  'loss',
  'distanceFromStart',
  'clientsLow',
  'clientsMedian',
  'clientsHigh',
] as const

/**
 * Returns a row for each evaluation, with a column for each result and worker: `accuracy 0`,
 * `accuracy 1` and so on.
 * @param results of all workers, in any order
 */
export function buildWorkerTable(
  config: Pick<RunConfig, 'workers' | 'clients'>,
  results: Iterable<WorkerEvaluation>,
): Table {
  const sharedColumns = usesClientSampling(config) ? clientResults : sharedResults
  const evaluations = groupEvaluationsByStep(results)
  // Workers may have joined during the run.
  const workerCount = evaluations.reduce(
    (maxCount, { length }) => Math.max(maxCount, length),
    config.workers,
  )
  const ownNames = listOwnNames(evaluations.flat())
  const ranks = Array.from({ length: workerCount }, (_, rank) => rank)
  const workerColumns = usesClientSampling(config)
    ? []
    : perWorkerResults.flatMap((name) => ranks.map((rank) => ({ name, rank })))
  return [
    [
      'step',
      'epoch',
      ...sharedColumns,
      ...workerColumns.map(({ name, rank }) => `${name} ${rank}`),
      ...ownNames,
    ],
    ...evaluations.map((resultsByRank) => {
      const [firstResult] = resultsByRank.filter(Boolean)
      return [
        firstResult.step,
        firstResult.epoch,
        ...sharedColumns.map((name) => firstResult[name]),
        ...workerColumns.map(({ name, rank }) => resultsByRank[rank]?.[name]),
        ...ownNames.map((name) => firstResult.own?.[name]),
      ]
    }),
  ]
}

/** Rows of cells, of which the first names the columns. */
export type Table = unknown[][]

interface CsvDialect {
  decimal?: string
  separator?: string
  lineEnd?: string
}

/**
 * The regional formats of spreadsheets, each written as two cells with 0.5 and 1.5. The second
 * character is therefore the decimal sign, and the fourth the separator.
 */
export const spreadsheetFormats = ['0.5,1.5', '0,5;1,5', '0.5;1.5'] as const
export type SpreadsheetFormat = (typeof spreadsheetFormats)[number]

/**
 * Returns the format that spreadsheets most likely expect. In Switzerland, it is a decimal point
 * with semicolons.
 * @param language default: the browser's
 */
export function guessSpreadsheetFormat(
  language = new Intl.NumberFormat().resolvedOptions().locale,
): SpreadsheetFormat {
  if (/-(CH|LI)\b/.test(language)) return '0.5;1.5'
  return findDecimalSign(language) === ',' ? '0,5;1,5' : '0.5,1.5'
}

/**
 * Returns CSV for spreadsheets. Excel reads it as UTF-8 only if it begins with a byte-order mark.
 */
export function formatSpreadsheetCsv(table: Table, format: SpreadsheetFormat): string {
  const [, decimal, , separator] = format
  return `\ufeff${formatCsv(table, { decimal, separator })}`
}

/** Returns tab-separated text, which becomes cells when it is pasted into a spreadsheet. */
export const formatTableForPasting = (table: Table, [, decimal]: SpreadsheetFormat): string =>
  formatCsv(table, { decimal, separator: '\t' })

/**
 * Returns the decimal sign that a language uses with Western digits. Arabic and Persian
 * spreadsheets read those digits too.
 */
const findDecimalSign = (language: string) =>
  new Intl.NumberFormat(language, { numberingSystem: 'latn' })
    .formatToParts(0.5)
    .find(({ type }) => type === 'decimal')?.value

export function formatCsv(
  table: Table,
  { decimal = '.', separator = ',', lineEnd = '\r\n' }: CsvDialect = {},
): string {
  const formatNumber = (value: number) =>
    decimal === ',' ? String(value).replace('.', ',') : String(value)
  return table
    .map(
      (row) =>
        `${row.map((value) => formatCell(value, separator, formatNumber)).join(separator)}${lineEnd}`,
    )
    .join('')
}

/**
 * Quotes a value as in RFC 4180. Spreadsheets would run text that begins with = + - @ as a formula,
 * and messages contain names chosen by others.
 */
function formatCell(
  value: unknown,
  separator: string,
  formatNumber: (value: number) => string,
): string {
  if (value === undefined || value === null || Number.isNaN(value)) return ''
  if (typeof value === 'number') return formatNumber(value)
  if (Array.isArray(value))
    return value.map((element) => formatCell(element, separator, formatNumber)).join(' ')
  const text = String(value)
  const safeText = /^[=+\-@\t\r]/.test(text) ? `'${text}` : text
  return safeText.includes(separator) || /["\r\n]/.test(safeText)
    ? `"${safeText.replaceAll('"', '""')}"`
    : safeText
}
