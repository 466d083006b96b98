/* Tables that people open elsewhere: all events of a run, or what every worker has reached. */

import {
  disagreementsIn,
  evaluationsByStep,
  type MetricHeader,
  type WorkerEvaluation,
} from '../../cluster/index.ts'
import {
  hasClients,
  type MetricEvent,
  metricEvent,
  type PayloadByKind,
  type PayloadKind,
  payloadKinds,
  type RunConfig,
} from '../../engine/index.ts'

const kindColumn = (kind: PayloadKind) => `${kind}Bytes` as const

/**
 * These columns keep their places, because programs may find them by position. Add new ones to
 * `last`.
 */
const first = [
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
  ...payloadKinds.map(kindColumn),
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
/** Fields with several values, which `flatten` spreads over columns of their own or leaves out. */
const structured = [
  'payloadByKind',
  'steps',
  'sentBytes',
  'serverScalars',
  'model',
  'gradient',
  'direction',
  'mainClasses',
  'datasetCopy',
]
const fields = metricEvent.options.flatMap((event) => Object.keys(event.shape))
const last = [
  ...[
    'decodeMs',
    'mixMs',
    'personalizedAccuracy',
    'copiesError',
    'stateError',
    'examples',
    'averagedExamples',
  ],
  ...['gradientAngle', 'directionAngle', 'sketchedDistance', 'effectiveClasses'],
  'averagedAccuracyOnSample',
]
const columns = [...new Set([...first, ...fields])]
  .filter((name) => ![...structured, ...last].includes(name))
  .concat(last)

/**
 * CSV for programs: the first line is a comment with the header, then comes the table. Programs may
 * count on this since the first release, so spreadsheets, which take the first line for the names
 * of the columns, get a file of their own.
 */
export const toCsv = (header: MetricHeader, events: MetricEvent[]): string =>
  `# ${JSON.stringify(header)}\r\n${csvOf(eventTable(events))}`

/** The names of the columns, then a row per event. */
export function eventTable(events: MetricEvent[]): Table {
  const sketched = new Map(disagreementsIn(events).map((figures) => [figures.step, figures]))
  const rows = events.map(
    (event): Record<string, unknown> =>
      event.type === 'sketch' ? { ...event, ...sketched.get(event.step) } : flatten(event),
  )
  return [columns, ...rows.map((row) => columns.map((column) => row[column]))]
}

function flatten(event: MetricEvent): Record<string, unknown> {
  switch (event.type) {
    case 'step':
      return { ...event, ...flattenKinds(event.payloadByKind) }
    case 'finished': {
      const { payload, framing, control, byKind } = event.sentBytes
      const [longest] = event.waitedFor
      return {
        ...event,
        ...flattenKinds(byKind),
        step: event.steps,
        payloadBytes: payload,
        framingBytes: framing,
        controlBytes: control,
        waitedFor: longest?.rank,
        waitedForMs: longest?.ms,
      }
    }
    case 'evaluation':
    case 'sketch':
    case 'view':
    case 'refused':
      return event
    default:
      return event satisfies never
  }
}

const flattenKinds = (bytes: PayloadByKind) =>
  Object.fromEntries(payloadKinds.map((kind) => [kindColumn(kind), bytes[kind]]))

/** What each worker has reached at an evaluation, and what all have in common. */
const ofWorkers = ['accuracy', 'loss', 'distanceToMean', 'distanceFromStart'] as const
const ofAll = ['averagedAccuracy', 'averagedLoss', 'consensusDistance'] as const
/** Workers that play clients have the same model, and clients differ. */
const ofClients = [
  'accuracy',
  'loss',
  'distanceFromStart',
  'clientsLow',
  'clientsMedian',
  'clientsHigh',
] as const

/**
 * A row for each evaluation, and for each result a column for each worker, such as `accuracy 0`,
 * `accuracy 1` and so on.
 * @param results of all workers, in any order
 */
export function workerTable(
  config: Pick<RunConfig, 'workers' | 'clients'>,
  results: Iterable<WorkerEvaluation>,
): Table {
  const common = hasClients(config) ? ofClients : ofAll
  const evaluations = evaluationsByStep(results)
  // Workers may have joined during the run.
  const workerCount = evaluations.reduce(
    (most, { length }) => Math.max(most, length),
    config.workers,
  )
  const ranks = Array.from({ length: workerCount }, (_, rank) => rank)
  const each = hasClients(config)
    ? []
    : ofWorkers.flatMap((name) => ranks.map((rank) => ({ name, rank })))
  return [
    ['step', 'epoch', ...common, ...each.map(({ name, rank }) => `${name} ${rank}`)],
    ...evaluations.map((workers) => {
      const [any] = workers.filter(Boolean)
      return [
        any.step,
        any.epoch,
        ...common.map((name) => any[name]),
        ...each.map(({ name, rank }) => workers[rank]?.[name]),
      ]
    }),
  ]
}

/** Rows of cells, of which the first names the columns. */
export type Table = unknown[][]

interface Signs {
  decimal?: string
  separator?: string
  lineEnd?: string
}

/** How spreadsheets of different regions write two cells with 0.5 and 1.5. */
export const sheetForms = ['0.5,1.5', '0,5;1,5', '0.5;1.5'] as const
export type SheetForm = (typeof sheetForms)[number]

/**
 * The form that spreadsheets most likely expect. In Switzerland, it is a point with semicolons.
 * @param language default: the browser's
 */
export function usualSheetForm(
  language = new Intl.NumberFormat().resolvedOptions().locale,
): SheetForm {
  if (/-(CH|LI)\b/.test(language)) return '0.5;1.5'
  return decimalSignIn(language) === ',' ? '0,5;1,5' : '0.5,1.5'
}

/** CSV for spreadsheets. Excel reads it as UTF-8 only if it begins with a byte-order mark. */
export function forSpreadsheets(table: Table, form: SheetForm): string {
  const [, decimal, , separator] = form
  return `\ufeff${csvOf(table, { decimal, separator })}`
}

/** Text that becomes cells when it is pasted into a spreadsheet. */
export const forPasting = (table: Table, [, decimal]: SheetForm): string =>
  csvOf(table, { decimal, separator: '\t' })

/**
 * Arabic and Persian spreadsheets read western digits too, and files from other countries have no
 * others.
 */
const decimalSignIn = (language: string) =>
  new Intl.NumberFormat(language, { numberingSystem: 'latn' })
    .formatToParts(0.5)
    .find(({ type }) => type === 'decimal')?.value

export function csvOf(
  table: Table,
  { decimal = '.', separator = ',', lineEnd = '\r\n' }: Signs = {},
): string {
  const number = (value: number) =>
    decimal === ',' ? String(value).replace('.', ',') : String(value)
  return table
    .map((row) => `${row.map((value) => cell(value, separator, number)).join(separator)}${lineEnd}`)
    .join('')
}

/**
 * Quotes a value as in RFC 4180. Spreadsheets would run text that begins with = + - @ as a formula,
 * and messages contain names chosen by others.
 */
function cell(value: unknown, separator: string, number: (value: number) => string): string {
  if (value === undefined || value === null || Number.isNaN(value)) return ''
  if (typeof value === 'number') return number(value)
  if (Array.isArray(value)) return value.map((one) => cell(one, separator, number)).join(' ')
  const text = String(value)
  const safe = /^[=+\-@\t\r]/.test(text) ? `'${text}` : text
  return safe.includes(separator) || /["\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe
}
