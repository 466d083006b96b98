// @module-tag long

import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import {
  LARGE_MODEL_SIZE,
  type LayerGraph,
  type MetricEvent,
  parseRunConfig,
  type WorkerState,
} from '../../engine/index.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { simd } from './cluster.fixture.ts'
import { createRunWorker } from './run-worker.ts'
import type { RunWorkerOptions } from './types.ts'

const width = Math.ceil(LARGE_MODEL_SIZE / 3_072)
const graph: LayerGraph = {
  file: 'wide.onnx',
  input: [32, 32, 3],
  normalization: 'dataset',
  steps: [
    { op: 'reshape', from: [0], shape: [3_072] },
    { op: 'dense', from: [1], out: width, tensors: [['hidden', [3_072, width]]] },
    { op: 'dense', from: [2], out: 10, tensors: [['head', [width, 10]]] },
  ],
}
const size = {
  workers: 2,
  steps: 2,
  batchSize: 2,
  trainImages: 20,
  testImages: 10,
  evaluateEvery: 0,
}
const config = parseRunConfig({
  ...size,
  model: 'own-layers',
  layers: JSON.stringify(graph),
  algorithm: { id: 'gt-dsgd' },
})
const hashesOf = ({ algorithm }: WorkerState) =>
  Object.entries(algorithm.vectors).map(([name, values]) => [
    name,
    createHash('sha1').update(values).digest('hex'),
  ])

it('a worker with a large model returns with that alone, keeps the trackers’ sum, and is saved a vector at a time', async () => {
  const members = ['a', 'b']
  const network = createMemoryNetwork(members)
  const events: MetricEvent[] = []
  const create = (self: string, options?: Partial<RunWorkerOptions>) =>
    createRunWorker({
      run: 'large',
      config,
      self,
      roster: { number: 1, members },
      transport: network.transport(self),
      load: createDatasetLoader(),
      backend: simd,
      renewRoster: () => {},
      onEvent: (event) => events.push(event),
      ...options,
    })
  let from: WorkerState | undefined
  const a = await create('a')
  const b = await create('b', {
    async onRoundEnd(save) {
      if (b.steps === 0) return
      from = await save()
      b.stop()
    },
  })
  const staying = a.run()
  await b.run()
  b.dispose()
  expect(Object.keys(from?.algorithm.vectors ?? {})).toEqual(['model'])

  const back = await create('b', {
    roster: { number: 1, members: ['b'] },
    worker: 1,
    from,
    joinsAs: 'returned',
  })
  for (const worker of [a, back]) worker.changeRoster({ number: 2, members }, 'b is back')
  expect(await Promise.all([staying, back.run()])).toEqual([true, true])
  expect(events.findLast((event) => event.type === 'evaluation')?.trackerError).toBeLessThan(1e-4)

  const parts = await Promise.all([0, 1, 2, 3].map(a.save))
  expect(parts.map(hashesOf)).toEqual([...hashesOf(await a.save()).map((one) => [one]), []])
  expect(parts.map(({ evaluated }) => evaluated !== null)).toEqual([true, false, false, false])
  for (const worker of [a, back]) worker.dispose()
})
