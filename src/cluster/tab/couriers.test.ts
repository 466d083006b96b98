import { expect, it } from 'vitest'
import { buildModel, shapes10, type TrainedModel } from '../../engine/index.ts'
import { freshWorld, type Page } from '../coordinator/coordinator-world.fixture.ts'
import { trainedIn } from '../model-files/index.ts'
import { ModelCourier, RecordingCourier } from './couriers.ts'

const world = freshWorld()
const { size, stateSize } = buildModel('cnn-tiny', { ...shapes10.manifest, classes: 2 })
const taught = (value: number) =>
  trainedIn(
    { dataset: 'own', model: 'cnn-tiny', classNames: ['Cat', 'Dog'], pictureSize: 32 },
    new Float32Array(size + stateSize).fill(value),
  )

function equip({ room, coordinator }: Page) {
  const heard: TrainedModel[] = []
  const courier = new ModelCourier(room, coordinator, (trained) => heard.push(trained))
  return { courier, heard, room }
}

it.each([false, true])('gives all who only watch the model of those who trained; the host watches, too: %s', async (hostWatches) => {
  const pages = await world.join(3)
  if (hostWatches) pages[0].coordinator.decide({ assignment: { order: [], sitOut: [pages[0].id] } })
  await world.settle()
  await world.start(pages[1])
  await world.allReady(pages)
  pages.push(...(await world.join(2)))
  const tabs = pages.map(equip)
  const isWorker = pages.map(({ id }) => pages[0].coordinator.isWorker(id))
  expect(isWorker).toEqual([!hostWatches, true, true, false, false])
  for (const [i, { courier }] of tabs.entries()) if (isWorker[i]) courier.share(taught(0.5))
  await world.settle()
  expect(tabs.map(({ heard }) => heard.length)).toEqual(isWorker.map((trained) => (trained ? 0 : 1)))
  expect(tabs[3].heard).toEqual([taught(0.5)])

  // A tab that only watches has no model to share, so the host ignores it.
  tabs[4].room.sendData(pages[0].id, 'model', new Uint8Array(16).buffer)
  tabs[4].courier.share(taught(9))
  await world.settle()
  expect(tabs.every(({ heard }) => heard.length <= 1)).toBe(true)
  // A worker that sends nonsense is removed from the room.
  if (!hostWatches) return
  tabs[1].room.sendData(pages[0].id, 'model', new Uint8Array(16).buffer)
  await world.settle()
  expect(pages[0].room.getState().tabs.find(({ id }) => id === pages[1].id)?.link).not.toBe('open')
})

function equipForRecordings({ room }: Page) {
  const heard: number[][] = []
  const courier = new RecordingCourier(room, async (file) => {
    heard.push([...file])
    return file[0] !== 13
  })
  return { courier, heard, room }
}

it('brings the recording of one tab to all others, and removes a tab that sends nonsense', async () => {
  const pages = await world.join(3)
  const tabs = pages.map(equipForRecordings)
  tabs[0].courier.share(new Uint8Array([1, 200]))
  tabs[1].courier.share(new Uint8Array([2]))
  await world.settle()
  expect(tabs[0].heard).toEqual([[2]])
  // The sender hears its own again, and knows it.
  expect(tabs[1].heard).toEqual([[1, 200], [2]])
  expect(tabs[2].heard).toEqual([[1, 200], [2]])
  tabs[1].courier.share(new Uint8Array([13]))
  await world.settle()
  expect(tabs[2].heard).toHaveLength(2)
  expect(pages[0].room.getState().tabs.find(({ id }) => id === pages[1].id)?.link).not.toBe('open')
})
