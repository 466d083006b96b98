// How long does the host need for a simulated round if the GPU takes no time? Dawn's null backend
// validates every command and computes nothing, so all results are zeros. Settings follow as JSON:
//   npx tsx scripts/bench/host-time.mts [--steps 120] '{"algorithm":"gt-dsum"}' ...

import { simulate } from '../../src/cluster/simulation/simulation.ts'
import {
  type Backend,
  chooseBackend,
  openBackend,
  parseChoices,
  resolveConfig,
} from '../../src/engine/index.ts'
import { beginTable, machine, readFlags } from '../support/harness.mts'

const [{ steps }, variants] = readFlags({ steps: 120 })
const WARMUP = 40
/** The null backend has only 512 MB of memory. */
const BATCH_SIZE = 8

process.env.DAWNNODE_BACKEND = 'null'
const gpu = await openBackend({ ...(await chooseBackend('wgsl')), hardware: true })
GPUBuffer.prototype.getMappedRange = (_start, bytes) => new ArrayBuffer(bytes ?? 0)
/** Zeros would fail the self-test. */
const backend: Backend = {
  ...gpu,
  runner: (...options) => ({ ...gpu.runner(...options), prepare: async () => null }),
}

console.log(machine())
const printRow = beginTable('settings', 'ms of CPU time a step')
for (const variant of variants.length > 0 ? variants : ['{}']) {
  const { config } = resolveConfig(
    parseChoices({ recipe: 'cifar10-resnet20', workers: 4, ...JSON.parse(variant) }),
  )
  const cpuMs: number[] = []
  await simulate({
    run: 'host-time',
    config: {
      ...config,
      ...{ dataset: 'shapes10', trainImages: 4_000, testImages: 10, calibrationImages: 0 },
      ...{
        batchSize: BATCH_SIZE,
        steps: WARMUP + steps + 10,
        evaluateEvery: 0,
        freezeBatchNorm: 0,
      },
    },
    backend,
    onEvent(event) {
      if (event.type !== 'step' || event.rank !== 0) return
      const { user, system } = process.threadCpuUsage()
      cpuMs[event.step] = (user + system) / 1_000
    },
  })
  printRow(variant, ((cpuMs[WARMUP + steps] - cpuMs[WARMUP]) / steps).toFixed(2))
}
process.exit(0)
