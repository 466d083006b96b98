// @module-tag long

import { execFile } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { readMetricLine, readSafetensors, simulate as simulateHere } from '../cluster/index.ts'
import {
  buildTrainedModel,
  chooseBackend,
  listTensors,
  openBackend,
  parseRunConfig,
  randomStream,
} from '../engine/index.ts'
import type { Data, Input, Room, RunEvent } from '../library/tabswarm.d.ts'
import * as library from './library.ts'
import { startServer } from './server/server.ts'

const { simulate, join, loadModel, ConfigError } = library

const random = randomStream(1, 'pictures')

/** Noise of 50 x 40 pixels, in which one color is stronger. */
const picture = (color: 'red' | 'blue'): Input => ({
  width: 50,
  height: 40,
  data: Uint8ClampedArray.from({ length: 8_000 }, (_, i) =>
    i % 4 === 3 ? 255 : random.integer(128) + (i % 4 === (color === 'red' ? 0 : 2) ? 100 : 0),
  ),
})

const picturesOf = (...colors: ('red' | 'blue')[]): Data => {
  const labels = colors.flatMap((color) => new Array<typeof color>(10).fill(color))
  return { inputs: labels.map(picture), labels }
}

const quick = { steps: 20, batchSize: 8, evaluateEvery: 0, algorithm: 'pr-sgd-m' }
const rows = (count: number): Data => ({
  inputs: Array.from({ length: count }, (_, i) => ({ x: i / 2 + count / 1_000 })),
  labels: Array.from({ length: count }, (_, i) => i % 2),
})

describe('a run’s evaluations', () => {
  const tiny = {
    workers: 2,
    trainImages: 100,
    testImages: 20,
    batchSize: 4,
    steps: 6,
    evaluateEvery: 2,
  }
  const settings = () => ({ ...tiny, algorithm: { id: 'gt-dsum', localSteps: 1 } })
  async function createFolder() {
    const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-out-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    return folder
  }

  it('give a hook every worker’s tensors, and its numbers to rows and files, and change no weight', async () => {
    const changedLater = settings()
    const plainRun = simulate(changedLater)
    changedLater.algorithm.localSteps = 2
    const plain = await plainRun
    expect((await simulate(changedLater)).toFile()).not.toEqual(plain.toFile())

    const loggedSteps: number[] = []
    let lastMeans: Record<string, number> = {}
    const {
      rows,
      folder = '',
      toFile,
    } = await simulate(settings(), {
      out: await createFolder(),
      onRow: ({ step }) => loggedSteps.push(step),
      async onEvaluation({ step, workers: [a, b] }) {
        await new Promise((resolve) => setTimeout(resolve, 50))
        expect(Object.keys(b.vectors.c)).toEqual(Object.keys(a.tensors))
        lastMeans = Object.fromEntries(
          Object.entries(a.tensors).map(([name, [first]]) => [
            name,
            (first + b.tensors[name][0]) / 2,
          ]),
        )
        return { twice: 2 * step }
      },
    })
    // The thread has trained another model in between.
    expect(toFile()).toEqual(plain.toFile())
    const model = readSafetensors(toFile())
    for (const { name, values } of listTensors(buildTrainedModel(model), model.weights))
      expect(lastMeans[name]).toBeCloseTo(values[0], 6)
    expect(loggedSteps).toEqual([2, 4, 6])
    expect(rows).toEqual(
      plain.rows.map((row) => ({ ...row, twice: 2 * row.step, seconds: expect.any(Number) })),
    )
    expect(rows[2].accuracy).toBe(plain.metrics?.accuracy)

    expect(await readdir(folder)).toEqual([
      'config.json',
      'metrics.jsonl',
      'model.safetensors',
      'saved-run.npz',
      'summary.json',
      'workers.csv',
    ])
    const read = (name: string) => readFile(path.join(folder, name), 'utf8')
    const events = (await read('metrics.jsonl')).trim().split('\n').slice(1).map(readMetricLine)
    expect(
      events.flatMap((event) => (event.type === 'evaluation' ? event.own?.twice : [])),
    ).toEqual([4, 4, 8, 8, 12, 12])
    expect(await read('workers.csv')).toMatch(/,twice\r\n.*,4\r\n/)
    expect(JSON.parse(await read('summary.json'))).toMatchObject({
      status: 'finished',
      uploadPerWorker: rows[2].uploadPerWorker,
    })
  })

  it('end a run whose hook fails, and leave a checkpoint if the run is aborted', async () => {
    await expect(simulate(tiny, { onEvaluation: () => ({ loss: 1 }) })).rejects.toThrow(
      'got "loss"; allowed: names other than step',
    )
    const out = await createFolder()
    const stop = new AbortController()
    const options = { out, signal: stop.signal, onRow: () => stop.abort(new Error('enough')) }
    await expect(simulate({ ...tiny, steps: 10_000 }, options)).rejects.toThrow('enough')
    const folder = path.join(out, (await readdir(out))[0])
    expect(await readdir(folder)).toContain('saved-run.npz')
    expect(await readFile(path.join(folder, 'summary.json'), 'utf8')).toContain(
      '"status": "stopped"',
    )
  })
})

it('exports exactly the names that its types declare', () => {
  expect(Object.keys(library).sort()).toEqual(['ConfigError', 'join', 'loadModel', 'simulate'])
})

it('is the same module with require and with import', async () => {
  const program =
    "const { simulate } = require('tabswarm'); import('tabswarm').then((all) => console.log(all.simulate === simulate))"
  expect(
    (await promisify(execFile)(process.execPath, ['--input-type=commonjs', '--eval', program]))
      .stdout,
  ).toContain('true')
})

describe('a program’s own data', () => {
  const people = Array.from({ length: 100 }, (_, i) => ({
    age: 25 + ((i * 37) % 61),
    weight: 50 + ((i * 211) % 599) / 10,
  }))
  const labels = people.map(({ age, weight }) => age + weight > 135)
  const train = (data: Partial<Data>, more = {}) =>
    simulate({ workers: 1, steps: 40, ...more }, { data: { inputs: people, labels, ...data } })

  it('gives the same model as numbers, strings and BigInts, and answers with labels as they were given', async () => {
    const model = await train({})
    const other = await train({
      inputs: people.map(({ age, weight }) => ({ age: BigInt(age), weight: String(weight) })),
    })
    // The files differ, because one has also learned the decimal sign of its strings.
    expect([readSafetensors(other.toFile()).weights, other.notes]).toEqual([
      readSafetensors(model.toFile()).weights,
      [expect.stringContaining('Read the strings in weight as numbers')],
    ])
    expect(Object.keys(model.metrics?.recall ?? {})).toEqual(['false', 'true'])
    expect(await loadModel(model.toFile()).predict({ age: '25' })).toMatchObject({
      value: false,
      notes: [expect.stringContaining('no column weight')],
    })
  })

  it('is refused with arrays of another length, and with types that do not exist', async () => {
    const inputs = people.map(Object.values)
    await expect(
      loadModel((await train({ inputs })).toFile()).predict([7, 70, 100]),
    ).rejects.toThrow('input.length: got 3; allowed: 2')
    await expect(train({ inputs: inputs.with(4, [1]) })).rejects.toThrow(
      'data.inputs[4].length: got 1; allowed: 2',
    )
    await expect(train({ types: { height: 'number' } })).rejects.toThrow(
      'data.types: got "height"; allowed: the columns age, weight',
    )
    await expect(train({}, { defaults: 9 })).rejects.toThrow('defaults: has been removed')
  })

  it('can be text, which the model continues', async () => {
    const data = [1_000, 900].map((times) => ({ text: 'tick '.repeat(times) }))
    const model = await simulate(
      { ...quick, batchSize: 2, steps: 30, learningRate: 0.05 },
      { data },
    )
    expect(await model.write('tick tick', { length: 10, temperature: 0 })).toBe(' tick tick')
  })
})

describe('simulate', () => {
  it('says so if settings turn the secure aggregation of tables off', async () => {
    const warned = vi.spyOn(console, 'warn').mockReturnValue()
    onTestFinished(() => warned.mockRestore())
    const data = [40, 50, 60].map((count) => ({ ...rows(count), isNumber: true }))
    const notesOf = async (settings: object) =>
      (await simulate({ steps: 5, ...settings }, { data })).notes
    expect(await notesOf({})).toEqual([])
    expect(await notesOf({ algorithm: 'd-sum', secureAggregation: false })).toEqual([])
    await expect(notesOf({ algorithm: 'd-sum', secureAggregation: true })).rejects.toThrow(
      /^secureAggregation: .*D-SUM/,
    )
    expect(await notesOf({ algorithm: 'd-sum' })).toEqual([
      expect.stringMatching(/^Secure aggregation is off.*D-SUM/),
    ])
    expect(warned.mock.calls).toEqual([[expect.stringContaining('Secure aggregation is off')]])
  })

  it('keeps the algorithm of tables if only a hyperparameter is given', async () => {
    const trained = async (settings: object) =>
      (await simulate({ steps: 6, ...settings }, { data: [rows(40), rows(50)] })).toFile()
    expect(await trained({ localSteps: 2 })).toEqual(
      await trained({ algorithm: { id: 'fedavgm', localSteps: 2, outerBeta: 0.8 } }),
    )
  })

  it('refuses the option lab in Node', async () => {
    await expect(simulate({}, { lab: 'http://127.0.0.1/' })).rejects.toThrow(
      'allowed: none outside of a page',
    )
  })

  it('is bitwise equal to the lab’s own simulation, and reports progress and all events', async () => {
    const settings = { workers: 3, steps: 6, batchSize: 8, trainImages: 300, testImages: 30 }
    const events: RunEvent[] = []
    for await (const event of simulate({
      ...settings,
      algorithm: 'choco-sgd',
      compressor: 'top-k',
    }))
      events.push(event)
    const { summary } = await simulateHere({
      run: 'here',
      config: parseRunConfig({
        ...settings,
        algorithm: { id: 'choco-sgd' },
        compressor: { id: 'top-k' },
      }),
      backend: await openBackend(await chooseBackend('simd')),
    })
    expect(events[0].type).toBe('preparing')
    expect(events.filter(({ type }) => type === 'step')).toHaveLength(18)
    expect(events.at(-1)).toMatchObject({
      type: 'finished',
      parametersSha256: summary.parametersSha256,
    })
  })

  it('trains on images with one class per worker, and stores custom layers in the model’s file', async () => {
    const layers = [{ op: 'conv', out: 4 }, { op: 'relu' }, { op: 'mean-pool' }] as const
    const trained = await simulate(
      { ...quick, model: layers, learningRate: 0.05 },
      { data: [picturesOf('red'), picturesOf('blue')] },
    )
    const model = loadModel(trained.toFile().buffer)
    const [red, blue] = [picture('red'), picture('blue')]
    expect([(await model.predict(red)).value, (await model.predict(blue)).value]).toEqual([
      'red',
      'blue',
    ])
    expect(await model.predict(red)).toEqual(await trained.predict(red))
    await expect(model.predict([1, 2])).rejects.toThrow('input: got [1,2]; allowed: an image')
  })

  it('ends with its signal, and when its loop is left', async () => {
    const long = { workers: 2, steps: 1_000_000, trainImages: 100, testImages: 10 }
    const stopping = new AbortController()
    const stopped = async () => {
      for await (const { type } of simulate(long, { signal: stopping.signal }))
        if (type === 'step') stopping.abort(new Error('enough'))
    }
    await expect(stopped()).rejects.toThrow('enough')
    const run = simulate(long)
    for await (const { type } of run) if (type === 'step') break
    await expect(run).rejects.toMatchObject({ name: 'AbortError' })
  })

  it.each<[object, Data | Data[] | undefined, string, RegExp]>([
    [{ stpes: 3 }, undefined, 'stpes', /Did you mean steps/],
    [{ algorithm: 'gt-sum' }, undefined, 'algorithm.id', /Did you mean gt-dsum/],
    [{ rule: 'x = y' }, undefined, 'algorithm.rule', /y/],
    [{ model: [{ op: 'conv', out: 0 }] }, undefined, 'layers', /layer 1: out is 0/],
    [{ dataset: 'own' }, undefined, 'dataset', /goes into `data`/],
    [{ dataset: 'cifar10' }, rows(20), 'dataset', /none beside data/],
    [{ workers: 3 }, [rows(20), rows(20)], 'workers', /allowed: 2/],
    [{}, { ...rows(20), labels: [1] }, 'data.labels.length', /got 1; allowed: 20/],
    [
      {},
      { inputs: [[1], ['two' as never]], labels: [0, 1] },
      'data.inputs[1]["0"]',
      /got "two"; allowed: finite numbers/,
    ],
    [{}, [rows(20), rows(3)], 'data', /data\[1\] has 3 rows/],
    [
      {},
      [rows(20), { ...rows(20), inputs: rows(20).inputs.map((row, y) => ({ ...row, y })) }],
      'data',
      /“y” is in the table of data\[1\], but not/,
    ],
    [
      {},
      { inputs: [{ width: 2, height: 2, data: new Uint8Array(5) }], labels: ['a'] },
      'data.inputs[0].data.byteLength',
      /got 5; allowed: 12 or 16/,
    ],
  ])('names the field that is wrong in %j (%#)', async (settings, data, field, message) => {
    const error = await simulate({ ...settings }, { data }).catch((error: unknown) => error)
    expect(error).toBeInstanceOf(ConfigError)
    expect(error).toMatchObject({ issues: [{ field, message: expect.stringMatching(message) }] })
  })
})

it('refuses a file that is no model', () => {
  expect(() => loadModel(new Uint8Array(20))).toThrow('file: is no safetensors file')
})

describe('in a room', () => {
  let lab: Awaited<ReturnType<typeof startServer>>
  const rooms: Room[] = []
  const enter = async (...given: Parameters<typeof join>) =>
    rooms[rooms.push(await join(...given)) - 1]
  beforeAll(async () => {
    lab = await startServer()
  })
  afterAll(async () => {
    await Promise.all(rooms.map((room) => room.leave()))
    await lab.close()
  })

  it('two programs train on each other’s images, an observer gets the model, and a signal stops the next run for all', async () => {
    const ada = await enter('colors', { lab: lab.url, name: 'Ada', data: picturesOf('red') })
    const ben = await enter(`${lab.url}#room=colors`, { name: 'Ben', data: picturesOf('blue') })
    const eve = await enter('Colors', { lab: lab.url })
    await Promise.all([ben.waitFor(2), eve.waitFor(3)])
    expect(eve.tabs.map(({ name, isSelf }) => (isSelf ? 'me' : name))).toEqual(['Ada', 'Ben', 'me'])
    const models = await Promise.all([ada.nextRun(), ben.train(quick), eve.nextRun()])
    expect(new Set(models.map((model) => String(model.toFile()))).size).toBe(1)
    expect((await models[2].predict(picture('blue'))).value).toBe('blue')

    const stopping = new AbortController()
    const others = expect(ada.nextRun()).rejects.toThrow('Stopped by Ben.')
    const own = async () => {
      for await (const { type } of ben.train(
        { ...quick, steps: 1_000_000 },
        { signal: stopping.signal },
      ))
        if (type === 'step') stopping.abort()
    }
    await Promise.all([others, expect(own()).rejects.toMatchObject({ name: 'AbortError' })])

    const heard = new Promise((resolve) =>
      eve.channel('score', z.object({ points: z.int() })).listen((...all) => resolve(all)),
    )
    ben.channel('score', (value) => value).send({ points: 'many' })
    ben.channel('score', (value) => value).send({ points: 3 })
    expect(await heard).toEqual([{ points: 3 }, ben.tabs.find(({ isSelf }) => isSelf)?.id])

    const waiting = expect(eve.nextRun()).rejects.toThrow('This tab has left the room.')
    await Promise.all([eve.leave(), waiting])
  }, 180_000)

  it('says what is wrong with a code, a link or a lab', async () => {
    await expect(join('garden')).rejects.toThrow(
      'lab: got nothing; allowed: the address of the lab',
    )
    await expect(join('two words', { lab: lab.url })).rejects.toThrow(
      'room: got "two words"; allowed: up to 40 letters',
    )
    const closed = await startServer()
    await closed.close()
    await expect(join(`${closed.url}#room=garden`)).rejects.toThrow(
      /^The lab at http:.* does not answer\.$/,
    )
  })
})

it('gives a simulated run’s model every field that its type documents', async () => {
  const model = await simulate({ ...quick, workers: 2, steps: 4, trainImages: 100, testImages: 20 })
  const number = expect.any(Number)
  expect(model).toMatchObject({
    notes: expect.any(Array),
    disagreement: {
      step: 4,
      gradientAngle: number,
      directionAngle: number,
      sketchedDistance: number,
    },
    metrics: {
      examples: 20,
      accuracy: number,
      balancedAccuracy: number,
      recall: expect.any(Object),
    },
  })
})
