// @module-tag long
/*
 * Counts how often a training step waits for the GPU, and checks that rounds on the GPU give the
 * models and the bytes of rounds through the host.
 */

import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  it,
  onTestFinished,
  vi,
} from 'vitest'
import { Gpu } from '../../engine/backends/wgsl/backend.ts'
import { relativeError } from '../../engine/base/sums.ts'
import {
  type Backend,
  buildModel,
  chooseBackend,
  initialParameters,
  type MetricEvent,
  openBackend,
  parseChoices,
  type RunConfig,
  type RunConfigInput,
  randomStream,
  resolveConfig,
  sleep,
} from '../../engine/index.ts'
import { calibrate } from '../../engine/trainer/calibration.ts'
import { RecoverableDevice } from '../../engine/trainer/recoverable-device.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { createSimulation } from '../simulation/simulation.ts'
import { createRunWorker } from '../worker/run-worker.ts'
import type { RunWorkerOptions, Training } from '../worker/types.ts'
import { type Faults, watchDriver } from './driver.fixture.ts'
import {
  batchNormSettings,
  createSmallRunConfig,
  expectSameAsOnCpu,
  trainAndCollect,
} from './small-run.fixture.ts'

// The model is copied to the host once a second, so counts would depend on the machine's speed.
beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(() => void vi.useRealTimers())

const STEPS = 4
/** Five sketches of each of six workers. */
const SKETCH_BYTES = 6 * 5 * 128 * 4
// All tests share a device, so that each shader is compiled once.
const faults: Faults = {}
const driver = await watchDriver(faults, afterAll)
const backends = {
  wgsl: await openBackend(await chooseBackend('wgsl')),
  simd: await openBackend(await chooseBackend('simd')),
}
const everyStep = { id: 'd-sum', localSteps: 1 } as const

const dense: Record<string, RunConfigInput> = {
  'D-SUM with clipping, as in the recipes': { algorithm: everyStep, clipNorm: 0.5 },
  'GT-DSUM': { algorithm: { id: 'gt-dsum', localSteps: 1 } },
  'GT-Muon': { algorithm: { id: 'gt-muon' } },
  'PR-SGD-Momentum': { algorithm: { id: 'pr-sgd-m', localSteps: 1 } },
  'FedAvg with Muon': {
    algorithm: { id: 'fedavg', localSteps: 1 },
    optimizer: { id: 'muon-sgd' },
    aggregation: 'server',
  },
  'DP-SGD': {
    model: 'cnn-tiny',
    algorithm: everyStep,
    privacy: { id: 'dp', noiseMultiplier: 0.1, dpClipNorm: 1 },
    repeatableNoise: true,
  },
}
const compressed = Object.fromEntries(
  (['top-k', 'block', 'byte', 'sign'] as const).map((id): [string, RunConfigInput] => [
    `GMC with ${id}`,
    { model: 'logistic', algorithm: { id: 'gmc' }, compressor: { id } },
  ]),
)
compressed['GMC+ with sampled top-k'] = {
  model: 'logistic',
  algorithm: { id: 'gmc-plus' },
  compressor: { id: 'sampled-top-k' },
}
compressed['GT-Muon with 4 bits'] = {
  model: 'cnn-tiny',
  algorithm: { id: 'gt-muon' },
  compressUpdates: true,
  compressor: { id: 'identity' },
  valueBits: 4,
}

const configOf = (settings: RunConfigInput) =>
  createSmallRunConfig({ ...(!settings.model && batchNormSettings), workers: 6, ...settings })

/**
 * Returns what a step reads back, after the first two.
 * @param create prepares workers that tell when the counted ones pause
 */
async function perStep(create: (onPaused: () => void) => Promise<Training[]>) {
  const counts: (typeof driver)[] = []
  const workers = await create(() => {
    counts.push({ ...driver })
    workers[0].runUntil(counts.length === 1 ? 2 + STEPS : null)
  })
  workers[0].runUntil(2)
  await Promise.all(workers.map((worker) => worker.run()))
  const [before, after] = counts
  const bytes = (after.readBytes - before.readBytes) / STEPS
  return {
    readBacks: (after.readBacks - before.readBacks) / STEPS,
    bytes,
    dispatches: (after.dispatches - before.dispatches) / STEPS,
    uploadedBytes: (after.uploadedBytes - before.uploadedBytes) / STEPS,
    models: (bytes - SKETCH_BYTES) / 4 / workers[0].facts.parameters,
  }
}

describe('six simulated workers', () => {
  const simulated = (settings: RunConfigInput) =>
    perStep(async (onPaused) => [
      await createSimulation({
        run: 'counted',
        config: configOf({ ...settings, steps: STEPS + 3 }),
        backend: backends.wgsl,
        onPaused,
      }),
    ])

  it.each(Object.keys(dense))(
    'read back only their losses, norms and sketches, together: %s',
    async (name) => {
      const { readBacks, bytes } = await simulated(dense[name])
      expect(readBacks).toBeLessThanOrEqual(1)
      // Loss, prediction and probability of two examples each, and for the guard the norms of up
      // to three vectors.
      expect(bytes).toBeLessThanOrEqual(
        6 * (2 * 3 + 3) * 4 + (dense[name].privacy ? 0 : SKETCH_BYTES),
      )
    },
  )

  it.each(Object.keys(compressed))(
    'read back their messages with the losses, and no whole vector: %s',
    async (name) => {
      const { readBacks, models } = await simulated(compressed[name])
      expect(readBacks).toBe(1)
      expect(models / 6).toBeLessThan(0.26)
    },
  )
})

/** Creates workers that send real frames. Only the first has the GPU. */
function createMixedRoom(
  config: RunConfig,
  options: Partial<RunWorkerOptions>,
  gpu = backends.wgsl,
) {
  const members = Array.from({ length: config.workers }, (_, rank) => `tab ${rank}`)
  const network = createMemoryNetwork(members)
  return Promise.all(
    members.map((self, rank) =>
      createRunWorker({
        ...{ run: 'counted', config, self, roster: { number: 1, members } },
        load: createDatasetLoader(),
        transport: network.transport(self),
        backend: rank === 0 ? gpu : backends.simd,
        onEvent() {},
        renewRoster() {},
        ...options,
      }),
    ),
  )
}

const countInTab = (config: RunConfig, gpu?: Backend) =>
  perStep((onPaused) => createMixedRoom(config, { onPaused }, gpu))

it.each([
  ...Object.keys(dense),
  'GMC with top-k',
  'GMC+ with sampled top-k',
  'GT-Muon with 4 bits',
])('a tab reads back once in a round: %s', async (name) => {
  const config = configOf({ ...(dense[name] ?? compressed[name]), workers: 2, steps: STEPS + 3 })
  expect((await countInTab(config)).readBacks).toBe(1)
})

describe('a step of the CIFAR-10 run', () => {
  // Counts do not depend on what shaders compute, and a software adapter would need minutes for
  // ResNet20. So this device has empty shaders, which no self-test would pass.
  let gpu: Backend
  beforeAll(async () => {
    faults.miscompile = () => '@compute @workgroup_size(1) fn main() {}'
    const backend = await openBackend(await chooseBackend('wgsl'))
    gpu = {
      ...backend,
      runner: (...options) => ({ ...backend.runner(...options), prepare: async () => null }),
    }
    return () => delete faults.miscompile
  })
  const BATCH_BYTES = 2 * 32 * 32 * 3
  const getConfig = (settings: object): RunConfig => ({
    ...resolveConfig(parseChoices({ recipe: 'cifar10-resnet20', workers: 4, ...settings })).config,
    ...{ dataset: 'shapes10', trainImages: 400, testImages: 10, batchSize: 2, steps: STEPS + 3 },
    ...{ evaluateEvery: 0, freezeBatchNorm: 0, calibrationImages: 4, calibrateEvaluations: false },
  })

  it.each([{}, { compressor: 'low-rank' }])('in a tab on a ring, with %j', async (settings) => {
    // The clock stands still, so this alone makes every step copy its model.
    const isSnapshotDue = vi
      .spyOn(RecoverableDevice.prototype, 'isSnapshotDue')
      .mockReturnValue(true)
    onTestFinished(() => isSnapshotDue.mockRestore())
    const counts = await countInTab(getConfig(settings), gpu)
    expect(counts.readBacks).toBe(1)
    expect(counts.dispatches).toBeLessThanOrEqual(240)
    expect(counts.uploadedBytes - BATCH_BYTES).toBeLessThanOrEqual(450_000)
  })

  it('simulated with low rank, where all workers share one read-back and their dispatches', async () => {
    const config = getConfig({ compressor: 'low-rank' })
    const counts = await perStep(async (onPaused) => [
      await createSimulation({ run: 'counted', config, backend: gpu, onPaused }),
    ])
    expect(counts.readBacks).toBeLessThanOrEqual(1)
    expect(counts.dispatches).toBeLessThanOrEqual(240)
    expect(counts.uploadedBytes / 4).toBeLessThanOrEqual(20_000)
  })
})

it('a GPU and a CPU keep one common model with D-Muon', async () => {
  const config = configOf({ algorithm: { id: 'd-muon' }, workers: 2, steps: 8, learningRate: 0.05 })
  const distances: (number | null)[] = []
  const models: Float32Array[] = []
  const workers = await createMixedRoom(config, {
    onEvent: (event) =>
      void (event.type === 'evaluation' && distances.push(event.consensusDistance)),
    onInsight: (insight) => void (insight.type === 'models' && models.push(insight.own)),
  })
  await Promise.all(workers.map((worker) => worker.run()))
  expect(distances).toEqual([0, 0])
  expect(models[0]).toEqual(models[1])
})

it('the guard finds a huge message that stayed on the GPU, and the run says so', async () => {
  const config = configOf({ model: 'logistic', algorithm: everyStep, workers: 3, steps: 14 })
  let runnerCount = 0
  const backend: Backend = {
    ...backends.wgsl,
    runner(...options) {
      const runner = backends.wgsl.runner(...options)
      if (runnerCount++ > 0) return runner
      return {
        ...runner,
        async gradient(parameters, batch, into) {
          await runner.gradient(parameters, batch, into)
          into.scale(1e9)
        },
      }
    },
  }
  const { events } = await trainAndCollect(config, backend)
  expect(JSON.stringify(events)).toContain('far larger than usual')
  const honest = await trainAndCollect(config, backends.wgsl)
  expect(JSON.stringify(honest.events)).not.toContain('far larger than usual')
})

const fedavg = { model: 'logistic', algorithm: { id: 'fedavg', localSteps: 2 } } as const
const compared: Record<string, RunConfigInput> = {
  ...dense,
  'lost messages on a time-varying graph': {
    model: 'logistic',
    algorithm: everyStep,
    dropRate: 0.3,
    topology: 'one-peer-exponential',
  },
  'an all-gather that forwards': {
    ...fedavg,
    workers: 11,
    aggregation: 'all-gather',
    participation: 0.5,
  },
  'weighted workers of which some rest': {
    ...fedavg,
    aggregation: 'server',
    partition: 'dirichlet-uneven',
    trainImages: 600,
    participation: 0.5,
  },
  'GT-Muon with 4 bits': compressed['GT-Muon with 4 bits'],
  'GMC with signs, through a server': { ...compressed['GMC with sign'], aggregation: 'server' },
  'float16, which takes the way through the host': { ...fedavg, float16: true },
}

it.each(Object.keys(compared))(
  'a simulation on the GPU gives the model and the bytes of the CPU: %s',
  async (name) => {
    const config = configOf(compared[name])
    const found = await trainAndCollect(config, backends.wgsl)
    const expected = await expectSameAsOnCpu(config, found)
    const bytesIn = (events: MetricEvent[]) =>
      Object.fromEntries(
        events.flatMap((one) =>
          one.type === 'finished' ? [[one.rank, [one.sentBytes, one.serverScalars]]] : [],
        ),
      )
    expect(bytesIn(found.events)).toEqual(bytesIn(expected.events))
  },
)

it('a calibration reads back only the moments, once for each layer, and measures what the CPU does', async () => {
  const model = buildModel('resnet20-bn', { imageShape: [8, 8, 3], classes: 10 })
  const random = randomStream(1, 'rehearsal')
  // Two batches of different sizes.
  const examples = {
    images: Uint8Array.from({ length: 20 * 8 * 8 * 3 }, () => random.integer(256)),
    labels: new Uint8Array(20),
  }
  const table = Float32Array.from({ length: 3 * 256 }, (_, k) => (k % 256) / 64 - 2)
  const calibrateOn = async (backend: Backend) => {
    const runner = backend.runner(model)
    const parameters = runner.space.zeros()
    parameters.write(initialParameters(model, 1))
    await calibrate({ backend, runner, table, examples, average: async () => {} }, parameters)
    return (await runner.state?.read()) ?? new Float32Array()
  }
  // The first calibration also compiles its plans.
  await calibrateOn(backends.wgsl)
  const before = { ...driver }
  const statistics = await calibrateOn(backends.wgsl)

  const layerCount = model.nodes.filter(({ layer }) => layer.op === 'batch-norm').length
  // The state is also read before and after the calibration.
  expect(driver.readBacks - before.readBacks).toBe(layerCount + 2)
  expect(driver.readBytes - before.readBytes).toBe((2 + 2) * 4 * model.stateSize)
  expect(relativeError(statistics, await calibrateOn(backends.simd))).toBeLessThan(1e-4)
})

it('a nudged device gives the same results, and stops nudging once they have arrived', async () => {
  const gpu = await Gpu.open({ name: 'wgsl' })
  gpu.commands.isNudging = true
  const nudge = vi.spyOn(gpu.commands.device, 'pushErrorScope')
  const vector = gpu.createBackend(backends.wgsl.choice, 'plain').vectors(3).zeros()
  vector.write(Float32Array.of(1, 2, 3))
  expect(await vector.scale(2).read()).toEqual(Float32Array.of(2, 4, 6))
  expect(nudge).toHaveBeenCalled()
  nudge.mockClear()
  await sleep(20)
  expect(nudge).not.toHaveBeenCalled()
  gpu.close()
})

it('a simulation on the GPU still ends when it diverges', async () => {
  const config = { ...configOf({ algorithm: everyStep, steps: 30 }), learningRate: 1e38 }
  await expect(trainAndCollect(config, backends.wgsl)).rejects.toThrow('training diverged')
})

it('compressed updates in both directions and a calibration give the model of the CPU', async () => {
  const compression = {
    compressUpdates: true,
    compressor: { id: 'top-k', ratio: 0.5 },
    valueBits: 16,
    compressDownlink: true,
  } as const
  const config = configOf({
    algorithm: { id: 'diloco', localSteps: 2 },
    aggregation: 'server',
    ...compression,
    calibrationImages: 24,
  })
  await expectSameAsOnCpu(config, await trainAndCollect(config, backends.wgsl))
})
