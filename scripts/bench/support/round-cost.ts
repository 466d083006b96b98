/* Predicts the time and the bytes of a round, even for a thousand workers on a slow network. */

import { averageArrays } from '../../../src/p2p/exchange/average.ts'
import { gather } from '../../../src/p2p/exchange/gather.ts'
import { Guard } from '../../../src/p2p/exchange/guard.ts'
import { addressToEach, type Phase, type Round } from '../../../src/p2p/exchange/round.ts'
import type { LinkModel } from '../../../src/p2p/index.ts'
import { type SimulatedArrival, SimulatedPeer } from '../../../src/p2p/memory/simulated-time.ts'
import { countChunkHeaderBytes } from '../../../src/p2p/wire/chunks.ts'
import { computeFrameBytes, type FrameArray } from '../../../src/p2p/wire/frame.ts'

/**
 * How vectors travel in a round: to each worker's neighbors, or as in one of the ways to average.
 */
export type RoundWay = readonly number[][] | 'all-gather' | 'server' | 'ring'

export interface RoundCostOptions {
  size: number
  way: RoundWay
  /** The arrays that each worker sends. */
  arrays: FrameArray[]
  /** One or more kinds of network to compare. */
  networks: readonly LinkModel[]
  /** Time that each worker computes before it sends. */
  computingSeconds?: number
  /** Time for writing frames, and for reading frames and adding them up. */
  codingSecondsPerByte?: { made: number; read: number }
}

export interface RoundCost {
  /** Time until the last worker has received everything, for each network. */
  seconds: number[]
  /** Bytes sent by the worker that sends most, including headers. */
  sentBytes: number
}

/**
 * Predicts the cost of a round with many workers from the lab's own ways to exchange, lengths of
 * frames and simulated clocks. Nothing is encoded or mixed, so a thousand workers take only
 * seconds. If coding takes no time, the clocks are the same as those of the network in memory.
 */
export async function roundCost(options: RoundCostOptions): Promise<RoundCost> {
  const {
    size,
    way,
    arrays,
    networks,
    computingSeconds = 0,
    codingSecondsPerByte = { made: 0, read: 0 },
  } = options
  const workers = Array.from({ length: size }, (_, rank) => ({
    clocks: networks.map((links) => new SimulatedPeer(String(rank), () => links, 0)),
    sentBytes: 0,
    arrivals: networks.map((): SimulatedArrival[] => []),
    arrivedBytes: 0,
  }))
  const advance = (rank: number, seconds: number) => {
    for (const clock of workers[rank].clocks) clock.advance(seconds)
  }
  for (const rank of workers.keys()) advance(rank, computingSeconds)

  const pass = (phases: readonly Phase[]) => {
    for (const [rank, { send }] of phases.entries()) {
      const sender = workers[rank]
      const lengths = new Map(
        [...new Set(send.values())].map((own) => [own, computeFrameBytes(own)]),
      )
      for (const length of lengths.values()) advance(rank, codingSecondsPerByte.made * length)
      // The outbox also sends to the next rank first.
      const after = (other: number) => (other - rank + size) % size
      for (const [to, own] of [...send].sort(([a], [b]) => after(a) - after(b))) {
        const length = lengths.get(own) ?? 0
        const bytes = length + countChunkHeaderBytes(length)
        sender.sentBytes += bytes
        sender.clocks.forEach((clock, i) => {
          workers[to].arrivals[i].push(clock.send(String(to), bytes))
        })
        workers[to].arrivedBytes += bytes
      }
    }
    for (const [rank, worker] of workers.entries()) {
      worker.clocks.forEach((clock, i) => {
        clock.receive(worker.arrivals[i].splice(0))
      })
      advance(rank, codingSecondsPerByte.read * worker.arrivedBytes)
      worker.arrivedBytes = 0
    }
  }

  const exchange = together(size, pass)
  const sources = typeof way === 'string' ? [] : transposed(way)
  const takePart = async (rank: number): Promise<void> => {
    const round: Round = {
      rank,
      size,
      roster: 1,
      number: 0,
      exchange: (phase) => exchange(rank, phase),
    }
    if (typeof way !== 'string')
      await round.exchange({
        send: addressToEach(way[rank], arrays),
        from: sources[rank],
        expect: null,
      })
    // Only gathers, because each worker would compute the same mean.
    else if (way === 'all-gather') await gather(round, arrays)
    else await averageArrays(round, arrays, way, new Guard(() => {}), {})
  }
  await Promise.all(workers.map((_, rank) => takePart(rank)))
  return {
    seconds: networks.map((_, i) => Math.max(...workers.map(({ clocks }) => clocks[i].seconds))),
    sentBytes: Math.max(...workers.map(({ sentBytes }) => sentBytes)),
  }
}

/** Runs each phase once for all workers together, because all go through the same phases. */
function together(size: number, pass: (phases: readonly Phase[]) => void) {
  let phases: Phase[] = []
  let waiting: (() => void)[] = []
  return async (rank: number, phase: Phase): Promise<Map<number, FrameArray[]>> => {
    const all = phases
    all[rank] = phase
    if (waiting.length < size - 1) await new Promise<void>((resolve) => waiting.push(resolve))
    else {
      pass(all)
      const others = waiting
      phases = []
      waiting = []
      for (const goOn of others) goOn()
    }
    return new Map(phase.from.map((from) => [from, all[from].send.get(rank) ?? []]))
  }
}

function transposed(graph: readonly number[][]): number[][] {
  const sources = graph.map((): number[] => [])
  for (const [from, targets] of graph.entries()) for (const to of targets) sources[to].push(from)
  return sources
}
