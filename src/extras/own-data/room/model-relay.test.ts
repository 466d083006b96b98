// @module-tag long

import { expect, it, vi } from 'vitest'
import {
  config,
  freshWorld,
  type Page,
} from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { toTrainedModel, writeSafetensors } from '../../../cluster/index.ts'
import { buildModel, shapes10, type TrainedModel } from '../../../engine/index.ts'
import { shareRecordings } from '../../classroom/assignments/share-recordings.ts'
import { ownDataInRoom } from './index.ts'
import { ModelRelay } from './model-relay.ts'

const world = freshWorld(ownDataInRoom)
const { size, stateSize } = buildModel('cnn-tiny', { ...shapes10.manifest, classes: 2 })
const taught = (value: number) =>
  toTrainedModel(
    { dataset: 'own', model: 'cnn-tiny', classNames: ['Cat', 'Dog'], imageSize: 32 },
    new Float32Array(size + stateSize).fill(value),
  )

function equip(page: Page) {
  const { room, coordinator } = page
  const heard: TrainedModel[] = []
  const relay = new ModelRelay(room, coordinator)
  relay.listen((trained) => heard.push(trained))
  return { relay, heard, room, page }
}

type Equipped = ReturnType<typeof equip>

const own: typeof config = {
  ...config,
  dataset: 'own',
  model: 'cnn-tiny',
  classNames: ['Cat', 'Dog'],
  imageSize: 32,
}

/** Trains with the pictures of these pages on a slow network, and lets them share their model. */
async function teach(host: Page, workers: Equipped[], model = taught(0.5)): Promise<void> {
  await begin(host, workers)
  for (const { page } of workers) page.finish()
  await world.settle(2_000)
  expect(host.state.phase).toBe('finished')
  for (const { relay } of workers) relay.share(model)
  await world.settle(4_000)
}

async function begin(host: Page, workers: Equipped[], run = own): Promise<void> {
  for (const { page } of workers)
    page.coordinator.updateAbout({ pictures: [{ key: 'aaaaaaaa', count: 9 }] })
  await world.settle(1_000)
  await host.coordinator.start(run)
  await world.settle(1_000)
  await world.allReady(workers.map(({ page }) => page))
  await world.settle(5_000)
}

async function enter(storage?: Page['storage']): Promise<Equipped> {
  const tab = equip(world.enter(storage))
  await world.settle(15_000)
  return tab
}

it.each([false, true])(
  'sends the model to all tabs that did not train; the host did not train either: %s',
  async (hostWatches) => {
    const tabs = (await world.slowRoom(5, 1)).map(equip)
    const workers = tabs.slice(hostWatches ? 1 : 0, 3)
    await teach(tabs[0].page, workers)
    expect(tabs.map(({ heard }) => heard)).toEqual(
      tabs.map((tab) => (workers.includes(tab) ? [] : [taught(0.5)])),
    )
  },
)

it('accepts no model from a tab that did not train, and removes a worker that sends an invalid one', async () => {
  const [host, worker, watcher] = (await world.slowRoom(3, 1)).map(equip)
  await begin(host.page, [worker])
  worker.page.finish()
  await world.settle(2_000)
  watcher.relay.share(taught(9))
  watcher.relay.storeModel({ run: worker.page.run }, writeSafetensors(taught(9)))
  await world.settle(1_000)
  watcher.room.sendData(host.page.id, 'model', writeSafetensors(taught(9)).buffer)
  // Once the only worker is removed, the watcher would be the right source.
  await world.settle(5_000)
  expect(host.heard).toEqual([])
  vi.spyOn(watcher.relay, 'findOffer').mockReturnValue(null)
  worker.relay.storeModel({ run: worker.page.run }, new Uint8Array(16))
  await world.settle(2_000)
  expect(host.heard).toEqual([])
  expect(host.room.getState().tabs.map(({ id }) => id)).toEqual([host.page.id, watcher.page.id])
})

it.each([1, 2, 3])(
  'gives a latecomer the model once, whoever is host by then and whoever still has it (seed %i)',
  { tags: 'long' },
  async (seed) => {
    const [host, worker, watcher] = (await world.slowRoom(3, seed)).map(equip)
    await teach(host.page, [host, worker])
    const late = await enter()
    await world.leave(host.page)
    const reloaded = await enter(host.page.storage)
    expect(reloaded.room.isHost).toBe(true)
    // Only tabs that did not train are left to have it.
    await world.leave(worker.page)
    await world.leave(reloaded.page)
    const again = await enter(host.page.storage)
    expect(again.room.isHost).toBe(true)
    const last = await enter()
    expect([watcher, late, reloaded, again, last].map(({ heard }) => heard.length)).toEqual([
      1, 1, 1, 1, 1,
    ])
    expect(last.heard).toEqual([taught(0.5)])
  },
)

it('sends no old model once the next run has begun, and sends the new one when it ends', async () => {
  const [host, watcher] = (await world.slowRoom(2, 1)).map(equip)
  await teach(host.page, [host])
  await host.page.coordinator.start(own)
  const late = await enter()
  await host.page.coordinator.stop()
  await world.settle(2_000)
  expect(late.heard).toEqual([])
  await teach(host.page, [host], taught(2))
  expect(late.heard).toEqual([taught(2)])
  expect(watcher.heard).toEqual([taught(0.5), taught(2)])
})

function equipForRecordings({ room }: Page) {
  const heard: number[][] = []
  const share = shareRecordings(room, async (file) => {
    heard.push([...file])
    return file[0] !== 13
  })
  return { share, heard, room }
}

it('brings the recording of one tab to all others, and removes a tab that sends nonsense', async () => {
  const pages = await world.join(3)
  const tabs = pages.map(equipForRecordings)
  tabs[0].share(new Uint8Array([1, 200]))
  tabs[1].share(new Uint8Array([2]))
  await world.settle()
  expect(tabs[0].heard).toEqual([[2]])
  expect(tabs[1].heard).toEqual([[1, 200]])
  expect(tabs[2].heard).toEqual([[1, 200], [2]])
  tabs[1].share(new Uint8Array([13]))
  await world.settle()
  expect(tabs[0].heard).toEqual([[2], [13]])
  expect(tabs[2].heard).toHaveLength(2)
  expect(pages[0].room.getState().tabs.find(({ id }) => id === pages[1].id)?.link).not.toBe('open')
})

it('a model with personal tensors never leaves its tab, whoever shares it', async () => {
  const [host, worker, watcher] = (await world.slowRoom(3, 1)).map(equip)
  const sendData = vi.spyOn(worker.room, 'sendData')
  await begin(host.page, [worker], { ...own, algorithm: { id: 'fedavg' }, personal: 'head' })
  worker.page.finish()
  await world.settle(2_000)
  expect(host.page.state.phase).toBe('finished')
  worker.relay.share(taught(0.5))
  await world.settle(4_000)
  expect(sendData).not.toHaveBeenCalled()
  expect([host.heard, watcher.heard]).toEqual([[], []])
})

it('does not ban the sender of a model if this tab fails to show it', async () => {
  const [host, guest] = (await world.slowRoom(2, 1)).map(equip)
  const banPeer = vi.spyOn(guest.room, 'banPeer')
  const fail = vi.fn(() => {
    throw new Error('an error of this tab')
  })
  guest.relay.listen(fail)
  await teach(host.page, [host])
  expect(fail).toHaveBeenCalledWith(taught(0.5))
  expect(banPeer).not.toHaveBeenCalled()
})
