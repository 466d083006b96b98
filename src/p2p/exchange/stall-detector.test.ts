import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createSwarm, toModelArrays } from '../memory/swarm.fixture.ts'
import type { Stall } from './stall-detector.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/**
 * Returns workers on a ring that compute for this long before each round, and what each has
 * reported about its waits.
 */
function running(size: number, computeMs: (worker: number, round: number) => number) {
  const told: (Stall | null)[][] = Array.from({ length: size }, () => [])
  const { exchanges, net, without } = createSwarm(size, {
    ofRank: (self) => ({ onStalled: (stall) => told[self].push(stall) }),
  })
  const train = async (i: number, from: number, to: number) => {
    for (let round = from; round < to; round++) {
      await sleep(computeMs(i, round))
      await exchanges[i].mix(toModelArrays(i))
    }
  }
  const all = (from: number, to: number) => Promise.all(exchanges.map((_, i) => train(i, from, to)))
  return { told, exchanges, net, without, train, all }
}

/** Advances the clock until the work is done. */
async function until<T>(work: Promise<T>): Promise<T> {
  let done = false
  void work.finally(() => {
    done = true
  })
  while (!done) await vi.advanceTimersByTimeAsync(1_000)
  return work
}

describe('a worker that waits', () => {
  it('says for whom after five seconds, and that it is too long after ten', async () => {
    const { told, net, train, all } = running(4, () => 100)
    await until(all(0, 40))
    net.disconnect('peer-2')
    const rounds = [0, 1, 3].map((i) => train(i, 40, 42))
    for (const round of rounds) round.catch(() => {})
    await vi.advanceTimersByTimeAsync(5_150)
    const stall = (peer: string, overdue: boolean) => ({
      roster: 1,
      peers: [peer],
      overdue,
      again: false,
    })
    expect(told).toEqual([[], [stall('peer-2', false)], [], [stall('peer-2', false)]])
    await vi.advanceTimersByTimeAsync(60_000)
    expect(told[1]).toEqual([stall('peer-2', false), stall('peer-2', true)])
    expect(told[3]).toEqual(told[1])
    expect(told[0], 'went one round further').toEqual([
      { roster: 1, peers: ['peer-1', 'peer-3'], overdue: false, again: false },
      { roster: 1, peers: ['peer-1', 'peer-3'], overdue: true, again: false },
    ])
  })

  it('takes it back when the wait is over, or the view changes', async () => {
    const { told, exchanges, without, all } = running(3, (i, round) =>
      i === 2 && round === 40 ? 8_000 : 100,
    )
    await until(all(0, 42))
    expect(told[0]).toEqual([{ roster: 1, peers: ['peer-2'], overdue: false, again: false }, null])
    const round = exchanges[0].mix(toModelArrays(1))
    await vi.advanceTimersByTimeAsync(80_000)
    expect(told[0].at(-1)).toEqual({
      roster: 1,
      peers: ['peer-1', 'peer-2'],
      overdue: true,
      again: false,
    })
    exchanges[0].changeRoster(without(2, 1))
    await expect(round).rejects.toMatchObject({ kind: 'roster-changed' })
    expect(told[0].at(-1)).toBeNull()
  })

  it.each([
    ['a worker five times slower from the start', 10, (i: number) => (i === 1 ? 20_000 : 4_000)],
    [
      'one that becomes so',
      60,
      (i: number, round: number) => (i === 1 && round > 30 ? 20_000 : 4_000),
    ],
    ['a slow first round', 5, (_: number, round: number) => (round === 0 ? 1_000 : 100)],
    [
      'an evaluation of a minute, five times slower at one',
      60,
      (i: number, round: number) => (round === 50 ? (i === 1 ? 60_000 : 12_000) : 100),
    ],
  ])('does not call it too long because of %s', async (_, rounds, computeMs) => {
    const { told, all } = running(4, computeMs)
    await until(all(0, rounds))
    expect(told.flat().filter((stall) => stall?.overdue)).toEqual([])
  })

  it('does not count a time in which it slept itself', async () => {
    const { told, all, train } = running(2, () => 100)
    await until(all(0, 40))
    const waiting = train(0, 40, 41)
    await vi.advanceTimersByTimeAsync(1_000)
    const now = performance.now()
    const clock = vi.spyOn(performance, 'now').mockReturnValue(now + 3_600_000)
    await vi.advanceTimersByTimeAsync(1_000)
    clock.mockRestore()
    expect(told.flat()).toEqual([])
    await until(Promise.all([waiting, train(1, 40, 41)]))
    expect(told.flat()).toEqual([])
  })

  it('expects no more of a round after a pause than of any other', async () => {
    const { told, exchanges, all, train } = running(2, () => 100)
    await until(all(0, 40))
    exchanges[0].pause()
    await vi.advanceTimersByTimeAsync(3_600_000)
    void train(0, 40, 41)
    await vi.advanceTimersByTimeAsync(11_000)
    expect(told[0].at(-1)).toMatchObject({ overdue: true })
  })

  it('is more patient after a round that had to begin again', async () => {
    const { told, exchanges, without } = running(3, () => 0)
    const overdue = () => told[0].some((stall) => stall?.overdue)
    const first = exchanges[0].mix(toModelArrays(1))
    await vi.advanceTimersByTimeAsync(59_000)
    expect(overdue()).toBe(false)
    await vi.advanceTimersByTimeAsync(1_000)
    expect(overdue()).toBe(true)
    exchanges[0].changeRoster(without(2))
    await expect(first).rejects.toMatchObject({ kind: 'roster-changed' })
    told[0] = []
    exchanges[0].settle(1).catch(() => {})
    await vi.advanceTimersByTimeAsync(119_000)
    expect(overdue()).toBe(false)
    await vi.advanceTimersByTimeAsync(1_000)
    expect(overdue()).toBe(true)
  })
})

it('puts a wait down to whom came last', async () => {
  const { exchanges, all } = running(3, (i, round) => [100, 300, round === 1 ? 500 : 200][i])
  await until(all(0, 3))
  const [first, second] = exchanges.map((exchange) => exchange.roundTimes())
  // In the second round the third worker came last. It had begun 100 ms later than the first one,
  // when the second was ready.
  expect([...first.waitedForMs]).toEqual([
    [1, 400],
    [2, 400],
  ])
  expect(first).toMatchObject({ waitedFor: 1, waitMs: 800 })
  expect([...second.waitedForMs]).toEqual([[2, 200]])
})
