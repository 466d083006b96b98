// How much of a step would a GPU work? Real tabs exchange messages of the real size over WebRTC,
// but their dispatches are replaced by their estimated time on one GPU that all share. It needs
// `npm run gpu-drivers`. Settings follow as JSON:
//   npx tsx scripts/bench/gpu-share.mts [--tabs 4] [--steps 100] [--gpu "Radeon 780M"] [--recipe cifar10-resnet20] '{"valueBits":2}' ...

import { openCluster } from '../../src/cli/tabs/open-cluster.ts'
import { countSharedParameters } from '../../src/cluster/limits/dry-run.ts'
import {
  computeMean,
  type MetricEvent,
  parseChoices,
  resolveConfig,
  sum,
} from '../../src/engine/index.ts'
import {
  estimateStep,
  estimateVectorKernel,
  referenceGpus,
} from '../../src/extras/measure/bench/gpu-estimate.ts'
import { beginTable, machine, openLab, readFlags } from '../support/harness.mts'
import { pretendGpu } from './support/pretend-gpu.mjs'

const [{ tabs, steps, gpu: name, recipe }, variants] = readFlags({
  tabs: 4,
  steps: 100,
  gpu: 'Radeon 780M',
  recipe: 'cifar10-resnet20',
})
const gpu = referenceGpus.find((known) => known.name === name)
if (!gpu)
  throw new Error(
    `--gpu: got "${name}"; allowed: ${referenceGpus.map((known) => known.name).join(', ')}`,
  )
type Step = Extract<MetricEvent, { type: 'step' }>
const WARMUP = 20
const phases = ['computeMs', 'encodeMs', 'sendMs', 'waitMs', 'decodeMs', 'mixMs'] as const

const lab = await openLab()
console.log(machine())
const printRow = beginTable(
  'settings',
  'MB a step',
  'ms a step',
  'GPU: gradients',
  'GPU: all',
  'its share',
  'until read-back',
  'encode',
  'send',
  'wait',
  'decode',
  'mix',
)
for (const variant of variants.length > 0 ? variants : ['{}']) {
  // Shaders that a run needs only later would fail their self-test, so it never comes that far.
  const settings = {
    recipe,
    ...JSON.parse(variant),
    workers: tabs,
    backend: 'wgsl',
    steps: 100_000,
    evaluateEvery: 0,
  }
  const { config } = resolveConfig(parseChoices(settings))
  const estimates = await estimateStep({
    backend: 'wgsl',
    model: config.model,
    batch: config.batchSize,
    workers: 1,
  })
  const times = {
    stepMs: estimates[referenceGpus.indexOf(gpu)].ms,
    vectorMs: estimateVectorKernel(gpu, countSharedParameters(config)),
  }
  const cluster = await openCluster(lab.browser, { tabs })
  const events: Step[] = []
  let gpuMs = 0
  // The software adapter computes the self-test and the first steps, so its batches are small.
  for await (const event of cluster.train({ ...settings, batchSize: 2, testImages: 10 })) {
    if (event.type !== 'step') continue
    const threads = cluster.pages.flatMap((page) => page.workers())
    if (events.push(event as Step) === 1)
      await Promise.all(threads.map((thread) => thread.evaluate(pretendGpu, times)))
    if (events.filter(({ step }) => step === WARMUP + steps).length < tabs) continue
    gpuMs = sum(
      await Promise.all(threads.map((thread) => thread.evaluate<number>('self.gpuMsPerStep ?? 0'))),
    )
    break
  }
  await cluster.close()
  const [first, last] = [WARMUP, WARMUP + steps].map((at) =>
    events.filter(({ step }) => step === at),
  )
  const perStep = (of: (event: Step) => number) => (sum(last.map(of)) - sum(first.map(of))) / steps
  const stepMs = (1_000 * perStep(({ seconds }) => seconds)) / tabs
  const counted = events.filter(({ step }) => step > WARMUP && step <= WARMUP + steps)
  printRow(
    variant,
    perStep(({ payloadBytes }) => payloadBytes / 1e6).toFixed(2),
    stepMs.toFixed(0),
    (tabs * times.stepMs).toFixed(1),
    gpuMs.toFixed(1),
    `${((100 * gpuMs) / stepMs).toFixed(0)} %`,
    ...phases.map((phase) => computeMean(counted.map((event) => event[phase] ?? 0)).toFixed(1)),
  )
}
await lab.end()
