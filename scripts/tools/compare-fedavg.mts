// Writes a FedAvg run of the lab for docs/compare/fedavg.py, which repeats it in PyTorch: npx tsx
// scripts/tools/compare-fedavg.mts FOLDER
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { createSimulation } from '../../src/cluster/simulation/simulation.ts'
import { BatchStream, chooseBackend, openBackend, parseRunConfig } from '../../src/engine/index.ts'
import { openDataset, writeTask, writeValues } from '../support/pytorch-task.mts'

const config = parseRunConfig({
  algorithm: { id: 'fedavg', localSteps: 10 },
  dataset: 'cifar10',
  model: 'cnn-tiny',
  workers: 8,
  alpha: 0.5,
  trainImages: 10_000,
  testImages: 2_000,
  steps: 600,
  batchSize: 32,
  learningRate: 0.05,
  augment: false,
  evaluateEvery: 100,
  evaluateAveraged: 'always',
})

const folder = process.argv[2]
if (!folder) throw new Error('name the folder to write to')
for (const [rank, size] of (await writeTask(folder, config)).entries())
  await writeValues(folder, `order-${rank}.u32`, orderOf(size, rank))

const accuracies = new Map<number, number>()
const simulation = await createSimulation({
  run: 'compare',
  config,
  dataAccess: { openDataset },
  backend: await openBackend(await chooseBackend('simd')),
  onEvent(event) {
    if (event.type === 'evaluation' && event.rank === 0 && event.averagedAccuracy !== null)
      accuracies.set(event.step, event.averagedAccuracy)
  },
})
await simulation.run()
simulation.dispose()
await writeFile(path.join(folder, 'accuracies.json'), JSON.stringify([...accuracies]))
console.log(
  [...accuracies]
    .map(([step, accuracy]) => `step ${step}: ${(100 * accuracy).toFixed(1)} %`)
    .join('\n'),
)

/**
 * Returns the places of the images in a worker's shard, batch after batch. They travel through a
 * stream of batches as images of four bytes.
 */
function orderOf(size: number, worker: number): Uint32Array {
  const labels = new Uint8Array(size)
  const places = Uint32Array.from(labels, (_, place) => place)
  const stream = new BatchStream(
    { images: new Uint8Array(places.buffer), labels },
    new Float32Array(0),
    { ...config, worker },
  )
  const order = new Uint32Array(config.steps * config.batchSize)
  for (let step = 0; step < config.steps; step++) {
    const { images } = stream.take()
    if (images instanceof Float32Array) throw new TypeError('expected stored images')
    order.set(
      new Uint32Array(images.bytes.buffer, images.bytes.byteOffset, config.batchSize),
      step * config.batchSize,
    )
  }
  return order
}
