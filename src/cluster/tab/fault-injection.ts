/* Fault injection: makes a worker a straggler, or its links lossy. */

import { type Backend, sleep } from '../../engine/index.ts'
import type { PeerId, Transport } from '../../p2p/index.ts'

/** What goes wrong at one worker, on purpose. It costs time but changes no result. */
export interface Faults {
  /** Additional time for each gradient, in milliseconds. */
  slowMs: number
  /** Chance that a message from this worker is lost and sent again after a timeout; below 1. */
  lossRate: number
}

export const noFaults: Faults = { slowMs: 0, lossRate: 0 }

/**
 * Slows a backend down: each gradient first waits for `slowMs`, which may change during the run.
 */
export function injectDelay(backend: Backend, getFaults: () => Faults): Backend {
  const { reopen } = backend
  return {
    ...backend,
    reopen: reopen && (async () => injectDelay(await reopen(), getFaults)),
    runner(model) {
      const runner = backend.runner(model)
      return {
        ...runner,
        async gradient(parameters, batch, output) {
          const { slowMs } = getFaults()
          if (slowMs > 0) await sleep(slowMs)
          await runner.gradient(parameters, batch, output)
        },
      }
    },
  }
}

/**
 * A lost message is sent again after this time, which is the shortest timeout of the transport
 * under WebRTC's data channels.
 */
const RETRANSMISSION_TIMEOUT_MS = 1_000

/**
 * Simulates bad links: a message can be lost several times before it arrives. As in a data channel,
 * later messages wait for it, so all of them arrive in order, only later.
 */
export function injectMessageLoss(
  transport: Transport,
  getFaults: () => Faults,
  random: () => number = Math.random,
): Transport {
  /** Settles when the last message on a link has been sent. Links without a delay have no entry. */
  const lastDeliveries = new Map<PeerId, Promise<void>>()
  return {
    onMessage: (handler) => transport.onMessage(handler),
    waited: (messages) => transport.waited?.(messages),
    send(to, message) {
      const { lossRate } = getFaults()
      let lossCount = 0
      while (lossRate > 0 && random() < lossRate) lossCount++
      const previousDelivery = lastDeliveries.get(to)
      if (!previousDelivery && lossCount === 0) return transport.send(to, message)
      const delivery = Promise.all([
        previousDelivery,
        sleep(lossCount * RETRANSMISSION_TIMEOUT_MS),
      ]).then(() => {
        transport.send(to, message)
        if (lastDeliveries.get(to) === delivery) lastDeliveries.delete(to)
      })
      lastDeliveries.set(to, delivery)
    },
  }
}
