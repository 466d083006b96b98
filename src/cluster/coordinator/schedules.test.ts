// @module-tag long
/*
 * Deterministic simulation testing: whole runs on a virtual clock and a slow network, in which
 * tabs, the host, training threads and the storage fail at random moments. Rooms, coordinators and
 * exchanges are real; the workers compute nothing. `TABSWARM_SCHEDULES=10000` runs more schedules.
 */

import { expect, it } from 'vitest'
import { type StepEvent, sleep } from '../../engine/index.ts'
import { Exchange, MAX_MESSAGE_BYTES, type PeerId } from '../../p2p/index.ts'
import { InterruptedRound, ringMatrix } from '../../p2p/memory/swarm.fixture.ts'
import { uniformFrom } from '../../p2p/wire/messages.fixture.ts'
import {
  type CheckpointPart,
  findWholeStep,
  listObsoleteParts,
} from '../checkpoint/common-checkpoints.ts'
import { stepEvent } from '../results/events.fixture.ts'
import { config, freshWorld, type Page } from './coordinator-world.fixture.ts'
import type { WorkerOrder } from './worker-machine.ts'

const SCHEDULES = Number(process.env.TABSWARM_SCHEDULES ?? 200)
/** These rare schedules have each found a fault, so they always run. */
const RARE_SEEDS = [1_174, 7_552]
const STEPS = 24
const STEP_MS = 2_000
const MAX_SECONDS = 900

const world = freshWorld()

/** Follows the orders of its page, and mixes a vector with its neighbors in every step. */
function addWorker(page: Page, storePart: (part: CheckpointPart) => void): () => void {
  const { room, coordinator } = page
  let exchange: Exchange | null = null
  let checkpointStep: number | null = null
  let bytesBefore = 0
  let receive = (_from: PeerId, _frame: ArrayBuffer) => {}
  room.receive('frame', {
    allowedBytes: (from) => (coordinator.isWorker(from) ? MAX_MESSAGE_BYTES : 0),
    onArrival: (from, frame) => receive(from, frame),
  })

  /** Like the trainer, it ends with an average, which it repeats in every later roster. */
  async function train(own: Exchange): Promise<void> {
    let hasFinished = false
    while (exchange === own) {
      try {
        if (!own.settled) {
          page.step = await own.settle(page.step)
          hasFinished = false
        }
        if (page.step === checkpointStep) storePart({ step: page.step, worker: page.rank })
        await sleep(STEP_MS)
        if (exchange !== own || hasFinished) continue
        if (page.step === STEPS) {
          await own.average([{ kind: 'evaluation', values: new Float32Array(1) }])
          hasFinished = true
          page.finish()
        } else {
          await own.mix([{ kind: 'model', values: new Float32Array(1) }])
          page.metric({
            ...stepEvent(page.rank, ++page.step),
            payloadBytes: bytesBefore + own.sentBytes().payload,
          })
        }
      } catch (error) {
        if (exchange === own && !(error instanceof InterruptedRound)) throw error
      }
    }
  }

  function stop(): void {
    exchange?.close()
    exchange = null
  }

  function prepare(order: Extract<WorkerOrder, { type: 'prepare' }>): void {
    stop()
    page.step = 0
    bytesBefore = order.sentBefore?.payloadBytes ?? 0
    const own = new Exchange({
      ...order,
      mixing: ringMatrix,
      transport: {
        send: (to, frame) => room.sendData(to, 'frame', frame),
        onMessage(handler) {
          receive = handler
        },
      },
      rosterChanged: (number) => new InterruptedRound(number),
      onStalled: (stall) =>
        exchange === own && coordinator.onWorkerEvent({ type: 'stalled', run: order.run, stall }),
    })
    exchange = own
    setTimeout(() => exchange === own && page.ready(), 500)
  }

  page.onOrder = (order) => {
    if (order.type === 'prepare') prepare(order)
    if (order.type === 'go' && exchange) void train(exchange)
    if (order.type === 'checkpoint') checkpointStep = order.step
    if (order.type === 'stop') stop()
    if (order.type === 'roster') {
      checkpointStep = null
      exchange?.changeRoster(order.roster)
    }
  }
  return stop
}

const firstSeeds = Array.from({ length: SCHEDULES }, (_, index) => index + 1)

it.each([...new Set([...RARE_SEEDS, ...firstSeeds])])(
  'a run ends, and its counters never go back (seed %i)',
  async (seed) => {
    const uniform = uniformFrom(seed)
    // The first numbers of neighboring seeds are alike.
    for (let draw = 0; draw < 16; draw++) uniform()
    const pick = <Item>(items: readonly Item[]) => items[Math.floor(uniform() * items.length)]
    const workerCount = pick([2, 3, 4])
    const problems: string[] = []
    const history: string[] = []

    let storedParts: CheckpointPart[] = []
    function storePart(part: CheckpointPart): void {
      const hasStorageFailed = uniform() < 0.1
      if (hasStorageFailed) return
      const previousStep = findWholeStep(storedParts, workerCount) ?? 0
      const obsolete = listObsoleteParts([...storedParts, part], workerCount)
      storedParts = [...storedParts, part].filter((other) => !obsolete.includes(other))
      if ((findWholeStep(storedParts, workerCount) ?? 0) < previousStep)
        problems.push(`the checkpoint of step ${previousStep} is lost`)
    }

    /** The open pages, each with the function that ends its worker. */
    const openPages = new Map<Page, () => void>()
    const latestByTab = new Map<Page['storage'], Map<number, StepEvent>>()
    function open(page: Page): void {
      page.coordinator.updateAbout({ browser: 'the same' })
      openPages.set(page, addWorker(page, storePart))
      // A script that watches a tab has also seen what that showed before a reload.
      const latest = latestByTab.get(page.storage) ?? new Map<number, StepEvent>()
      latestByTab.set(page.storage, latest)
      page.coordinator.onMetrics((events) => {
        for (const event of events) {
          const previous = latest.get(event.rank) ?? { step: 0, payloadBytes: 0 }
          // Charts ignore a step that they already have.
          if (event.type !== 'step' || event.step <= previous.step) continue
          if (event.payloadBytes < previous.payloadBytes)
            problems.push(`the bytes of worker ${event.rank} fall at step ${event.step}`)
          latest.set(event.rank, event)
        }
      })
    }
    function close(page: Page, how: 'leave' | 'crash'): void {
      openPages.get(page)?.()
      openPages.delete(page)
      if (how === 'leave') page.room.leave()
      else world.kill(page)
      clearInterval(page.flushing)
      page.coordinator.close()
    }
    const faults: Record<string, (page: Page) => void> = {
      leave: (page) => close(page, 'leave'),
      crash: (page) => close(page, 'crash'),
      reload(page) {
        close(page, pick(['leave', 'crash'] as const))
        open(world.enter(page.storage))
      },
      join: () => open(world.enter()),
      replaceThread: (page) => page.coordinator.onWorkerReplaced(),
      failWorker: (page) =>
        page.coordinator.onWorkerEvent({ type: 'failed', run: page.run, message: 'out of memory' }),
    }

    const pages = await world.slowRoom(workerCount, seed)
    pages.forEach(open)
    await pages[0].coordinator.start({
      ...config,
      steps: STEPS,
      algorithm: { id: 'd-sum', localSteps: 1 },
    })
    for (let fault = 0; fault < 4 && openPages.size > 1; fault++) {
      const waitMs = Math.floor(uniform() * pick([2_000, 20_000, 30_000]))
      await world.settle(waitMs)
      const name = pick(Object.keys(faults))
      const page = pick([...openPages.keys()])
      history.push(`after ${waitMs} ms: ${name} ${world.pages.indexOf(page)}`)
      faults[name](page)
    }

    const listUnfinished = () =>
      [...openPages.keys()].filter(({ state }) => ['preparing', 'running'].includes(state.phase))
    for (let second = 0; second < MAX_SECONDS && listUnfinished().length > 0; second++)
      await world.settle(1_000)
    for (const { state } of listUnfinished())
      problems.push(`still ${state.phase}: ${state.message}`)
    for (const [{ state }, stopWorker] of openPages) {
      if (['stopped', 'failed'].includes(state.phase) && state.message === '')
        problems.push(`${state.phase} without a cause`)
      stopWorker()
    }
    expect(problems, `${workerCount} workers; ${history.join('; ')}`).toEqual([])
  },
)
