/* Who gets the model of a run without secure aggregation, and what that costs. */

import { expect, it } from 'vitest'
import type { Page } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { toTrainedModel } from '../../../cluster/index.ts'
import { createImageConfig, freshDevices } from '../../../cluster/terms/terms.fixture.ts'
import { buildModel, convertRhoToEpsilon, shapes10 } from '../../../engine/index.ts'
import { ownDataInRoom } from './index.ts'
import { ModelRelay } from './model-relay.ts'

const { world, enter, enterAll, start } = freshDevices(ownDataInRoom)
const { size, stateSize } = buildModel('cnn-tiny', { ...shapes10.manifest, classes: 2 })
const model = toTrainedModel(createImageConfig(), new Float32Array(size + stateSize))
const agree = (page: Page) => page.coordinator.terms.agree('pictures')

async function train(pages: Page[], settings = {}) {
  const relays = pages.map(({ room, coordinator }) => new ModelRelay(room, coordinator))
  await start(pages, settings)
  for (const page of pages) page.finish()
  await world.settle(2_000)
  expect(pages[0].state.phase).toBe('finished')
  for (const relay of relays) relay.share(model)
}

/** Lets a device enter. Returns a function that tells whether it has got the model. */
async function visit(device: string) {
  const { room, coordinator } = await enter(device)
  let hasModel = false
  new ModelRelay(room, coordinator).listen(() => {
    hasModel = true
  })
  return async () => {
    await world.settle(6_000)
    return hasModel
  }
}

it('a device that comes later gets the model only once all owners have agreed to it', async () => {
  const pages = await enterAll(['ada', 'ben'])
  pages.forEach(agree)
  await train(pages)
  const hasModel = await visit('student')
  expect(await hasModel()).toBe(false)
  agree(pages[0])
  expect(await hasModel()).toBe(false)
  expect(pages[1].coordinator.terms.getState().declined?.term).toBe('secureAggregation')
  agree(pages[1])
  expect(await hasModel()).toBe(true)
})

it('an agreement ends with the device that it was for', async () => {
  const [ada, ben] = await enterAll(['ada', 'ben'])
  agree(ada)
  await world.leave(ben)
  await world.settle(61_000)
  await train([ada])
  expect(await (await visit('ben'))()).toBe(false)
})

it('a model that was trained alone is charged when it leaves its device', async () => {
  const ada = await enter('ada')
  const { terms } = ada.coordinator
  terms.choose('pictures', { differentialPrivacy: true })
  await train([ada], { privacy: { id: 'dp', noiseMultiplier: 2.2 } })
  const hasModel = await visit('ben')
  expect([await hasModel(), terms.get('pictures').spentRho]).toEqual([false, 0])
  agree(ada)
  expect(await hasModel()).toBe(true)
  expect(convertRhoToEpsilon(terms.get('pictures').spentRho)).toBeCloseTo(3.92, 2)
})
