import { expect, it } from 'vitest'
import { resolveConfig } from '../../engine/index.ts'
import { runCluster, simd } from '../worker/cluster.fixture.ts'
import { createSimulation, saveAllWorkers, simulate } from './simulation.ts'

const small = { model: 'logistic', trainImages: 80, testImages: 10, batchSize: 2, steps: 12 }
const configOf = (settings: object) => resolveConfig({ ...small, ...settings }).config

it.each([
  [{ algorithm: 'gt-dsgd', valueBits: 4 }, 5, 5],
  [{ algorithm: 'fedadam', localSteps: 4, aggregation: 'server' }, 5, 8],
  [{ algorithm: 'fedavg', localSteps: 2, secureAggregation: true }, 4, 4],
])(
  '%j that loses a worker at step %i is a room that it leaves at %i',
  async (settings, removeWorkerAt, step) => {
    const config = configOf({ ...settings, removeWorkerAt })
    const { summary } = await simulate({ run: 'removal', config, backend: simd })
    expect(summary.status).toBe('finished')
    expect(summary.workers.map(({ steps }) => steps)).toEqual([12, 12, 12, step])
    const room = await runCluster(configOf(settings), [{ step, what: 'leave', worker: 3 }])
    expect(summary.parametersSha256).toBe(room.summary.parametersSha256)
  },
)

it.each([4, 8])('a checkpoint at step %i ends as the whole run does', async (step) => {
  const config = configOf({ algorithm: 'gt-dsgd', removeWorkerAt: 4 })
  const options = { run: 'removal', config, backend: simd }
  const paused = Promise.withResolvers<number>()
  const simulation = await createSimulation({ ...options, onPaused: paused.resolve })
  simulation.runUntil(step)
  const running = simulation.run()
  await paused.promise
  const saved = await saveAllWorkers(simulation)
  simulation.dispose()
  await running
  const [resumed, whole] = [await simulate({ ...options, saved }), await simulate(options)]
  expect(resumed.summary.parametersSha256).toBe(whole.summary.parametersSha256)
})

it.each([
  [{ removeWorkerAt: 13 }, 'allowed: at most 12'],
  [{ removeWorkerAt: 1, workers: 1 }, 'too few would be left'],
])('refuses %j', (settings, message) => expect(() => configOf(settings)).toThrow(message))
