/*
 * Whatever a host sends, no worker trains below its terms. The host writes random plans, forges
 * what it says about its device, and replays steps. The test judges the orders that reach the
 * owner's training thread, by its own knowledge of who is on which device.
 */

import { expect, test } from 'vitest'
import { randomStream } from '../../engine/index.ts'
import { computeEpsilon, findNoiseMultiplier } from '../../engine/protection/accountant.ts'
import { createImageConfig, createStep, freshDevices, reportReady } from './terms.fixture.ts'

const { world, enter, enterAll } = freshDevices()
const SEEDS = 12
const PLANS_PER_SEED = 60
const totals = { trained: 0, trainedWithNoise: 0, declined: 0 }

test.each([...Array(SEEDS).keys()])('no worker trains below its terms, seed %i', async (seed) => {
  const random = randomStream(seed, 'noise')
  const pick = (options) => options[random.integer(options.length)]
  const terms = {
    secureAggregation: seed % 4 !== 0,
    differentialPrivacy: seed % 2 === 0 || seed % 3 === 0,
    maxEpsilon: pick([1, 4, 12]),
  }
  const deviceNames = ['host', 'ben', 'cy', 'owner']
  const others = await enterAll(deviceNames)
  const [host] = others
  // The host's own coordinator would correct the plans.
  clearInterval(host.flushing)
  host.coordinator.close()
  const deviceById = new Map(others.map(({ id }, i) => [id, deviceNames[i]]))

  /** What the owner's thread has been told, and what its steps have revealed. */
  let thread = null
  let revealedRho = 0
  const judge = ({ config, members }) => {
    if (config.dataset !== 'own') return
    if (terms.differentialPrivacy) expect(config.privacy).toHaveProperty('noiseMultiplier')
    if (!terms.secureAggregation) return
    expect(config.privacy.id).toMatch(/^secure-aggregation/)
    if (members) expect(new Set(members.map((id) => deviceById.get(id))).size).toBeGreaterThan(2)
  }
  const onOrder = (order) => {
    if (order.type === 'prepare') {
      thread = { config: order.config, members: order.roster.members, step: 0, isTraining: false }
      judge({ ...thread, members: order.joins ? null : thread.members })
    }
    if (order.type === 'stop') thread = null
    if (!thread) return
    if (order.type === 'roster') thread.members = order.roster.members
    if (order.type === 'go') thread.isTraining = true
    if (thread.isTraining) judge(thread)
  }
  const openOwner = async (storage) => {
    const page = await enter('owner', storage)
    deviceById.set(page.id, 'owner')
    page.onOrder = onOrder
    return page
  }
  let owner = await openOwner()
  owner.coordinator.terms.choose('pictures', terms)
  const batchesPerPass = pick([2, 5, 20])

  let status = null
  // With this noise, a single run of 20 steps uses up the budget.
  const leastNoise = findNoiseMultiplier(terms.maxEpsilon, 20 / batchesPerPass)
  const drawConfig = () =>
    createImageConfig({
      ...(random.integer(8) === 0 && { dataset: 'shapes10', classNames: undefined }),
      steps: pick([20, 20, 40]),
      privacy: pick([
        { id: 'none' },
        { id: 'secure-aggregation' },
        { id: 'dp', noiseMultiplier: pick([1, 30]) },
        ...[1, 30, leastNoise, leastNoise].map((noise) => ({
          id: 'secure-aggregation-and-dp',
          noiseMultiplier: noise,
        })),
      ]),
    })
  const drawPlan = () => {
    const ids = [...others.map(({ id }) => id), owner.id]
    const workers = ids.map((id) => ({ id, name: 'Tab' }))
    const roster = {
      number: (status?.roster.number ?? 0) + 1,
      members: [...others.filter(() => random.integer(4) > 0).map(({ id }) => id), owner.id],
    }
    const begin = { workers, roster, coming: [], phase: 'preparing', config: drawConfig() }
    const fixed = {
      refused: [],
      restored: false,
      until: null,
      saving: false,
      message: '',
      facts: null,
    }
    if (!status) return { ...fixed, ...begin, run: 'run-0000' }
    const invitation = {
      workers,
      phase: 'running',
      roster: { ...roster, members: [host.id, others[1].id, others[2].id] },
      coming: [{ id: owner.id, since: roster.number }],
    }
    const change = pick([
      { ...begin, run: `run-000${random.integer(3)}` },
      { ...begin, run: `run-000${random.integer(3)}` },
      { phase: 'running' },
      { phase: 'running' },
      { workers, roster, coming: [], phase: 'running' },
      { config: drawConfig() },
      { saving: !status.saving },
      invitation,
      invitation,
      // The invited worker is told to train without getting a roster, and so alone.
      { workers, roster: { ...roster, number: status.roster.number }, coming: [] },
    ])
    return { ...status, ...change }
  }

  for (let i = 0; i < PLANS_PER_SEED; i++) {
    if (random.integer(10) === 0) {
      const { device } = owner.coordinator.terms.getState()
      host.room.updateOwnTab({
        about: { ...host.coordinator.getState().tabs.get(host.id), device },
      })
    }
    if (random.integer(20) === 0) {
      await world.leave(owner)
      thread = null
      owner = await openOwner(owner.storage)
    }
    status = drawPlan()
    host.room.setPlan({
      assignment: { order: [], sitOut: [] },
      latecomers: true,
      lesson: null,
      run: status,
    })
    await world.settle()
    if (thread && !thread.isTraining) reportReady(owner, batchesPerPass)
    await world.settle()
    if (owner.coordinator.terms.getState().declined) totals.declined++
    if (owner.coordinator.maySendState() && thread?.config.dataset === 'own') {
      expect(thread.config.privacy.id).toBe('none')
      judge(thread)
    }

    // The thread trains from its first step on, as far as it gets before it is stopped.
    for (let count = pick([1, 7, 40]); count > 0; count--) {
      if (!thread?.isTraining || thread.step === thread.config.steps) break
      const { dataset, privacy } = thread.config
      const step = ++thread.step
      if (dataset === 'own') totals.trained++
      if (dataset === 'own' && terms.differentialPrivacy && (step - 1) % batchesPerPass === 0) {
        revealedRho += 1 / (2 * privacy.noiseMultiplier ** 2)
        totals.trainedWithNoise++
        expect(computeEpsilon(2 * revealedRho, 1)).toBeLessThanOrEqual(terms.maxEpsilon)
      }
      owner.metric(createStep(owner, step, batchesPerPass))
      owner.coordinator.tick()
    }
  }
})

test('these hosts have had runs accepted as well as declined', () => {
  expect(Math.min(...Object.values(totals))).toBeGreaterThan(20)
})
