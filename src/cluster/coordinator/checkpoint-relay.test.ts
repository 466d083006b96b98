import { setImmediate } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { buildBaseModel, parseRunConfig } from '../../engine/index.ts'
import { Transfers } from '../../p2p/room/transfers.ts'
import { packWorker } from '../checkpoint/checkpoint.ts'
import { createWorkersFromModel, toTrainedModel } from '../model-files/models-of-runs.ts'
import { config, freshWorld } from './coordinator-world.fixture.ts'

const world = freshWorld()

it.each(['none', 'secure-aggregation', 'dp'] as const)(
  'a state leaves its tab only in a run without protection, whatever the host asks for: %s',
  async (id) => {
    const run = parseRunConfig({ ...config, algorithm: { id: 'fedavg' }, privacy: { id } })
    const workers = createWorkersFromModel(
      toTrainedModel(run, new Float32Array(buildBaseModel(run).size)),
      run,
    )
    const pages = await world.join(3)
    const [host, other] = pages
    await Promise.all([host.coordinator.start(run), world.settle()])
    await world.allReady(pages)
    const sendData = vi.spyOn(other.room, 'sendData')
    const report = () => other.coordinator.onWorkerEvent({ type: 'saved', run: other.run, workers })

    const own = other.coordinator.saveOwn()
    report()
    expect(await own).toBe(workers[0])

    // A modified host orders a save, which its own `save` would refuse.
    await Promise.all([host.coordinator.pause(), world.settle()])
    for (const page of pages) page.trainToLimit()
    await world.settle()
    host.coordinator.setSaving({ isSaving: true })
    await world.settle()
    report()
    // Packing takes as long here as it would there.
    let isPacked = false
    void packWorker(workers[0]).then(() => {
      isPacked = true
    })
    await until(() => isPacked)
    await world.settle()
    expect(sendData).toHaveBeenCalledTimes(id === 'none' ? 1 : 0)
    if (id !== 'none')
      await expect(host.coordinator.save(async () => {})).rejects.toThrow('stays on its device')
  },
)

const twoWorkers = parseRunConfig({ ...config, workers: 2 })
const states = createWorkersFromModel(
  toTrainedModel(twoWorkers, new Float32Array(buildBaseModel(twoWorkers).size)),
  twoWorkers,
)
const packed = await new Blob(await packWorker(states[0])).arrayBuffer()

/**
 * Lets files be packed and read, which takes real time, while less than a millisecond passes in the
 * room for each turn.
 */
async function until(condition: () => boolean): Promise<void> {
  for (let turn = 0; turn < 20_000 && !condition(); turn++) {
    await setImmediate()
    await world.settle(0.1)
  }
}

it.each([0, 20, 45])(
  'a checkpoint that is opened %i ms after another change of the room reaches its workers',
  async (ms) => {
    const [host, other] = await world.join(2)
    host.coordinator.updateAbout({ browser: 'Firefox 150' })
    await world.settle(ms)
    const opened = host.coordinator.start(twoWorkers, states)
    await until(() => other.types().includes('restore'))
    await opened
    expect([host.types(), other.types()]).toEqual([0, 1].map(() => ['prepare', 'restore']))
  },
)

it('during a save, the host takes nothing from tabs that only watch, and keeps none of their bytes', async () => {
  const [host, worker] = await world.running(2)
  const watchers = await world.join(4)
  const written = vi.fn(async (_: readonly unknown[]) => {})
  const saving = host.coordinator.save(written)
  await world.settle()
  for (const page of [host, worker]) page.trainToLimit()
  await world.settle()
  expect(worker.types()).toContain('save')

  const admit = vi.spyOn(Transfers.prototype, 'admit')
  for (const { room } of watchers) room.sendData(host.id, 'worker', packed.slice())
  await world.settle()
  expect(admit.mock.results.map(({ value }) => value)).toEqual([null, null, null, null])
  expect(host.room.unfinishedBytes).toBe(0)
  admit.mockRestore()

  for (const page of [host, worker])
    page.coordinator.onWorkerEvent({ type: 'saved', run: page.run, workers: [states[page.rank]] })
  await until(() => written.mock.calls.length > 0)
  expect(written).toHaveBeenCalled()
  await Promise.all([saving, world.settle()])
  expect(written.mock.calls[0][0]).toHaveLength(2)
  expect(host.room.getState().tabs).toHaveLength(6)
})
