import { appendFile, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createWorkersFromModel, RunningSummary, toTrainedModel } from '../../cluster/index.ts'
import { stepEvent } from '../../cluster/results/events.fixture.ts'
import { buildBaseModel, parseRunConfig } from '../../engine/index.ts'
import { readInterruptedRun } from './interrupted-run.ts'
import { recordRun } from './results.ts'
import type { InterruptedRun } from './types.ts'

const config = parseRunConfig({ workers: 1 })
const { size } = buildBaseModel(config)
const states = createWorkersFromModel(toTrainedModel(config, new Float32Array(size)), config)

let root: string
let folder: string
const at = (name: string) => path.join(folder, name)

/** Trains up to a checkpoint and one step further, and ends with a model of this number. */
async function train(status: 'stopped' | 'finished', number: number, resumedRun?: InterruptedRun) {
  const progress = { handleEvent() {}, finish() {} }
  const { signal } = new AbortController()
  await recordRun({ root, resumedRun, progress, signal }, async (recorder) => {
    const running = new RunningSummary({ run: 'id', config, backends: [null], simulated: true })
    recorder.onBegin(running)
    recorder.onEvent(stepEvent(0, number))
    await recorder.onSave(ReadableStream.from(states))
    recorder.onEvent(stepEvent(0, number + 1))
    const weights = new Float32Array(size).fill(number)
    recorder.onInsight({ type: 'models', rank: 0, step: number, own: weights, averaged: weights })
    const attachments = { 'dashboard.png': Uint8Array.of(number) }
    return { summary: running.build(status), attachments }
  })
}

const resume = async () => train('finished', 2, await readInterruptedRun(folder))

beforeEach(async () => {
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  root = await mkdtemp(path.join(tmpdir(), 'tabswarm-resumed-'))
  await train('stopped', 1)
  folder = path.join(root, (await readdir(root))[0])
})

afterEach(async () => {
  vi.restoreAllMocks()
  await rm(root, { recursive: true })
})

it('replaces the unchanged files of the interrupted run, and leaves no copies', async () => {
  await appendFile(at('metrics.jsonl'), '{"type":"st')
  await resume()
  expect((await readdir(folder)).sort()).toEqual([
    'config.json',
    'dashboard.png',
    'metrics.jsonl',
    'model.safetensors',
    'saved-run.npz',
    'summary.json',
  ])
  expect([...(await readFile(at('dashboard.png')))]).toEqual([2])
})

it('refuses a second --resume until the first has ended', async () => {
  const first = await readInterruptedRun(folder)
  await expect(readInterruptedRun(folder)).rejects.toThrow('still goes on in another process')
  await train('stopped', 2, first)
  await resume()
})

it.each([
  ['summary.json', 'summary-1.json', 'oops'],
  ['model.safetensors', 'model-1.safetensors', 'fine-tuned'],
  ['dashboard.png', 'dashboard-1.png', 'annotated'],
  ['summary.json', 'summary-1.json', '\n'],
  ['metrics.jsonl', 'metrics-1.jsonl', '# The laptop was closed here.\n'],
])('keeps an edited %s as %s', async (name, copyName, addition) => {
  await appendFile(at(name), addition)
  const edited = await readFile(at(name), 'latin1')
  await resume()
  expect(await readFile(at(copyName), 'latin1')).toBe(edited)
})

it('refuses to cut metrics that were edited before the checkpoint', async () => {
  const metrics = await readFile(at('metrics.jsonl'), 'utf8')
  await writeFile(at('metrics.jsonl'), `# Mine\n${metrics}`)
  await expect(resume()).rejects.toThrow('metrics.jsonl has been edited since the run was saved')
})
