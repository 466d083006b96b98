import { expect, it } from 'vitest'
import { createMetricHeader, formatMetricLines } from '../../../cluster/index.ts'
import {
  evaluationEvent,
  finishedEvent,
  stepEvent,
} from '../../../cluster/results/events.fixture.ts'
import { type MetricEvent, parseRunConfig } from '../../../engine/index.ts'
import { createMetricsStore } from '../metrics/store.fixture.ts'
import { packMetrics, readMetrics, unpackResults } from './metrics-file.ts'
import { toImportedRun, toMetricHeader, toStoredRun } from './stored-run.ts'

const config = parseRunConfig({ workers: 2, seed: 7 })
const events: MetricEvent[] = [
  ...Array.from({ length: 700 }, (_, i) => [
    stepEvent(0, i + 1),
    stepEvent(1, i + 1, { loss: Number.NaN }),
  ]).flat(),
  evaluationEvent(0, 700),
  evaluationEvent(1, 700),
  { type: 'view', rank: 0, step: 700, view: 2, members: 1, message: 'Tab “2” is gone\n' },
  finishedEvent(0, 700),
]
const run = toStoredRun(
  {
    id: 'r1',
    config,
    phase: 'finished',
    workers: ['Ann', 'Bo'].map((name) => ({ id: name, name, lost: false })),
    shards: [
      [3, 1],
      [0, 4],
    ],
    parameters: 10,
    message: '',
    simulation: null,
  },
  createMetricsStore(events),
  { tabs: [] },
  1_000,
)

it('reads back the header, the facts and all events in their order of arrival', async () => {
  const packed = await packMetrics(toMetricHeader(run), createMetricsStore(events))
  const { header, metrics } = await readMetrics(new Blob([packed]))
  expect(header).toEqual({ ...toMetricHeader(run), config: run.config })
  expect(metrics.events()).toEqual(events)
  // This only decides whether Continue is offered, and such a file has no checkpoint.
  const { wasStopped, ...facts } = run
  expect(toImportedRun(header, metrics, 1_000)).toMatchObject({
    ...facts,
    seats: [{ name: 'Ann' }, { name: 'Bo' }],
    figures: { steps: 700, accuracy: { mean: 0.45, averaged: 0.6 }, sentBytes: 700e6 },
  })
})

it('reads the file of a run that the command line wrote, without the facts', async () => {
  const header = createMetricHeader({ run: 'r2', simulated: true, config })
  const { metrics, ...read } = await readMetrics(new Blob([formatMetricLines(header, events)]))
  expect(read.header).toEqual({ ...header, config })
  expect(toImportedRun(header, metrics, 0)).toMatchObject({
    shards: null,
    parameters: 10,
    end: 'finished',
    seats: [{ name: 'Worker 0' }, {}],
  })
})

it('reads the file of a run of several tabs that a further worker has joined', async () => {
  const header = createMetricHeader({ run: 'r3', simulated: false, config })
  const ofThree = [0, 1, 2].flatMap((rank) => [stepEvent(rank, 9), finishedEvent(rank, 9)])
  const { metrics } = await readMetrics(new Blob([formatMetricLines(header, ofThree)]))
  expect(toImportedRun(header, metrics, 0)).toMatchObject({
    end: 'finished',
    seats: [{}, {}, { name: 'Worker 2' }],
  })
})

it('leaves out a last line that was cut off, and says so', async () => {
  const text = formatMetricLines(
    createMetricHeader({ run: 'r', simulated: true, config }),
    events.slice(0, 3),
  )
  for (const [end, complete, cutOff] of [
    [0, 3, false],
    // only the line break is missing
    [1, 3, false],
    [2, 2, true],
    [200, 2, true],
  ] as const) {
    const read = await readMetrics(new Blob([text.slice(0, text.length - end)]))
    expect(read.metrics.events()).toEqual(events.slice(0, complete))
    expect(read.isTruncated).toBe(cutOff)
  }
})

it.each([
  ['', 'an empty file'],
  ['{"step": 1}\n', 'line 1: got {"step": 1}; expected a recorded run'],
  [
    formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), []),
    'a header and no events',
  ],
  [
    `${formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), [stepEvent(0, 1)])}nonsense\n`,
    'line 3: got nonsense; expected a step',
  ],
  [
    formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), [stepEvent(2, 1)]),
    'line 2: rank: got 2; allowed: 0 to 1',
  ],
  [
    formatMetricLines(createMetricHeader({ run: 'r', simulated: false, config }), [
      stepEvent(128, 1),
    ]),
    'line 2: rank: got 128; allowed: 0 to 127',
  ],
  [
    formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), [
      stepEvent(0, 1),
      stepEvent(0, -2),
    ]),
    'line 3: step: got -2; Too small',
  ],
  [
    `${formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), [stepEvent(0, 1)])}{"type":"pause"}\n`,
    'line 3: got {"type":"pause"}; expected a step',
  ],
  [
    formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), [
      stepEvent(0, 1),
    ]).replace('metrics/1', 'metrics/9'),
    'line 1: schema: got "tabswarm/metrics/9"',
  ],
])('says what is wrong with a file, and where: %#', async (text, message) => {
  await expect(readMetrics(new Blob([text]))).rejects.toThrow(message)
})

it.each([
  ['with line ends of Windows', (text: string) => Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['in UTF-16, as Windows does', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['with a byte-order mark', (text: string) => Buffer.from(`\ufeff${text}`)],
])('reads what an editor has saved %s', { tags: 'long' }, async (_, saved) => {
  const { header, metrics, isTruncated } = await readMetrics(
    new Blob([saved(formatMetricLines(toMetricHeader(run), events))]),
  )
  expect(header.facts?.names).toEqual(['Ann', 'Bo'])
  expect(metrics.events()).toEqual(events)
  expect(isTruncated).toBe(false)
})

it('says where a file is damaged', async () => {
  const packed = await packMetrics(toMetricHeader(run), createMetricsStore(events))
  await expect(readMetrics(new Blob([packed.subarray(0, packed.length / 2)]))).rejects.toThrow(
    /^the file cannot be read beyond line \d{3} \(.+\)$/,
  )
  const text = formatMetricLines(
    toMetricHeader({ ...run, seats: [{ id: 'a', name: 'Zoë', lost: false }] }),
    events,
  )
  await expect(readMetrics(new Blob([Buffer.from(text, 'latin1')]))).rejects.toThrow(
    /^the file is not in UTF-8 \(line 1: “.*Zo\ufffd/,
  )
})

it('stops decompressing a file that expands beyond the limit', { tags: 'long' }, async () => {
  const line = `${JSON.stringify(stepEvent(0, 1))}${' '.repeat(100_000)}\n`
  const text = new Blob([
    formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), []),
    ...Array(1_000).fill(line),
  ])
  const packed = await new Response(text.stream().pipeThrough(new CompressionStream('gzip'))).blob()
  expect(packed.size).toBeLessThan(text.size / 300)
  await expect(readMetrics(packed, {}, 10_000_000)).rejects.toThrow(
    'got more than 10000000 bytes, the most that can be shown',
  )
})

it('reports its progress, and stops when it is aborted', async () => {
  const file = new Blob([
    formatMetricLines(createMetricHeader({ run: 'r', simulated: true, config }), events),
  ])
  const fractions: number[] = []
  await readMetrics(file, { onProgress: (fraction) => fractions.push(fraction) })
  expect(fractions.at(-1)).toBe(1)
  expect(fractions).toEqual(fractions.toSorted((a, b) => a - b))

  const canceling = new AbortController()
  const reading = readMetrics(file, { signal: canceling.signal })
  canceling.abort()
  await expect(reading).rejects.toThrow('aborted')
})

it('names the field of a configuration that this version does not have', async () => {
  const text = formatMetricLines(
    createMetricHeader({ run: 'r', simulated: true, config: { ...config, alpha: -1 } }),
    [stepEvent(0, 1)],
  )
  await expect(readMetrics(new Blob([text]))).rejects.toThrow(/^line 1: alpha: got -1/)
})

it('reads the same last events and evaluations for a table of results, without the other steps', async () => {
  const packed = await packMetrics(toMetricHeader(run), createMetricsStore(events))
  const [whole, brief] = [
    (await readMetrics(new Blob([packed]))).metrics,
    await unpackResults(packed),
  ]
  expect(brief.lastEvents()).toEqual(whole.lastEvents())
  expect(brief.evaluationEvents()).toEqual(whole.evaluationEvents())
  expect(brief.events().map(({ type }) => type)).toEqual([
    'step',
    'step',
    'evaluation',
    'evaluation',
    'view',
    'finished',
  ])
})
