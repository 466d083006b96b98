import { describe, expect, it } from 'vitest'
import { createMetricHeader, formatMetricLines } from '../../cluster/index.ts'
import {
  evaluationEvent,
  finishedEvent,
  sketchEvent,
  stepEvent,
} from '../../cluster/results/events.fixture.ts'
import { type MetricEvent, parseRunConfig, toStoredConfig } from '../../engine/index.ts'
import { zeroPayload } from '../../p2p/index.ts'
import {
  buildEventTable,
  buildWorkerTable,
  formatCsv,
  formatEventsCsv,
  formatSpreadsheetCsv,
  formatTableForPasting,
  guessSpreadsheetFormat,
  type SpreadsheetFormat,
} from './csv.ts'

const config = parseRunConfig({})
const header = createMetricHeader({ run: 'r1', simulated: true, config })
const events: MetricEvent[] = [
  stepEvent(0, 1, {
    loss: 2.3,
    payloadBytes: 100,
    framingBytes: 3,
    payloadByKind: { ...zeroPayload(), model: 60, tracker: 40 },
  }),
  evaluationEvent(0, 1, { consensusDistance: 2, drift: 0.25, payloadBytes: 100, framingBytes: 3 }),
  { type: 'view', rank: 0, step: 1, view: 1, members: 2, message: '=Tab "3", gone\nfor good' },
  finishedEvent(0, 1, {
    parametersSha256: 'ab',
    sentBytes: {
      payload: 100,
      framing: 3,
      control: 7,
      byKind: { ...zeroPayload(), model: 60, tracker: 40 },
    },
    imagesPerSecond: 64,
    seconds: 1,
  }),
]

const sheet = (events: MetricEvent[], form: SpreadsheetFormat) =>
  formatSpreadsheetCsv(buildEventTable(events), form)

describe('all events', () => {
  it('writes JSON Lines: the configuration, then every event', () => {
    const lines = formatMetricLines(header, events)
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(lines[0]).toEqual({
      type: 'header',
      schema: 'tabswarm/metrics/1',
      run: 'r1',
      simulated: true,
      config: toStoredConfig(config),
    })
    expect(lines.slice(1)).toEqual(events)
  })

  it('writes CSV: the configuration as a comment, the names, then a row per event', () => {
    const [comment, names, ...rows] = formatEventsCsv(header, events).trimEnd().split('\r\n')
    expect(JSON.parse(comment.slice(2))).toEqual(header)
    const columns = names.split(',')
    expect(rows).toHaveLength(4)
    const step = Object.fromEntries(rows[0].split(',').map((value, i) => [columns[i], value]))
    expect(step).toMatchObject({
      type: 'step',
      rank: '0',
      step: '1',
      loss: '2.3',
      payloadBytes: '100',
      modelBytes: '60',
      trackerBytes: '40',
      accuracy: '',
      exchangeMs: '1',
      encodeMs: '0.5',
      sendMs: '0.2',
      waitMs: '0.3',
    })
    const evaluation = Object.fromEntries(rows[1].split(',').map((value, i) => [columns[i], value]))
    expect(evaluation).toMatchObject({
      classAccuracy: '1 0',
      drift: '0.25',
      trackerError: '',
      waitMs: '',
    })
    const finished = Object.fromEntries(rows[3].split(',').map((value, i) => [columns[i], value]))
    expect(finished).toMatchObject({
      step: '1',
      controlBytes: '7',
      modelBytes: '60',
      parametersSha256: 'ab',
    })
  })

  it('writes the same table for spreadsheets, whose first line names the columns, and no cell holds an object', () => {
    const waited = { ...finishedEvent(0, 1), waitedFor: [{ rank: 3, ms: 12 }] }
    const table = sheet([...events, waited], '0.5,1.5')
    expect(table).toMatch(/^\ufefftype,rank,step,/)
    expect(table.slice(1)).toBe(
      formatEventsCsv(header, [...events, waited]).replace(/^#.*\r\n/, ''),
    )
    expect(table).not.toContain('[object')
  })

  it('writes that table with semicolons and decimal commas where spreadsheets expect them', () => {
    const [names, ...rows] = sheet(events, '0,5;1,5').slice(1).trimEnd().split('\r\n')
    const columns = names.split(';')
    const [step, evaluation] = rows.map((row) =>
      Object.fromEntries(row.split(';').map((value, i) => [columns[i], value])),
    )
    expect(step).toMatchObject({ type: 'step', loss: '2,3', payloadBytes: '100', encodeMs: '0,5' })
    expect(evaluation).toMatchObject({ drift: '0,25', classAccuracy: '1 0' })
    expect(sheet(events, '0,5;1,5')).toContain(`"'=Tab ""3"", gone\nfor good"`)
  })

  it.each([
    ['en', '0.5,1.5'],
    ['de', '0,5;1,5'],
    ['ar-EG', '0.5,1.5'],
    ['de-CH', '0.5;1.5'],
  ])('guesses from the language %s that spreadsheets expect %s', (language, form) => {
    expect(guessSpreadsheetFormat(language)).toBe(form)
  })

  it('quotes text, and escapes text that spreadsheets would run as a formula', () => {
    expect(formatEventsCsv(header, events)).toContain(`"'=Tab ""3"", gone\nfor good"`)
  })
})

describe('the table of the workers’ evaluations', () => {
  it('has a row for each evaluation and a column for each worker, even if a worker leaves', () => {
    const results = [
      evaluationEvent(1, 10),
      evaluationEvent(0, 20, { averagedAccuracy: null }),
      evaluationEvent(0, 10),
    ]
    const table = buildWorkerTable(parseRunConfig({ workers: 2 }), results)
    const [names, ...rows] = table.map((row) => row.slice(0, 7))
    expect(names).toEqual([
      'step',
      'epoch',
      'averagedAccuracy',
      'averagedLoss',
      'consensusDistance',
      'accuracy 0',
      'accuracy 1',
    ])
    expect(rows).toEqual([
      [10, 1, 0.6, 0.9, 0.25, 0.5, 0.4],
      [20, 2, null, 0.9, 0.25, 0.5, undefined],
    ])
    expect(table[0].slice(-2)).toEqual(['distanceFromStart 0', 'distanceFromStart 1'])
    expect(formatCsv([names, ...rows])).toMatch(/\r\n20,2,,0.9,0.25,0.5,\r\n$/)
    expect(formatTableForPasting(rows, '0,5;1,5')).toMatch(/^10\t1\t0,6\t/)
  })

  it('has the spread over the clients where there are any, because their workers have one model', () => {
    const results = [0, 1].map((rank) =>
      evaluationEvent(rank, 10, { accuracy: 0.5, clientsLow: 0.1 }),
    )
    const [names, row] = buildWorkerTable(
      parseRunConfig({ workers: 2, clients: 20, algorithm: { id: 'fedavg' } }),
      results,
    )
    expect(names).toEqual([
      'step',
      'epoch',
      'accuracy',
      'loss',
      'distanceFromStart',
      'clientsLow',
      'clientsMedian',
      'clientsHigh',
    ])
    expect(row.slice(2, 6)).toEqual([0.5, 1, 1, 0.1])
  })
})

it('shows the angles and distances that follow from sketches instead of their raw values', () => {
  const table = buildEventTable([sketchEvent(0, 4), sketchEvent(1, 4)])
  const first = table[0].indexOf('gradientAngle')
  expect(table.slice(0, 2).map((row) => row.slice(first, first + 3))).toEqual([
    ['gradientAngle', 'directionAngle', 'sketchedDistance'],
    [90, 0, Math.SQRT1_2],
  ])
  expect(table[0]).not.toContain('gradient')
})
