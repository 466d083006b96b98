// How long does the main job take on devices with a core each, which share 100 Mbit/s equally? It
// measures gradient and optimizer here, rehearses the rounds by the simulator's clock, and prints
// CSV. Evaluations and the codec are left out.
//   npx tsx scripts/bench/workers.mts > docs/results/workers-time.csv

import { predictStepSeconds } from '../../src/cluster/limits/dry-run.ts'
import { measureRunSpeed, resolveConfig } from '../../src/engine/index.ts'

const configOf = (workers: number) =>
  resolveConfig({ recipe: 'cifar10-resnet20', backend: 'int16', workers }).config
const { secondsPerImage, secondsPerUpdate } = await measureRunSpeed(configOf(4))
console.log('workers,computingSeconds,seconds')
for (const workers of [1, 2, 4, 7, 16, 30]) {
  const config = configOf(workers)
  const computing = config.batchSize * secondsPerImage + secondsPerUpdate
  const link = { latencyMs: 5, bitsPerSecond: 100e6 / workers, downBitsPerSecond: 100e6 / workers }
  const step = await predictStepSeconds({
    config,
    gradientSeconds: new Array(workers).fill(computing),
    linksFrom: () => link,
  })
  console.log([workers, computing * config.steps, step * config.steps].map(Math.round).join())
}
process.exit()
