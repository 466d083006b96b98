// @module-tag long
/* A training thread that has warmed up compiles nothing more to prepare the run. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { chooseBackend } from '../../engine/index.ts'
import type { WorkerEvent } from '../tab/protocol.ts'
import { ThreadResources } from '../tab/thread-resources.ts'
import { TrainingWorker } from '../tab/training-worker.ts'
import { watchDriver } from './driver.fixture.ts'
import { createSmallRunConfig } from './small-run.fixture.ts'

const config = createSmallRunConfig({ model: 'logistic', backend: 'wgsl' })
const workers = { kind: 'simulated' } as const
const WAIT = { timeout: 120_000 }

function startThread() {
  const events: WorkerEvent[] = []
  const thread = new TrainingWorker((event) => events.push(event), {
    name: 'test',
    chooseBackend,
    sources: [],
    hasThreads: false,
    memory: null,
    cores: 1,
    createThreadStarter: () => () => expect.unreachable('a thread was started'),
    takeCores: async () => ({ count: 1, release() {} }),
    countFairShareOfCores: async () => 1,
    openStateStore: () => Promise.reject(new Error('nothing is stored')),
  })
  const warmUp = vi.spyOn(ThreadResources.prototype, 'warmUp')
  onTestFinished(() => warmUp.mockRestore())
  return {
    thread,
    warmUp,
    async prepare() {
      thread.handleCommand({ type: 'simulate', run: 'warm', config, datasetsUrl: '' })
      await vi.waitFor(() => expect(events.map(({ type }) => type)).toContain('ready'), WAIT)
    },
  }
}

it('compiles and self-tests before the run, and keeps the device for it', async () => {
  const driver = await watchDriver()
  const { thread, warmUp, prepare } = startThread()
  thread.handleCommand({ type: 'warmUp', config, workers })
  await vi.waitFor(() => expect(warmUp).toHaveResolved(), WAIT)
  const { shaders, readBacks } = driver
  expect(shaders).toBeGreaterThan(0)

  await prepare()
  expect(driver.shaders).toBe(shaders)
  // A self-test would read its results back.
  expect(driver.readBacks).toBe(readBacks)
  expect(driver.devices).toHaveLength(1)
})

it('gives way to a run that begins meanwhile, and leaves the device of that run alone', async () => {
  const driver = await watchDriver()
  const { thread, warmUp, prepare } = startThread()
  thread.handleCommand({ type: 'warmUp', config, workers })
  await vi.waitFor(() => expect(warmUp).toHaveBeenCalled(), { interval: 1 })
  await prepare()
  expect(driver.devices).toHaveLength(1)

  thread.handleCommand({ type: 'warmUp', config: { ...config, backend: 'auto' }, workers })
  await Promise.resolve()
  expect(warmUp).toHaveBeenCalledOnce()
})
