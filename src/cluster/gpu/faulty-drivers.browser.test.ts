// @module-tag long
/*
 * Whatever a driver does wrong, `auto` ends in a correct run, and says what happened. The software
 * adapter is passed off as a fast GPU.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  BackendSelector,
  chooseBackend,
  getWorkload,
  type RunConfig,
  type TuningStore,
} from '../../engine/index.ts'
import type { SelectOptions } from '../../engine/selection/selector.ts'
import type { Tuning } from '../../engine/selection/tuning-store.ts'
import { type Faults, watchDriver } from './driver.fixture.ts'
import {
  batchNormSettings,
  createSmallRunConfig,
  expectSameAsOnCpu,
  trainAndCollect,
} from './small-run.fixture.ts'

const asHardware: typeof chooseBackend = async (wish) =>
  wish === 'simd' ? chooseBackend(wish) : { ...(await chooseBackend('wgsl')), hardware: true }

/** With a millionth of a core, the CPU never wins. */
function select(
  config: RunConfig,
  {
    tunings,
    cores = 1e-6,
    gradients = Number.POSITIVE_INFINITY,
    measureContendedMs,
  }: { tunings?: TuningStore; gradients?: number } & SelectOptions = {},
) {
  const selector = new BackendSelector({
    chooseBackend: asHardware,
    tunings,
    compileTimeoutMs: 600_000,
  })
  return selector.open(
    config.backend,
    { ...getWorkload(config, config.workers), gradients },
    { cores, measureContendedMs },
  )
}

const linear = createSmallRunConfig({ model: 'logistic' })
const convolutional = createSmallRunConfig({ workers: 1 })
const changing = (
  which: (code: string, label: string) => boolean,
  from: string | RegExp,
  to: string,
): Faults => ({
  miscompile: (code, label) => (which(code, label) ? code.replaceAll(from, to) : code),
})
const unnormalized = (inTraining: boolean) =>
  changing(
    (code, label) => label === 'conv, group norm' && code.includes('store_x(') === inTraining,
    '* inverse * scale',
    '* scale',
  )
const halfSteps = changing(
  (_, label) => label === 'add',
  'factor * value(',
  '0.5 * factor * value(',
)
/** Only in the kernels of a model: those for vectors have no plain variants. */
const refusedWorkgroupMemory = changing(
  (code) => code.includes('var<workgroup>') && !code.includes('tableRows'),
  /$/g,
  ' refused',
)

describe('auto', () => {
  it.each<[string, Faults, RunConfig, RegExp]>([
    ['works', {}, convolutional, /with autotuned kernels$/],
    [
      'has only compatibility mode',
      { isCompatibility: true },
      convolutional,
      /with autotuned kernels$/,
    ],
    [
      'gives no device',
      { refuses: () => true },
      linear,
      /on the CPU, .*the device could not be created/,
    ],
    [
      'computes all workers as worker 0',
      changing(() => true, 'network = i32(id.z);', 'network = 0;'),
      linear,
      /on the CPU, .* in worker 1 of 2/,
    ],
    ['takes half steps', halfSteps, linear, /on the CPU, .* add is off by/],
    [
      'refuses a vector kernel',
      changing((_, label) => label === 'encode', /$/g, ' refused'),
      linear,
      /on the CPU, .* "encode" does not compile/,
    ],
    [
      'refuses the kernels of a model that have workgroup memory',
      refusedWorkgroupMemory,
      linear,
      /plain kernels .* does not compile/,
    ],
    [
      'evaluates wrongly with a fused kernel',
      unnormalized(false),
      convolutional,
      /autotuned kernels .* self-test of wgsl on the evaluation/,
    ],
    [
      'trains wrongly with a fused kernel',
      unnormalized(true),
      convolutional,
      /autotuned kernels .* self-test of wgsl on cnn-tiny/,
    ],
  ])('trains correctly on a driver that %s', async (_, faults, config, reason) => {
    await watchDriver(faults)
    const backend = await select(config)
    expect(backend.choice.reason).toMatch(reason)
    await expectSameAsOnCpu(config, await trainAndCollect(config, backend))
  })

  it.each<[string, Faults, RegExp]>([
    [
      'takes the plain kernels if a compilation never ends',
      { hangs: 'sum of slices' },
      /plain kernels .* "sum of slices" has made no progress/,
    ],
    [
      'takes the CPU if no result ever arrives',
      { isSilent: true },
      /on the CPU, .* the self-test has made no progress/,
    ],
  ])('%s', async (_, faults, reason) => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const driver = await watchDriver(faults)
    const selecting = select(linear)
    // Each compilation and each self-test has a timer until it ends.
    while (!driver.hangs || vi.getTimerCount() > 1)
      await new Promise((resolve) => setTimeout(resolve, 10))
    vi.advanceTimersByTime(2_000_000)
    const backend = await selecting
    expect(backend.choice.reason).toMatch(reason)
    await expectSameAsOnCpu(linear, await trainAndCollect(linear, backend))
  })

  /** Loses each device after a step on it, and returns what worker 0 was told. */
  async function messagesOfLosses(faults: Faults): Promise<string[]> {
    const { devices } = await watchDriver(faults)
    const config = createSmallRunConfig({
      model: 'logistic',
      steps: 60,
      algorithm: { id: 'gt-dsum', localSteps: 1 },
    })
    const backend = await select(config)
    // However slow this machine is, the losses are within a minute.
    vi.useFakeTimers({ toFake: ['performance'] })
    onTestFinished(() => void vi.useRealTimers())
    const { events } = await trainAndCollect(
      config,
      backend,
      ({ type, rank }) => type === 'step' && rank === 0 && devices.at(-1)?.destroy(),
    )
    return events.flatMap((event) =>
      event.type === 'view' && event.rank === 0 ? event.message : [],
    )
  }

  it('goes from tuned kernels to plain ones to the CPU if the device is lost again and again', async () => {
    expect((await messagesOfLosses({})).join('\n')).toMatch(
      /was lost .* on a new one.*\n.*with plain kernels.*\n.*on the CPU/s,
    )
  })

  it('goes on with the CPU if there is no new device after a loss', async () => {
    expect((await messagesOfLosses({ refuses: (device) => device > 0 }))[0]).toMatch(
      /was lost .* on the CPU, .* could not be created/,
    )
  })

  it('compiles and tests the plan with folded BatchNorm before the run', async () => {
    const config = createSmallRunConfig({
      ...batchNormSettings,
      steps: 8,
      freezeBatchNorm: 0.5,
    })
    const faults: Faults = {}
    await watchDriver(faults)
    const lateShaders: string[] = []
    await trainAndCollect(config, await select(config), (event) => {
      if (event.type !== 'step') return
      const isTraining = event.step < config.steps
      faults.miscompile = (code, label) => {
        if (isTraining) lateShaders.push(label)
        return code
      }
    })
    expect(lateShaders).toEqual([])
  })

  it('also tests a plan that a run needs only later', async () => {
    const config = createSmallRunConfig({ ...batchNormSettings, steps: 8, freezeBatchNorm: 0.5 })
    const faults: Faults = {}
    await watchDriver(faults)
    // The backend is not told of the freeze, so it has to compile that plan at step 4.
    const backend = await select({ ...config, freezeBatchNorm: 0 })
    const createRunner = backend.runner.bind(backend)
    vi.spyOn(backend, 'runner').mockImplementation((...parameters) => {
      const runner = createRunner(...parameters)
      const { prepare } = runner
      runner.prepare = (batch, options) => prepare(batch, { ...options, frozenMode: undefined })
      return runner
    })
    faults.miscompile = (code) => code.replaceAll(/(fn store_.* = \w+\()value/g, '$1 0.5 * value')
    const { events } = await trainAndCollect(config, backend)
    expect(events.find(({ type }) => type === 'view')).toMatchObject({
      step: 4,
      message: expect.stringMatching(/fails the self-test.* on the CPU/),
    })
  })

  it('opens no device for a run that the CPU ends in no time', async () => {
    const { devices } = await watchDriver()
    expect((await select(linear, { cores: 1e6, gradients: 10 })).choice.reason).toContain(
      'compiling for the GPU would not pay',
    )
    expect(devices).toEqual([])
  })
})

it('refuses a wrong driver if wgsl was asked for by name', async () => {
  await watchDriver(halfSteps)
  await expect(select({ ...linear, backend: 'wgsl' })).rejects.toThrow(
    /^backend: this device fails the self-test .* Choose auto or simd$/,
  )
})

it('counts threads by their measured speed, and gives every tab the same verdict', async () => {
  await watchDriver()
  const stored = new Map<string, Tuning>()
  const tunings = {
    get: async (key: string) => stored.get(key),
    put: async (key: string, tuning: Tuning) => stored.set(key, tuning),
  }
  await select(linear, { tunings })
  // The GPU is now worth 12 cores.
  for (const [key, tuning] of stored) stored.set(key, { ...tuning, gpuMs: 100, cpuMs: 1_200 })
  const choose = async (cores: number, contendedMs: number, gradients?: number) => {
    const measureContendedMs = vi.fn(async () => contendedMs / linear.workers)
    const { choice } = await select(linear, { tunings, cores, measureContendedMs, gradients })
    return [choice.name, measureContendedMs.mock.calls.length]
  }
  expect(await choose(8, 1_200), 'fewer threads need no measurement').toEqual(['wgsl', 0])
  expect(await choose(16, 2_000), '16 hyper-threads are worth 9.6 cores').toEqual(['wgsl', 1])
  expect(await choose(16, 1_200), 'another tab').toEqual(['wgsl', 0])
  expect(await choose(14, 1_200), '14 whole cores').toEqual(['simd', 1])
  expect(await choose(11, 1_200), 'the GPU is hardly faster').toEqual(['simd', 1])
  expect(await choose(15, 2_000, 400), 'a run of 32 s does not wait for it').toEqual(['simd', 0])
})

it('starts a short run with the default kernels, and leaves the variants to a long one', async () => {
  const stored = new Map<string, Tuning>()
  const driver = await watchDriver()
  const shadersAtLocks: number[] = []
  const tunings = {
    get: async (key: string) => stored.get(key),
    put: async (key: string, tuning: Tuning) => stored.set(key, tuning),
    async acquireLock() {
      shadersAtLocks.push(driver.shaders)
      return () => {}
    },
  }
  /** Returns the number of shaders that a new tab compiles, and its kernels. */
  const open = async (gradients: number) => {
    const shadersBefore = driver.shaders
    const { choice } = await select({ ...convolutional, backend: 'wgsl' }, { tunings, gradients })
    return { shaders: driver.shaders - shadersBefore, reason: choice.reason }
  }
  const first = await open(2)
  expect(first.reason).toMatch(/with untuned kernels$/)
  expect(shadersAtLocks, 'no tab waits for the compiler of another').toEqual([first.shaders])
  expect(await open(2), 'a tab that measures nothing compiles as much').toEqual(first)

  const long = await open(1e9)
  expect(long.reason).toMatch(/with autotuned kernels$/)
  expect(long.shaders).toBeGreaterThan(first.shaders)
  await open(1e9)
  expect(shadersAtLocks).toHaveLength(2)
})

it('remembers the winner and the verdict, tests the winner again, and forgets one that fails', async () => {
  const stored = new Map<string, unknown>()
  const put = vi.fn(async (key: string, tuning: unknown) => stored.set(key, tuning))
  const tunings = {
    get: async (key: string) => stored.get(key) ?? 'what another version has left',
    put,
  }
  const faults: Faults = {}
  const { devices } = await watchDriver(faults)
  const { kernels } = await select(linear, { tunings })
  put.mockClear()
  expect((await select(linear, { tunings })).kernels).toEqual(kernels)
  expect((await select(linear, { tunings, cores: 1e6 })).choice.reason).toContain(
    'times as fast here as the GPU',
  )
  expect([put.mock.calls.length, devices.length]).toEqual([0, 2])

  Object.assign(faults, refusedWorkgroupMemory)
  expect((await select(linear, { tunings })).kernels).toBe('plain')
  await select(linear, { tunings })
  expect([...stored.values()]).toMatchObject([
    { kernels: 'plain', problem: expect.stringContaining('does not compile') },
  ])
})
