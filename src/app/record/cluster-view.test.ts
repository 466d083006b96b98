import { describe, expect, it } from 'vitest'
import { stepEvent } from '../../cluster/results/events.fixture.ts'
import { parseRunConfig, type RunConfig, type RunConfigInput } from '../../engine/index.ts'
import { resolveDraftConfig } from '../../library/index.ts'
import {
  createShownRoom,
  createShownRun,
  createShownTab,
  markWorkersLost,
} from '../base/state.fixture.ts'
import type { ShownRun } from '../base/state.ts'
import {
  createSimulatedWorkers,
  findAwaitedNeighbor,
  isNextRunDifferent,
  listEdges,
  listParticipants,
  listShownWorkers,
} from './cluster-view.ts'
import { MetricsStore } from './metrics/metrics-store.ts'

const roomOf = (...ids: string[]) =>
  createShownRoom(ids.map((id, rank) => createShownTab(id, rank)))
const gossip = (topology: RunConfig['topology']) => parseRunConfig({ topology })
const runOf = (
  ids: string[],
  phase: ShownRun['phase'],
  config: RunConfigInput = {},
  lost: string[] = [],
) => markWorkersLost(createShownRun(ids, phase, { config: parseRunConfig(config) }), lost)

describe('listParticipants', () => {
  it('lists the tabs of the room before a run', () => {
    expect(listParticipants(roomOf('a', 'b'), null).map(({ id, rank }) => [id, rank])).toEqual([
      ['a', 0],
      ['b', 1],
    ])
  })

  it('keeps the ranks of workers when others leave, and lists newcomers as watching', () => {
    const all = listParticipants(
      roomOf('b', 'c', 'd'),
      runOf(['a', 'b', 'c'], 'running', {}, ['a']),
    )
    expect(all.map(({ id, rank, lost }) => [id, rank, lost])).toEqual([
      ['a', 0, true],
      ['b', 1, false],
      ['c', 2, false],
      ['d', null, false],
    ])
  })

  it('keeps the ranks after the run has ended, because charts and numbers depend on them', () => {
    const run = runOf(['a', 'b'], 'finished', {}, ['a'])
    expect(listParticipants(roomOf('b', 'd'), run).map(({ id, rank }) => [id, rank])).toEqual([
      ['a', 0],
      ['b', 1],
      ['d', null],
    ])
    expect(listShownWorkers(roomOf('b', 'd'), run).map(({ id }) => id)).toEqual(['a', 'b'])
  })
})

describe('the host’s assignment of tabs', () => {
  const arranged = roomOf('a', 'b', 'c')
  arranged.tabs = arranged.tabs.map((tab) => ({
    ...tab,
    place: 2 - tab.rank,
    sitsOut: tab.id === 'b',
  }))

  it('determines the ranks of the next run, and lists tabs that sit out as watching', () => {
    expect(listParticipants(arranged, null).map(({ id, rank }) => [id, rank])).toEqual([
      ['c', 0],
      ['a', 1],
      ['b', null],
    ])
  })

  it('makes the next run different from the last one', () => {
    expect(isNextRunDifferent(arranged, runOf(['c', 'a'], 'finished'), gossip('ring'))).toBe(false)
    expect(isNextRunDifferent(arranged, runOf(['a', 'c'], 'finished'), gossip('ring'))).toBe(true)
    expect(isNextRunDifferent(arranged, runOf(['c', 'b', 'a'], 'finished'), gossip('ring'))).toBe(
      true,
    )
  })
})

describe('participants of a simulated run', () => {
  const workers = [0, 1, 2].map((rank) => [`Worker ${rank}`, rank, true])

  it('are its workers by rank, then the tabs, whether it is to come or on screen', () => {
    const run: ShownRun = {
      ...runOf([], 'running'),
      workers: createSimulatedWorkers(3),
      simulation: { backend: null, preparing: null },
    }
    for (const all of [
      listParticipants(roomOf('a', 'b'), null, 3),
      listParticipants(roomOf('a', 'b'), run, null),
    ])
      expect(all.map(({ name, rank, simulated }) => [name, rank, simulated])).toEqual([
        ...workers,
        ['Tab a', null, false],
        ['Tab b', null, false],
      ])
  })

  it('exclude a tab that is busy simulating from the room’s next run', () => {
    const room = roomOf('a', 'b', 'c')
    const busy = { ...room, tabs: room.tabs.map((tab) => ({ ...tab, busy: tab.id === 'a' })) }
    expect(listParticipants(busy, null).map(({ id, rank }) => [id, rank])).toEqual([
      ['b', 0],
      ['c', 1],
      ['a', null],
    ])
  })
})

describe('isNextRunDifferent', () => {
  it('compares the number of simulated workers', () => {
    const over: ShownRun = {
      ...runOf([], 'finished'),
      workers: createSimulatedWorkers(3),
      simulation: { backend: null, preparing: null },
    }
    expect(isNextRunDifferent(roomOf('a'), over, gossip('ring'), 3)).toBe(false)
    expect(isNextRunDifferent(roomOf('a'), over, gossip('chain'), 3)).toBe(true)
    expect(isNextRunDifferent(roomOf('a'), over, gossip('ring'), 4)).toBe(true)
    expect(isNextRunDifferent(roomOf('a'), over, gossip('ring'), null)).toBe(true)
    expect(
      isNextRunDifferent(
        roomOf('a', 'b', 'c'),
        runOf(['a', 'b', 'c'], 'finished'),
        gossip('ring'),
        3,
      ),
    ).toBe(true)
  })

  it('compares the tabs and the topology once a run has ended', () => {
    const over = runOf(['a', 'b'], 'finished')
    expect(isNextRunDifferent(roomOf('a', 'b'), over, gossip('ring'))).toBe(false)
    expect(isNextRunDifferent(roomOf('a', 'b'), over, gossip('chain'))).toBe(true)
    expect(isNextRunDifferent(roomOf('a', 'b', 'c'), over, gossip('ring'))).toBe(true)
    expect(isNextRunDifferent(roomOf('b', 'c'), over, gossip('ring'))).toBe(true)
    expect(
      isNextRunDifferent(roomOf('a', 'b', 'c'), runOf(['a', 'b'], 'running'), gossip('chain')),
    ).toBe(false)
    expect(isNextRunDifferent(roomOf('a'), null, gossip('chain'))).toBe(false)
  })
})

describe('plannedIn', () => {
  it('reads the algorithm and topology of the form, even if other fields are invalid', () => {
    const { algorithm, topology } = resolveDraftConfig({
      'algorithm.id': 'd-psgd',
      topology: 'chain',
      steps: 'many',
    })
    expect([algorithm.id, topology]).toEqual(['d-psgd', 'chain'])
  })

  it('reads them for a single-worker algorithm too', () => {
    expect(resolveDraftConfig({ 'algorithm.id': 'centralized' }).algorithm.id).toBe('centralized')
  })

  it('returns the defaults while these fields are invalid themselves', () => {
    expect(resolveDraftConfig({ topology: 'moebius' })).toEqual(parseRunConfig({}))
  })
})

describe('listEdges', () => {
  it('links the remaining workers, each pair once', () => {
    const workers = listParticipants(
      roomOf('b', 'c', 'd'),
      runOf(['a', 'b', 'c', 'd'], 'running', {}, ['a']),
    )
    expect(listEdges('ring', workers).edges.sort()).toEqual([
      [1, 2],
      [1, 3],
      [2, 3],
    ])
  })

  it('lists all links of a time-varying topology, or those of one round', () => {
    const workers = listParticipants(roomOf('a', 'b', 'c', 'd'), null)
    expect(listEdges('random-matching', workers).edges).toHaveLength(6)
    expect(listEdges('random-matching', workers, { seed: 1, round: 3 }).edges).toHaveLength(2)
    expect(listEdges('one-peer-exponential', workers, { seed: 1, round: 1 }).edges.sort()).toEqual([
      [0, 2],
      [1, 3],
    ])
  })

  it('lists no links if the workers exchange nothing', () => {
    expect(listEdges(null, listParticipants(roomOf('a', 'b'), null))).toEqual({
      edges: [],
      problem: null,
    })
  })

  it('says why a topology does not exist', () => {
    expect(
      listEdges('torus', listParticipants(roomOf('a', 'b', 'c', 'd', 'e'), null)).problem,
    ).toMatch(/torus/)
  })
})

describe('findAwaitedNeighbor', () => {
  it('names the neighbor that is furthest behind, at the end of a round only', () => {
    const run = runOf(['a', 'b', 'c'], 'running', {
      topology: 'chain',
      algorithm: { id: 'd-sum', localSteps: 2 },
    })
    const workers = listParticipants(roomOf('a', 'b', 'c'), run)
    const metrics = new MetricsStore()
    for (const event of [stepEvent(0, 4), stepEvent(1, 3), stepEvent(2, 1)]) metrics.add(event)
    const laterMs = performance.now() + 5_000
    expect(findAwaitedNeighbor(0, run, metrics, workers, laterMs)?.id).toBe('b')
    expect(findAwaitedNeighbor(1, run, metrics, workers, laterMs)).toBeNull()
    expect(
      findAwaitedNeighbor(0, { ...run, phase: 'paused' }, metrics, workers, laterMs),
    ).toBeNull()
  })

  it('names the neighbor of the current round in a time-varying topology', () => {
    const run = runOf(['a', 'b', 'c', 'd'], 'running', {
      topology: 'one-peer-exponential',
      algorithm: { id: 'd-psgd' },
    })
    const workers = listParticipants(roomOf('a', 'b', 'c', 'd'), run)
    const metrics = new MetricsStore()
    // After one round, every worker exchanges with the one two ranks further.
    for (const event of [stepEvent(0, 3), stepEvent(1, 0), stepEvent(2, 2), stepEvent(3, 3)])
      metrics.add(event)
    expect(findAwaitedNeighbor(0, run, metrics, workers, performance.now() + 5_000)?.id).toBe('c')
    expect(findAwaitedNeighbor(3, run, metrics, workers, performance.now() + 5_000)?.id).toBe('b')
  })

  it('does not mistake delayed metrics for waiting', () => {
    const run = runOf(['a', 'b'], 'running')
    const metrics = new MetricsStore()
    for (const event of [stepEvent(0, 2), stepEvent(1, 1)]) metrics.add(event)
    expect(findAwaitedNeighbor(0, run, metrics, listParticipants(roomOf('a', 'b'), run))).toBeNull()
  })
})
