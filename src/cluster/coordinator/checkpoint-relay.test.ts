import { expect, it, vi } from 'vitest'
import { parseRunConfig, plainModelOf } from '../../engine/index.ts'
import { packWorker } from '../checkpoint/checkpoint.ts'
import { trainedIn, workersFrom } from '../model-files/models-of-runs.ts'
import { config, freshWorld } from './coordinator-world.fixture.ts'

const world = freshWorld()

it.each(['none', 'masks', 'noise'] as const)(
  'a state leaves its tab only in a run without protection, whatever the host asks for: %s',
  async (id) => {
    const run = parseRunConfig({ ...config, algorithm: { id: 'fedavg' }, privacy: { id } })
    const workers = workersFrom(trainedIn(run, new Float32Array(plainModelOf(run).size)), run)
    const pages = await world.join(3)
    const [host, other] = pages
    await Promise.all([host.coordinator.start(run), world.settle()])
    await world.allReady(pages)
    vi.useRealTimers()
    const sendData = vi.spyOn(other.room, 'sendData')
    const report = () => other.coordinator.onWorker({ type: 'saved', run: other.run, workers })

    const own = other.coordinator.saveOwn()
    report()
    expect(await own).toBe(workers[0])
    report()
    // Packing takes as long here as it would there.
    for (const worker of workers) await packWorker(worker)
    expect(sendData).toHaveBeenCalledTimes(id === 'none' ? 1 : 0)
    if (id !== 'none') await expect(host.coordinator.save(async () => {})).rejects.toThrow('stays on its device')
  },
)
