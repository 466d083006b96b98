/*
 * The main recipes in real tabs on WebGPU: GT-Muon with quantized gossip and sketches over WebRTC.
 * The same run on the CPU is the reference.
 */

import { CONFIG_VERSION, type MetricEvent, type RunConfigInput } from '../src/engine/index.ts'
import { expect, passOffAsHardware, shareRoom, test } from './lab-fixture.ts'

const tabs = shareRoom(2, { watched: 1 })

/**
 * Tiny batches, because the software adapter is slow. The last three of the four steps have a
 * frozen BatchNorm.
 */
const resnet = {
  version: CONFIG_VERSION,
  recipe: 'cifar10-resnet20',
  dataset: 'shapes10',
  trainImages: 40,
  testImages: 10,
  steps: 4,
  batchSize: 2,
  calibrationImages: 4,
  evaluateEvery: 0,
  preferInt16: false,
  links: 'webrtc',
}
const vit = { ...resnet, recipe: 'cifar10-vit', steps: 2, batchSize: 1, calibrationImages: 0 }
const block = [{ op: 'conv', out: 16, stride: 2 }, { op: 'batch-norm' }, { op: 'relu' }]
const smallNetwork = {
  ...resnet,
  model: 'own-layers',
  layers: JSON.stringify([...block, ...block, { op: 'mean-pool' }]),
}

/**
 * Relative differences from the CPU. The first gradient differs by about 1e-6. Muon and
 * quantization then amplify rounding errors: with BatchNorm, later gradients differ by up to 3.4 %,
 * and losses by up to 0.5 %.
 */
const tolerances = { firstGradient: 1e-3, gradients: 0.15, trainingLosses: 0.02, testLosses: 0.02 }
type Measure = keyof typeof tolerances
const allMeasures = Object.keys(tolerances) as Measure[]

async function train(settings: object, backend: RunConfigInput['backend']) {
  const [host] = tabs
  await host.showsNextRun(() => host.start({ ...settings, backend }))
  for (const tab of tabs) await tab.waitForPhase('finished', 540_000)
  const [summary, otherSummary] = await Promise.all(tabs.map((tab) => tab.summary()))
  if (!summary) throw new Error('a finished run has no summary')
  expect(summary).toMatchObject({
    simulated: false,
    config: { algorithm: { id: 'gt-muon' }, compressUpdates: true, valueBits: 4 },
  })
  expect(otherSummary?.parametersSha256).toBe(summary.parametersSha256)
  return { summary, measures: collectMeasures(await host.metrics()) }
}

function collectMeasures(metrics: MetricEvent[]): Record<Measure, number[]> {
  const events = metrics.toSorted((a, b) => a.rank - b.rank)
  const sketches = events.filter((event) => event.type === 'sketch')
  const decodeGradient = ({ gradient }: { gradient: string }) => [
    ...new Float32Array(Uint8Array.from(Buffer.from(gradient, 'base64')).buffer),
  ]
  return {
    firstGradient: sketches.filter(({ step }) => step === 1).flatMap(decodeGradient),
    gradients: sketches.flatMap(decodeGradient),
    trainingLosses: events.flatMap((event) => (event.type === 'step' ? event.loss : [])),
    testLosses: events.flatMap((event) =>
      event.type === 'evaluation' ? [event.loss, event.averagedLoss ?? 0] : [],
    ),
  }
}

/** Trains on the CPU and then on this backend, and returns the summary of the second run. */
async function expectAsOnCpu(
  settings: object,
  backend: RunConfigInput['backend'],
  compared = allMeasures,
) {
  const onCpu = await train(settings, 'simd')
  const { summary, measures } = await train(settings, backend)
  expect(summary.sentBytes.byKind).toEqual(onCpu.summary.sentBytes.byKind)
  // A run takes the plain kernels if the fast ones fail, which on a GPU must not go unnoticed.
  if (process.env.TABSWARM_REAL_GPU && backend === 'wgsl')
    for (const { reason } of summary.workers) expect(reason).toMatch(/with (un|auto)tuned kernels$/)
  for (const name of compared) {
    const expected = onCpu.measures[name]
    const differences = expected.map((value, i) => measures[name][i] - value)
    expect
      .soft(Math.hypot(...differences) / Math.hypot(...expected), name)
      .toBeLessThan(tolerances[name])
  }
  return summary
}

const onWgsl = { backend: 'wgsl', adapter: expect.any(String) }

test('two tabs train a small network on wgsl as on the CPU, and the dashboard shows the adapter and the self-test @core', async () => {
  const summary = await expectAsOnCpu(smallNetwork, 'wgsl')
  expect(summary).toMatchObject({ config: { freezeBatchNorm: 0.75 }, workers: [onWgsl, onWgsl] })
  for (const { selfTest } of summary.workers) expect(selfTest?.gradient).toBeLessThan(1e-2)
  const [{ measured, sentByKind }] = await tabs[0].links()
  expect(sentByKind.tracker).toBeGreaterThan(0)
  expect(measured?.sent, 'what WebRTC has counted').toBeGreaterThan(
    sentByKind.tracker + sentByKind.model,
  )

  await tabs[0].page.getByRole('button', { name: 'Details' }).click()
  const line = tabs[0].page.locator('.member-backend').first()
  for (const text of ['wgsl', 'self-test passed']) await expect(line).toContainText(text)
  if (process.env.TABSWARM_REAL_GPU) await expect(line).not.toContainText(/software/i)
  else await expect(line).toContainText(/software/i)
})

test('two tabs train ResNet20 on wgsl as on the CPU, through the freeze of BatchNorm', async () => {
  const summary = await expectAsOnCpu(resnet, 'wgsl')
  expect(summary).toMatchObject({
    config: { model: 'resnet20-bn', freezeBatchNorm: 0.75 },
    workers: [onWgsl, onWgsl],
  })
})

test('two tabs train the ViT on wgsl as on the CPU', async () => {
  expect(await expectAsOnCpu(vit, 'wgsl')).toMatchObject({
    config: { model: 'vit' },
    workers: [onWgsl, onWgsl],
  })
})

test('two tabs train a small network on the webgpu backend of TensorFlow.js as on the CPU', async () => {
  // TensorFlow.js makes no sketches.
  const { workers } = await expectAsOnCpu(smallNetwork, 'webgpu', ['trainingLosses', 'testLosses'])
  expect(workers).toMatchObject([{ backend: 'webgpu' }, { backend: 'webgpu' }])
})

// This test comes last, because it changes what `auto` chooses in the second tab.
test('a tab on the CPU and a tab on the GPU train as two on the CPU do', async () => {
  const [host, gpuTab] = tabs
  // A long run makes the tab measure its GPU. The stored result is then changed, so that the GPU
  // wins after a reload.
  await passOffAsHardware(gpuTab.page.workers()[0])
  await host.showsNextRun(() =>
    host.start({ ...smallNetwork, steps: 1_000_000, backend: 'auto' } as RunConfigInput),
  )
  await host.waitForPhase('running')
  await host.call('stop')
  for (const tab of tabs) await tab.waitForPhase('stopped')
  await gpuTab.page.evaluate(async () => {
    for (const [key, tuning] of Object.entries(await window.lab.tunings()))
      await window.lab.tunings({
        [key]: { ...(tuning as object), cpuMs: 1e6, measuredAtMs: Date.now() },
      })
  })
  const [worker] = await Promise.all([gpuTab.page.waitForEvent('worker'), gpuTab.page.reload()])
  await passOffAsHardware(worker)
  for (const tab of [gpuTab, host]) await expect.poll(() => tab.memberCount()).toBe(2)

  const { workers } = await expectAsOnCpu(smallNetwork, 'auto')
  expect(workers).toMatchObject([{ backend: 'simd' }, onWgsl])
})
