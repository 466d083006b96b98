import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  createMemoryNetwork,
  type PeerId,
  type Roster,
  type Stall,
  type Transport,
} from '../../p2p/index.ts'
import {
  computeExpectedMean,
  computeExpectedMix,
  Exchange,
  InterruptedRound,
  randomVectors,
  ringMatrix,
} from '../../p2p/memory/swarm.fixture.ts'
import { findSilentMembers } from './host/silent.ts'
import type { WorkerReport } from './plan.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const COMPUTE_MS = 100
const peers = Array.from({ length: 5 }, (_, i) => `peer-${i}`)
/** Index of the worker that fails. */
const THIRD = 2

const operations = {
  average: (vectors: number[][]) => vectors.map(() => computeExpectedMean(vectors)),
  mix: (vectors: number[][]) => computeExpectedMix(ringMatrix(vectors.length), vectors),
}

/** Stands for the vector of a worker that did not reach this exchange. */
const unknown = new Array<number>(6).fill(Number.NaN)

/** Workers that exchange their vectors repeatedly, and a host that decides from their reports. */
class Swarm {
  readonly rosters: Roster[] = [{ number: 1, members: peers }]
  readonly vectors = randomVectors(peers.length, 6).map((vector) => Float32Array.from(vector))
  /** Number of frames that the third worker can still send before it dies. */
  framesLeft = Number.POSITIVE_INFINITY
  /** Applies only to its next gradient. */
  thirdComputesMs = COMPUTE_MS
  private steps = 0
  private readonly network = createMemoryNetwork(peers)
  private readonly stalls = new Map<PeerId, Stall | null>()
  /** Input and output of each exchange by worker, with roster and step as the key. */
  private readonly exchanged = new Map<
    string,
    { roster: Roster; before: number[][]; after: number[][] }
  >()
  private readonly exchanges = peers.map(
    (self, i) =>
      new Exchange({
        run: 'silent',
        self,
        roster: this.rosters[0],
        mixing: ringMatrix,
        transport: i === THIRD ? this.mortal(self) : this.network.transport(self),
        createRosterChangedError: (number) => new InterruptedRound(number),
        onStalled: (stall) => {
          if (i !== THIRD || this.framesLeft >= 0) this.stalls.set(self, stall)
        },
      }),
  )

  constructor(private readonly operation: keyof typeof operations) {}

  get roster(): Roster {
    return this.rosters[this.rosters.length - 1]
  }

  /** Trains for this many steps, over any changes of the roster. */
  async train(steps: number): Promise<void> {
    this.steps += steps
    let done = false
    const work = Promise.all(peers.map((_, i) => this.trainOne(i, this.steps - steps))).finally(
      () => {
        done = true
      },
    )
    while (!done) {
      await vi.advanceTimersByTimeAsync(50)
      this.decide()
    }
    await work
  }

  /**
   * Compares every exchange that a worker completed with the expected result for the members of its
   * roster.
   */
  check(): void {
    for (const { roster, before, after } of this.exchanged.values()) {
      const ranks = roster.members.map((id) => peers.indexOf(id))
      const expected = operations[this.operation](ranks.map((i) => before[i] ?? unknown))
      ranks.forEach((i, rank) => {
        if (after[i]) expect(after[i]).toEqual(expected[rank])
      })
    }
    const last = this.exchanged.get(`${this.roster.number} ${this.steps - 1}`)
    expect(last?.after.filter(Boolean)).toHaveLength(this.roster.members.length)
  }

  private async trainOne(i: number, from: number): Promise<void> {
    const exchange = this.exchanges[i]
    for (let step = from; step < this.steps;) {
      const computeMs = i === THIRD ? this.thirdComputesMs : COMPUTE_MS
      if (i === THIRD) this.thirdComputesMs = COMPUTE_MS
      await new Promise((resolve) => setTimeout(resolve, computeMs))
      if (!this.roster.members.includes(peers[i])) return
      try {
        if (!exchange.settled) step = await exchange.settle(step)
        const { roster } = this
        const key = `${roster.number} ${step}`
        const entry = this.exchanged.get(key) ?? { roster, before: [], after: [] }
        this.exchanged.set(key, entry)
        entry.before[i] = [...this.vectors[i]]
        await exchange[this.operation]([{ kind: 'model', values: this.vectors[i] }])
        entry.after[i] = [...this.vectors[i]]
        step++
      } catch (error) {
        if (!this.roster.members.includes(peers[i])) return
        if (!(error instanceof InterruptedRound)) throw error
      }
    }
  }

  /**
   * Sends the third worker's frames one after the other, as from a real tab, so that it can die
   * between two of them.
   */
  private mortal(self: PeerId): Transport {
    const { send, onMessage } = this.network.transport(self)
    return {
      onMessage,
      send: (to, message) => {
        if (this.framesLeft-- > 0) return send(to, message)
        this.network.disconnect(self)
        this.stalls.delete(self)
      },
    }
  }

  private decide(): void {
    const silent = findSilentMembers(
      this.roster,
      (id) => ({ stalled: this.stalls.get(id) ?? null }) as WorkerReport,
    )
    if (!silent) return
    this.rosters.push({
      number: this.roster.number + 1,
      members: this.roster.members.filter((id) => !silent.includes(id)),
    })
    for (const exchange of this.exchanges) exchange.changeRoster(this.roster)
  }
}

describe.each(['average', 'mix'] as const)(
  '%s goes on exactly, over those who are left, when a worker',
  (operation) => {
    /** Returns a swarm in which the usual time for a round is known. */
    async function swarm(): Promise<Swarm> {
      const trained = new Swarm(operation)
      await trained.train(40)
      expect(trained.rosters).toHaveLength(1)
      return trained
    }
    const survivors = peers.filter((_, i) => i !== THIRD)

    it.each([
      ['before it sends', 0],
      ['after its first frame', 1],
      ['after it has sent to all', operation === 'mix' ? 2 : 4],
    ])('fails %s', async (_, frames) => {
      const workers = await swarm()
      workers.framesLeft = frames
      const start = performance.now()
      await workers.train(3)
      expect(workers.rosters.map(({ members }) => members)).toEqual([peers, survivors])
      expect(performance.now() - start).toBeLessThan(12_000)
      workers.check()
    })

    it('is slow for once: the others wait', async () => {
      const workers = await swarm()
      workers.thirdComputesMs = 9_000
      await workers.train(3)
      expect(workers.rosters).toHaveLength(1)
      workers.check()
    })

    it('sleeps', async () => {
      const workers = await swarm()
      workers.thirdComputesMs = 600_000
      await workers.train(3)
      expect(workers.rosters.map(({ members }) => members)).toEqual([peers, survivors])
      workers.check()
    })

    it('sends vectors of another length: a new view is no help, the next one is without it', async () => {
      const workers = await swarm()
      workers.vectors[THIRD] = new Float32Array(5)
      await workers.train(3)
      expect(workers.rosters.map(({ members }) => members)).toEqual([peers, peers, survivors])
      workers.check()
    })
  },
)
