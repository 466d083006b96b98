import type { Page } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import type { WorkerOrder } from '../../../cluster/coordinator/worker-machine.ts'
import { stepEvent } from '../../../cluster/results/events.fixture.ts'
import { sleep } from '../../../engine/index.ts'
import { Exchange, MAX_MESSAGE_BYTES, type PeerId } from '../../../p2p/index.ts'
import { InterruptedRound, ringMatrix } from '../../../p2p/memory/swarm.fixture.ts'

export const STEPS = 24
const STEP_MS = 2_000

interface WorkerListener {
  storeState(steps: number, members: number[]): void
  onFinalModels(): void
}

/** Follows the orders of its page, and mixes a vector with its neighbors in every step. */
export function addWorker(page: Page, { storeState, onFinalModels }: WorkerListener): () => void {
  const { room, coordinator } = page
  let exchange: Exchange | null = null
  let checkpointStep: number | null = null
  let bytesBefore = 0
  let members: number[] = []
  let receive = (_from: PeerId, _frame: ArrayBuffer) => {}
  room.setReceiver('frame', {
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
        if (page.step === checkpointStep) storeState(page.step, members)
        await sleep(STEP_MS)
        if (exchange !== own || hasFinished) continue
        if (page.step === STEPS) {
          await own.average([{ kind: 'evaluation', values: new Float32Array(1) }])
          hasFinished = true
          onFinalModels()
          page.finish()
        } else {
          await own.mixVectors([
            { kind: 'model', message: { kind: 'dense', size: 1, values: new Float32Array(1) } },
          ])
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
    members = order.members ?? []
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
      createRosterChangedError: (number) => new InterruptedRound(number),
      onStalled: (stall) =>
        exchange === own && coordinator.onWorkerEvent({ type: 'stalled', run: order.run, stall }),
    })
    exchange = own
    checkpointStep = null
    const waitsForState = order.continues
    if (!waitsForState) getReady()
  }

  function getReady(): void {
    const own = exchange
    setTimeout(() => own && exchange === own && page.ready(), 500)
  }

  page.onOrder = (order) => {
    if (order.type === 'prepare') prepare(order)
    if (order.type === 'restore') {
      page.step = order.worker?.steps ?? 0
      bytesBefore = order.sentBefore?.payloadBytes ?? 0
      getReady()
    }
    if (order.type === 'go' && exchange) void train(exchange)
    if (order.type === 'checkpoint') checkpointStep = order.step
    if (order.type === 'stop') stop()
    if (order.type === 'roster') {
      checkpointStep = null
      members = order.members ?? []
      exchange?.changeRoster(order.roster)
    }
  }
  return stop
}
