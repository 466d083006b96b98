/* Rooms whose pages are on several devices, and have images of their own. */

import { beforeEach } from 'vitest'
import { type MetricEvent, parseRunConfig, type RunConfigInput } from '../../engine/index.ts'
import { backend, facts, freshWorld, type Page } from '../coordinator/coordinator-world.fixture.ts'
import { stepEvent } from '../results/events.fixture.ts'
import type { RoomExtra } from '../tab/room-extra.ts'
import { type ChargeStore, createMemoryChargeStore } from './ledger.ts'

const BATCHES_PER_PASS = 5

export const createImageConfig = (settings: RunConfigInput = {}) =>
  parseRunConfig({
    dataset: 'own',
    classNames: ['a', 'b'],
    model: 'cnn-tiny',
    algorithm: { id: 'fedavg' },
    steps: 20,
    workers: 3,
    ...settings,
  })

export function freshDevices(extra?: RoomExtra) {
  const world = freshWorld({ ...extra, hasDataFor: () => true })
  const chargeStores = new Map<string, ChargeStore>()
  beforeEach(() => chargeStores.clear())

  async function enter(device: string, storage?: Map<string, string>, roomId = 'room') {
    const chargeStore = chargeStores.get(device) ?? createMemoryChargeStore()
    chargeStores.set(device, chargeStore)
    const page = world.enter(storage, { roomId, deviceSecret: device, chargeStore })
    await world.settle(1_000)
    return page
  }

  return {
    world,
    enter,
    async enterAll(devices: string[]) {
      const pages: Page[] = []
      for (const device of devices) pages.push(await enter(device))
      return pages
    },
    /** Starts a run, and lets every worker that has not declined it get ready. */
    async start(pages: Page[], settings?: RunConfigInput) {
      await pages[0].coordinator.start(createImageConfig(settings))
      await world.settle()
      for (const page of pages) reportReady(page)
      await world.settle()
    },
  }
}

export const reportReady = (page: Page, batchesPerPass = BATCHES_PER_PASS) =>
  page.coordinator.onWorkerEvent({
    type: 'ready',
    run: page.run,
    browser: 'Chrome 156',
    backend,
    ...facts,
    batchesPerPass,
  })

export const createStep = (page: Page, step: number, batchesPerPass = BATCHES_PER_PASS) =>
  ({ ...stepEvent(Math.max(0, page.rank), step), epoch: step / batchesPerPass }) as MetricEvent
