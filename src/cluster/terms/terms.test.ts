import { describe, expect, test } from 'vitest'
import { convertRhoToEpsilon, tryResolveConfig } from '../../engine/index.ts'
import { phases } from '../coordinator/coordinator-world.fixture.ts'
import { addProtection, findStrictestTerms } from './proposal.ts'
import { createImageConfig, createStep, freshDevices, reportReady } from './terms.fixture.ts'

const { world, enter, enterAll, start } = freshDevices()
const masked = { privacy: { id: 'secure-aggregation' } }
// Four passes with this noise have an epsilon of 3.9.
const noisy = (noiseMultiplier = 2.2) => ({
  privacy: { id: 'secure-aggregation-and-dp', noiseMultiplier },
})
const choose = (page, terms) => page.coordinator.terms.choose('pictures', terms)
const agree = (page) => page.coordinator.terms.agree('pictures')
const listRefusals = (page) =>
  [...page.coordinator.getState().tabs.values()].map(({ declined }) => declined?.term ?? null)
async function stop(pages) {
  await pages[0].coordinator.stop()
  await world.settle()
}

test('data that a later tab opens brings its terms, and never weakens those of the tab', async () => {
  const [earlier, later, strict] = await enterAll(['ada', 'ada', 'ada'])
  choose(earlier, { differentialPrivacy: true, maxEpsilon: 8 })
  earlier.coordinator.terms.spend('pictures', 0.25)
  choose(strict, { maxEpsilon: 2 })
  for (const { coordinator } of [later, strict])
    coordinator.terms.restore('pictures', earlier.coordinator.terms.getStored('pictures'))
  const dataTerms = earlier.coordinator.terms.get('pictures')
  expect(later.coordinator.terms.get('pictures')).toEqual(dataTerms)
  expect(strict.coordinator.terms.get('pictures')).toEqual({
    secureAggregation: true,
    agreedDevices: [],
    differentialPrivacy: true,
    maxEpsilon: 2,
    spentRho: 0.25,
  })
})

describe('secure aggregation', () => {
  test('the tabs of one device are asked nothing', async () => {
    const pages = await enterAll(['ada', 'ada'])
    await start(pages)
    expect(phases(pages)).toEqual(['running', 'running'])
  })

  test('a published data set is asked nothing', async () => {
    const pages = await enterAll(['ada', 'ben'])
    choose(pages[1], { differentialPrivacy: true })
    await start(pages, { dataset: 'shapes10', classNames: undefined })
    expect(phases(pages)).toEqual(['running', 'running'])
  })

  test('two devices train once each owner has agreed, and every tab sees who has not', async () => {
    const pages = await enterAll(['ada', 'ben'])
    await start(pages)
    expect(phases(pages)).toEqual(['failed', 'failed'])
    expect(pages.flatMap((page) => page.types())).not.toContain('prepare')
    for (const page of pages)
      expect(listRefusals(page)).toEqual(['secureAggregation', 'secureAggregation'])

    agree(pages[0])
    await start(pages)
    expect(pages[0].state.message).toMatch(/^Tab 2: it has declined, because there is no secure/)
    expect(listRefusals(pages[0])).toEqual([null, 'secureAggregation'])

    agree(pages[1])
    await start(pages)
    expect(phases(pages)).toEqual(['running', 'running'])
  })

  test('an agreement survives the reload of either tab, and holds for no other room', async () => {
    const [ada, ben] = await enterAll(['ada', 'ben'])
    agree(ada)
    await world.leave(ben)
    await world.settle(5_000)
    await enter('ben')
    const hasAgreedIn = async (roomId) =>
      (await enter('ada', new Map(ada.storage), roomId)).coordinator.terms.hasAgreed('pictures')
    expect(ada.coordinator.terms.hasAgreed('pictures')).toBe(true)
    expect([await hasAgreedIn('room'), await hasAgreedIn('another')]).toEqual([true, false])
  })

  test('a device that comes after the agreement neither joins nor ends the run, but stops the next', async () => {
    const pages = await enterAll(['ada', 'ben'])
    pages.forEach(agree)
    await start(pages)
    const visitor = await enter('cy')
    agree(visitor)
    await world.settle(2_000)
    expect(visitor.types()).toEqual([])
    expect(phases(pages)).toEqual(['running', 'running'])
    await stop(pages)
    await start([...pages, visitor])
    expect(listRefusals(visitor)).toEqual(['secureAggregation', 'secureAggregation', null])
  })

  test('masks count by devices, not by tabs', async () => {
    const pages = await enterAll(['ada', 'ada', 'ben'])
    await start(pages, masked)
    expect(pages[2].state.message).toContain('fewer than three devices')
    pages.push(await enter('cy'))
    await start(pages, masked)
    expect(phases(pages)).toEqual(Array(4).fill('running'))
  })

  test('a device that only watches is an audience too', async () => {
    const pages = await enterAll(['ada', 'ben'])
    pages[0].coordinator.changePlan({ assignment: { order: [], sitOut: [pages[1].id] } })
    await start(pages)
    expect(pages[0].state.phase).toBe('failed')
  })

  test('a device that comes late neither joins nor ends a run of one device', async () => {
    const pages = await enterAll(['ada', 'ada'])
    await start(pages)
    const visitor = await enter('ben')
    choose(visitor, { secureAggregation: false })
    await world.settle(2_000)
    expect(visitor.types()).toEqual([])
    expect(pages[0].state).toMatchObject({ phase: 'running', roster: { number: 1 } })
    const sibling = await enter('ada')
    expect(sibling.types()).toEqual(['prepare'])
  })
})

describe('differential privacy', () => {
  test('one owner’s tick holds against another tab’s run, also in one browser', async () => {
    const pages = await enterAll(['ada', 'ada'])
    choose(pages[1], { differentialPrivacy: true })
    await start(pages)
    expect(pages[1].types()).not.toContain('prepare')
    for (const page of pages)
      expect(page.state.message).toBe(
        'Tab 2: it has declined, because its data trains only with differential privacy.',
      )
  })

  test('a tick during a run takes the worker out of it', async () => {
    const pages = await enterAll(['ada', 'ada'])
    await start(pages)
    choose(pages[1], { differentialPrivacy: true })
    await world.settle()
    expect(pages[1].types().at(-1)).toBe('stop')
    expect(pages[0].state.roster?.members).toEqual([pages[0].id])
  })

  test('another device chooses neither an earlier trainer nor the order of the batches', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    choose(pages[1], { differentialPrivacy: true })
    await start(pages, { ...noisy(), earlierTrainer: true })
    expect(pages[0].state.message).toMatch(/^Tab 2: it has declined/)

    pages[0].coordinator.startFromCheckpoint(createImageConfig(noisy()), 3)
    await world.settle()
    pages[1].coordinator.restoreFrom(pages[0].id, { batches: { order: [0, 0, 0] } })
    expect(pages[1].types().slice(-2)).toEqual(['prepare', 'stop'])
  })

  test('too little noise is declined before the first step', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    choose(pages[1], { differentialPrivacy: true })
    await start(pages, noisy(2))
    expect(pages[1].types()).toEqual(['prepare', 'stop'])
    expect(pages[0].state.message).toContain('would reach epsilon 4.4, and its owner allows 4.')
  })

  test('runs with other devices share one budget, which its owner can raise', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    const { terms } = pages[1].coordinator
    choose(pages[1], { differentialPrivacy: true })
    await start(pages, noisy())
    expect(convertRhoToEpsilon(terms.get('pictures').spentRho)).toBeCloseTo(3.92, 2)
    await stop(pages)
    await start(pages, noisy())
    expect(pages[0].state.message).toContain('epsilon 5.9, with the 4 of earlier runs')
    choose(pages[1], { maxEpsilon: terms.suggestHigherEpsilon('pictures') })
    await start(pages, noisy())
    expect(phases(pages)).toEqual(Array(3).fill('running'))
  })

  test('runs on one device use none of the budget', async () => {
    const pages = await enterAll(['ada', 'ada', 'ada'])
    choose(pages[1], { differentialPrivacy: true })
    await start(pages, noisy())
    await stop(pages)
    await start(pages, noisy())
    expect(phases(pages)).toEqual(Array(3).fill('running'))
  })

  test('a worker that returns after a reload does not pay twice', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy', 'dee'])
    choose(pages[3], { differentialPrivacy: true })
    await start(pages, noisy())
    pages[3].metric(createStep(pages[3], 7))
    await world.leave(pages[3])
    const returned = await enter('dee', pages[3].storage)
    reportReady(returned)
    await world.settle(1_000)
    returned.metric(createStep(returned, 11))
    await world.settle()
    expect(returned.types()).toEqual(['prepare', 'roster', 'go'])

    returned.metric(createStep(returned, 1))
    await world.settle()
    expect(returned.types().at(-1), 'a repeated step is paid again').toBe('stop')
  })

  test.each([
    ['is not paid twice from its pause', 16, 16, 'running'],
    ['is paid again from an earlier step', 16, 8, 'failed'],
    ['is paid again if it had not paused', null, 16, 'failed'],
  ])('a run that goes on %s', async (_, pausedAt, storedStep, phase) => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    choose(pages[1], { differentialPrivacy: true })
    await start(pages, { ...noisy(), algorithm: { id: 'fedavg', localSteps: 4 } })
    const { spentRho } = pages[1].coordinator.terms.get('pictures')
    for (const page of pages) page.metric(createStep(page, 15))
    if (pausedAt) {
      await pages[0].coordinator.pause()
      await world.settle()
      pages[1].coordinator.onWorkerEvent({ type: 'paused', run: pages[1].run, step: pausedAt })
    }
    await stop(pages)
    await world.continueRun(pages[0], storedStep, pages)
    for (const page of pages) reportReady(page)
    await world.settle()
    expect(pages[0].state.phase).toBe(phase)
    if (phase === 'failed') expect(pages[0].state.message).toContain('with the 4 of earlier runs')
    expect(pages[1].coordinator.terms.get('pictures').spentRho).toBe(spentRho)
  })

  test('a worker whose passes are used up does not return', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy', 'dee'])
    choose(pages[3], { differentialPrivacy: true })
    await start(pages, noisy())
    pages[3].metric(createStep(pages[3], 19))
    await world.leave(pages[3])
    const returned = await enter('dee', pages[3].storage)
    reportReady(returned)
    await world.settle(1_000)
    expect(returned.types()).toEqual(['prepare', 'stop'])
  })
})

describe('the proposal', () => {
  const images = { dataset: 'own', classNames: ['a', 'b'], workers: 3 }
  async function propose(pages, choices) {
    await world.settle()
    const owners = [...pages[0].coordinator.getState().tabs.values()]
    const proposal = findStrictestTerms(
      'pictures',
      owners,
      pages[0].coordinator.terms.listDevicesInRoom(),
    )
    return tryResolveConfig(addProtection(choices, proposal, tryResolveConfig)).config
  }

  test('three devices get secure aggregation, and so an algorithm that averages', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    expect(await propose(pages, images)).toMatchObject({ ...masked, algorithm: { id: 'pr-sgd-m' } })
    expect(await propose(pages, { dataset: 'own-texts', workers: 3 })).toMatchObject(masked)
  })

  test('owners who have all agreed to go without masks get none, until another device comes', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    for (const { coordinator } of pages) coordinator.terms.agree('pictures')
    expect((await propose(pages, images)).privacy.id).toBe('none')
    await enter('dee')
    expect(await propose(pages, images)).toMatchObject(masked)
  })

  test('chosen gossip stays, for the owners to decline', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    expect(await propose(pages, { ...images, 'algorithm.id': 'd-sum' })).toMatchObject({
      privacy: { id: 'none' },
      algorithm: { id: 'd-sum' },
    })
  })

  test('the strictest epsilon decides the noise', async () => {
    const pages = await enterAll(['ada', 'ben', 'cy'])
    choose(pages[0], { differentialPrivacy: true, maxEpsilon: 8 })
    choose(pages[2], { differentialPrivacy: true, maxEpsilon: 4 })
    // Each worker's 150 examples fill 4 batches, so these are 4 passes.
    const config = await propose(pages, { ...images, trainImages: 450, steps: 16, batchSize: 32 })
    expect(config.privacy).toMatchObject(noisy().privacy)
  })
})
