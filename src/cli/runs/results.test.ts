import { execFile } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  RunningSummary,
  type RunSummary,
  readMetricHeader,
  readMetricLine,
  summarizeRun,
} from '../../cluster/index.ts'
import { evaluationEvent, finishedEvent, stepEvent } from '../../cluster/results/events.fixture.ts'
import { type BackendChoice, type MetricEvent, parseRunConfig } from '../../engine/index.ts'
import { zeroPayload } from '../../p2p/index.ts'
import { quoteShellWord } from '../system/paths.ts'
import { readInterruptedRun } from './interrupted-run.ts'
import { explainCpuChoice, formatRunResult } from './result-table.ts'
import {
  CheckpointSkipped,
  makeResultsFolder,
  ResultsError,
  type RunRecorder,
  recordRun,
} from './results.ts'

const config = parseRunConfig({ workers: 2 })
const backend: BackendChoice = {
  name: 'wasm',
  reason: 'as asked',
  adapter: null,
  hardware: false,
  selfTest: null,
}
const byKind = { ...zeroPayload(), model: 600, momentum: 400 }
const sentBytes = { payload: 1000, framing: 10, control: 1, byKind }
const evaluation = (rank: number, step: number, accuracy: number) =>
  evaluationEvent(rank, step, { accuracy, averagedAccuracy: 0.75, consensusDistance: 0.5 })
const events: MetricEvent[] = [
  stepEvent(0, 1, {
    payloadBytes: 500,
    framingBytes: 5,
    payloadByKind: { ...zeroPayload(), model: 300, momentum: 200 },
  }),
  evaluation(0, 1, 0.2),
  evaluation(1, 1, 0.3),
  evaluation(0, 2, 0.6),
  evaluation(1, 2, 0.5),
  { type: 'view', rank: 0, step: 2, view: 2, members: 1, message: 'worker 1 is gone' },
  ...[0, 1].map((rank) =>
    finishedEvent(rank, 2, {
      parameters: 100,
      serverScalars: { up: 20, down: 30 },
      sentBytes,
      imagesPerSecond: 50,
      seconds: 3,
    }),
  ),
]
const facts = { run: 'run-id', config, backends: [backend, backend], simulated: true }
const summary: RunSummary = summarizeRun(facts, 'finished', events)

describe('the summary', () => {
  it('takes the last common evaluation and adds up bytes and speed', () => {
    expect(summary).toMatchObject({
      schema: 'tabswarm/summary/1',
      status: 'finished',
      steps: 2,
      accuracy: { mean: 0.55, worst: 0.5, averaged: 0.75 },
      consensusDistance: 0.5,
      sentBytes: {
        payload: 2000,
        framing: 20,
        control: 2,
        byKind: { model: 1200, momentum: 800, tracker: 0, gradient: 0, residual: 0 },
      },
      wallSeconds: 3,
      imagesPerSecond: 100,
      parametersSha256: 'ab'.repeat(32),
    })
  })

  it('has a relative communication cost with a server, and for gossip by its payload', () => {
    const withServer = {
      ...facts,
      config: parseRunConfig({ workers: 2, algorithm: { id: 'gmc' }, aggregation: 'server' }),
    }
    // (2 workers x 20 up + 30 down) / ((2 + 1) x 100 parameters x 2 steps)
    expect(summarizeRun(withServer, 'finished', events).relativeCommunicationCost).toBe(70 / 600)
    // (2 x 20 up + 2 x 30 down) / (2 x 2 workers x 100 parameters x 2 steps)
    expect(summarizeRun(withServer, 'finished', events).relativeUnicastCost).toBe(100 / 800)
    // 2,000 bytes are 500 floats.
    expect(summary.relativeCommunicationCost).toBe(500 / 600)
    expect(summary).not.toHaveProperty('relativeUnicastCost')
  })

  it('counts a worker that has joined, even if its backend is unknown', () => {
    const joined = summarizeRun(facts, 'finished', [...events, finishedEvent(2, 2, { sentBytes })])
    expect(joined.workers).toMatchObject([{}, {}, { rank: 2, backend: 'unknown', sentBytes }])
    expect(joined.sentBytes.payload).toBe(3000)
  })

  it('has null for results that do not exist yet', () => {
    expect(summarizeRun({ ...facts, backends: [null] }, 'stopped', [])).toMatchObject({
      steps: 0,
      accuracy: null,
      consensusDistance: null,
      imagesPerSecond: null,
      parametersSha256: null,
    })
  })

  it('of a stopped run counts the bytes up to the last step, by kind', () => {
    const { sentBytes } = summarizeRun(
      { ...facts, backends: [backend] },
      'stopped',
      events.slice(0, 1),
    )
    expect(sentBytes).toEqual({
      payload: 500,
      framing: 5,
      control: 0,
      byKind: { ...zeroPayload(), model: 300, momentum: 200 },
    })
  })

  it('is formatted as a table', () => {
    expect(formatRunResult(summary)).toMatch(
      /averaged model 75.00 %, workers' mean 55.00 %, worst 50.00 %/,
    )
    expect(formatRunResult(summary)).toContain(
      'sent 0.00 MB payload (model 60 %, momentum 40 %), 0.00 MB framing, 0.00 MB control',
    )
  })

  it('says why auto has left out a GPU, if there is one', () => {
    const [worker] = summary.workers
    const onCpu = { ...worker, backend: 'int16', reason: 'the GPU is slow' }
    const explain = (backend: 'auto' | 'int16', hasGpu: boolean) => {
      const workers = [{ ...worker, backend: 'wgsl' }, onCpu, onCpu]
      return explainCpuChoice(
        { ...summary, config: { ...summary.config, backend }, workers },
        hasGpu,
      )
    }
    expect(explain('auto', true)).toEqual(['backend: the GPU is slow'])
    expect([...explain('auto', false), ...explain('int16', true)]).toEqual([])
  })

  it('names the tab that the others waited for longest', () => {
    const waits = [[{ rank: 1, ms: 2_500 }], [{ rank: 0, ms: 700 }]]
    const finished = waits.map((waitedFor, rank) => finishedEvent(rank, 2, { waitedFor }))
    const lines = (simulated: boolean) =>
      formatRunResult(summarizeRun({ ...facts, simulated }, 'finished', finished))
    expect(lines(false)).toContain('the others waited longest for worker 1: 2.5 s in all')
    expect(lines(true)).not.toContain('waited')
  })
})

describe('results on disk', () => {
  let root: string
  beforeAll(async () => {
    root = await mkdtemp(path.join(tmpdir(), 'tabswarm-results-'))
  })
  afterEach(() => void vi.useRealTimers())
  afterAll(() => rm(root, { recursive: true }))

  /**
   * Records a run. Resolves with its error, if any, its messages, and the content of its folder.
   */
  async function record(
    run: Parameters<typeof recordRun>[1],
    signal = new AbortController().signal,
  ) {
    const messages: string[] = []
    const progress = {
      handleEvent: () => {},
      finish: (message: string) => void messages.push(message),
    }
    const error = await recordRun({ root, progress, signal }, run).then(
      () => null,
      (error: unknown) => error,
    )
    const folder = messages[0]?.replace(/^.* in /, '')
    return { error, messages, folder, ...(await contentOf(folder)) }
  }

  async function contentOf(folder: string) {
    const read = (name: string) => readFile(path.join(folder, name), 'utf8')
    const [header, ...lines] = (await read('metrics.jsonl')).trimEnd().split('\n')
    return {
      config: JSON.parse(await read('config.json')),
      summary: JSON.parse(await read('summary.json')),
      header: readMetricHeader(header),
      events: lines.map((line, i) => readMetricLine(line, i + 2)),
    }
  }

  it('consist of config.json, metrics.jsonl with a header, summary.json and the attachments', async () => {
    const running = new RunningSummary(facts)
    const results = await record(async ({ onBegin, onEvent }) => {
      onBegin(running)
      for (const event of events) {
        running.add(event)
        onEvent(event)
      }
      return {
        summary: running.build('finished'),
        attachments: { 'dashboard.png': Uint8Array.of(1, 2) },
      }
    })
    expect(results).toMatchObject({ error: null, config, summary, events })
    expect(results.header).toEqual({
      type: 'header',
      backends: [
        expect.objectContaining({ name: 'wasm' }),
        expect.objectContaining({ name: 'wasm' }),
      ],
      notes: [],
      schema: 'tabswarm/metrics/1',
      run: 'run-id',
      simulated: true,
      config,
    })
    expect(path.basename(results.folder)).toMatch(/^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d-d-sum-ring-2$/)
    expect(await readdir(results.folder)).toEqual([
      'config.json',
      'dashboard.png',
      'metrics.jsonl',
      'summary.json',
      'workers.csv',
    ])
    const table = (await readFile(path.join(results.folder, 'workers.csv'), 'utf8')).split('\r\n')
    expect(table.map((row) => row.split(',').slice(5, 7))).toEqual([
      ['accuracy 0', 'accuracy 1'],
      ['0.2', '0.3'],
      ['0.6', '0.5'],
      [],
    ])
    expect([...(await readFile(path.join(results.folder, 'dashboard.png')))]).toEqual([1, 2])
  })

  it('have columns in workers.csv for a worker that has joined', async () => {
    const running = new RunningSummary(facts)
    const { folder } = await record(async ({ onBegin, onEvent }) => {
      onBegin(running)
      for (const event of [...events, evaluation(2, 2, 0.4)]) onEvent(event)
      return { summary: running.build('finished') }
    })
    const table = (await readFile(path.join(folder, 'workers.csv'), 'utf8')).split('\r\n')
    expect(table.map((row) => row.split(',')[7])).toEqual(['accuracy 2', '', '0.4', undefined])
  })

  it('are there while the run goes on, and say that it has not ended', async () => {
    const running = new RunningSummary(facts)
    await record(async ({ onBegin, onEvent }) => {
      const before = await readdir(root)
      onBegin(running)
      onEvent(events[0])
      const [folder] = (await readdir(root)).filter((name) => !before.includes(name))
      const content = await vi.waitFor(() => contentOf(path.join(root, folder)), 300_000)
      expect(content).toMatchObject({
        config,
        events: [events[0]],
        summary: { status: 'unfinished', config },
      })
      return { summary: running.build('finished') }
    })
  })

  it('of a run that fails stay, and the user is told where', async () => {
    const { error, messages, folder, ...results } = await record(async ({ onBegin, onEvent }) => {
      onBegin(new RunningSummary(facts))
      onEvent(events[0])
      throw new Error('no more')
    })
    expect(error).toEqual(new Error('no more'))
    expect(messages).toEqual([`failed; what there was until then is in ${folder}`])
    expect(results).toMatchObject({ summary: { status: 'failed' }, events: [events[0]] })
  })

  it('of two runs of the same second lie in folders of their own', async () => {
    const run = async ({ onBegin }: RunRecorder) => {
      const running = new RunningSummary(facts)
      onBegin(running)
      return { summary: running.build('finished') }
    }
    vi.useFakeTimers({ now: new Date('2026-01-02T03:04:05Z'), toFake: ['Date'] })
    const folders = [await record(run), await record(run), await record(run)].map(({ folder }) =>
      path.basename(folder),
    )
    const name = '2026-01-02T03-04-05-d-sum-ring-2'
    expect(folders).toEqual([name, `${name}-2`, `${name}-3`])
  })

  it('of a run that cannot be resumed give the reason', async () => {
    const folderOf = async (status: RunSummary['status']) => {
      const { folder } = await record(async ({ onBegin }) => {
        const running = new RunningSummary(facts)
        onBegin(running)
        for (const event of events) running.add(event)
        return { summary: running.build(status) }
      })
      return folder
    }
    const [finished, stopped] = [await folderOf('finished'), await folderOf('stopped')]
    await expect(readInterruptedRun(finished)).rejects.toThrow(
      / is finished: there is nothing left to do. To repeat it: /,
    )
    await writeFile(path.join(finished, 'model.safetensors'), '')
    await expect(readInterruptedRun(finished, { steps: `${config.steps + 3}` })).rejects.toThrow(
      `To train its model further: node scripts/lab.mjs simulate --config ${quoteShellWord(path.join(finished, 'config.json'))} --from ${quoteShellWord(path.join(finished, 'model.safetensors'))} --steps ${config.steps + 3 - summary.steps}`,
    )
    await expect(readInterruptedRun(stopped)).rejects.toThrow(
      / ended before it was first saved. To begin anew: .* --config .*config.json$/,
    )
    await expect(readInterruptedRun(root)).rejects.toThrow(
      /which is no folder of a run: it has no summary.json$/,
    )
    await expect(readInterruptedRun(path.join(root, 'none'))).rejects.toThrow(
      /which does not exist; expected the folder of a run$/,
    )
    await expect(readInterruptedRun(path.join(finished, 'config.json'))).rejects.toThrow(
      /config.json is no checkpoint/,
    )
    await writeFile(path.join(stopped, 'saved-run.npz'), 'PK')
    await expect(readInterruptedRun(stopped)).rejects.toThrow(
      /saved-run.npz is damaged, or was cut off/,
    )
    for (const name of ['summary.json', 'saved-run.npz']) await rm(path.join(stopped, name))
    await expect(readInterruptedRun(stopped)).rejects.toThrow(/To begin anew, give --config .*json/)
  })

  it('are whole if the run ends while it is being saved', async () => {
    const { folder, summary, error } = await record(async ({ onBegin, onSave }) => {
      const running = new RunningSummary(facts)
      onBegin(running)
      for (const event of events) running.add(event)
      const next = () => Promise.reject(new Error('a thread has ended'))
      await onSave({ [Symbol.asyncIterator]: () => ({ next }) })
      return { summary: running.build('finished') }
    })
    expect(error).toBeFalsy()
    expect(summary).toMatchObject({ status: 'finished' })
    expect((await readdir(folder)).filter((name) => name.startsWith('saved-run'))).toEqual([])
  })

  it('skip a checkpoint with a warning if a worker is missing', async () => {
    const told: string[] = []
    const progress = {
      handleEvent: () => {},
      finish: () => {},
      print: (line: string) => void told.push(line),
    }
    const summary = await recordRun(
      { root, progress, signal: new AbortController().signal },
      async ({ onBegin, onSave }) => {
        const running = new RunningSummary(facts)
        onBegin(running)
        await onSave({
          [Symbol.asyncIterator]: () => ({
            next: () => Promise.reject(new CheckpointSkipped('worker 1 is away')),
          }),
        })
        return { summary: running.build('finished') }
      },
    )
    expect(told).toEqual(['warning: worker 1 is away'])
    expect(summary.status).toBe('finished')
  })

  it('that can no longer be written stop the run, with a sentence that says so', async () => {
    const place = path.join(root, 'taken-away')
    await makeResultsFolder(place)
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    const recorded = recordRun(
      {
        root: place,
        progress: { handleEvent: () => {}, finish: () => {} },
        signal: new AbortController().signal,
      },
      async (run) => {
        const running = new RunningSummary(facts)
        run.onBegin(running)
        const stopped = new Promise((resolve) => run.signal.addEventListener('abort', resolve))
        // Removing the folder is repeated, because the first summary may be written at the same
        // time.
        await rm(place, { recursive: true, maxRetries: 50, retryDelay: 10 })
        vi.advanceTimersByTime(60_000)
        await stopped
        return { summary: running.build('stopped') }
      },
    )
    await expect(recorded).rejects.toThrow(
      /^results can no longer be written to .*taken-away.* \(ENOENT.*\); make room there, or name another --out$/,
    )
  })

  it('go on with a warning while the summary cannot be replaced', async () => {
    const folder = path.join(root, 'held-open')
    // A folder in its place refuses the rename, as Windows does while a virus scanner reads it.
    const obstacle = path.join(folder, 'summary.json')
    await makeResultsFolder(obstacle)
    let tell: (text: string) => void = () => {}
    const warned = new Promise<string>((resolve) => {
      tell = resolve
    })
    const progress = { handleEvent: () => {}, finish: () => {}, print: tell }
    const signal = new AbortController().signal
    await recordRun({ folder, progress, signal }, async (run) => {
      const running = new RunningSummary(facts)
      run.onBegin(running)
      expect(await warned).toMatch(
        /^warning: summary.json in .* could not be updated .* the run goes on$/,
      )
      expect(run.signal.aborted).toBe(false)
      await rm(obstacle, { recursive: true })
      return { summary: running.build('finished') }
    })
    expect(JSON.parse(await readFile(obstacle, 'utf8')).status).toBe('finished')
  })

  it('of 300,000 steps need no more memory than those of a few', { tags: 'long' }, async () => {
    const place = path.join(root, 'long')
    await makeResultsFolder(place)
    const program = path.join(import.meta.dirname, 'long-run.fixture.ts')
    // The events alone would take 1.5 times as much memory. With a lower limit, Node would spend
    // most of the time on garbage collection.
    await promisify(execFile)(process.execPath, [
      '--max-old-space-size=64',
      '--import',
      'tsx',
      program,
      place,
      '8',
      '37500',
    ])
    const [folder] = await readdir(place)
    const summary = JSON.parse(await readFile(path.join(place, folder, 'summary.json'), 'utf8'))
    expect(summary).toMatchObject({
      status: 'finished',
      steps: 37_500,
      wallSeconds: 18_750,
      accuracy: { averaged: 0.6 },
    })
    const types = new Map<string, number>()
    for await (const line of createInterface(
      createReadStream(path.join(place, folder, 'metrics.jsonl')),
    )) {
      const [type] = /(?<="type":")\w+/.exec(line) ?? ['']
      types.set(type, (types.get(type) ?? 0) + 1)
    }
    expect(Object.fromEntries(types)).toEqual({
      header: 1,
      step: 300_000,
      evaluation: 8,
      finished: 8,
    })
  })

  it('get their folder before the run begins, or an error says why not', async () => {
    await makeResultsFolder(path.join(root, 'a', 'b'))
    expect((await stat(path.join(root, 'a', 'b'))).isDirectory()).toBe(true)
    const file = path.join(root, 'file')
    await writeFile(file, '')
    for (const place of [file, path.join(file, 'results')])
      await expect(makeResultsFolder(place)).rejects.toThrow(ResultsError)
  })

  it('are documented, key by key', async () => {
    const page = await readFile(
      path.resolve(import.meta.dirname, '../../../docs/reference/files.md'),
      'utf8',
    )
    const keys = new Set(
      [
        summary,
        summary.workers[0],
        summary.accuracy,
        summary.sentBytes,
        summary.sentBytes.byKind,
        ...events,
      ].flatMap((part) => Object.keys(part ?? {})),
    )
    for (const key of keys)
      expect(page, `${key} is missing in docs/reference/files.md`).toContain(`\`${key}\``)
  })
})
