/*
 * Derives what the dashboard draws of the workers and their links. A "room" is a group of browser
 * tabs that can train together. A "worker" is a participant in a run: either one of these tabs, or
 * simulated within this page. Tabs without a worker only watch.
 */

import type { WorkerOfRun } from '../../cluster/index.ts'
import {
  buildGraph,
  buildUnionGraph,
  findExchangeGraph,
  findPartnerKind,
  type GossipRound,
  getErrorMessage,
  isText,
  type RunConfig,
  stepsPerRound,
} from '../../engine/index.ts'
import type { Draft } from '../../library/index.ts'
import { isolateBidi } from '../base/format.ts'
import { isActive, type ShownRoom, type ShownRun, type ShownTab } from '../base/state.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'

/** A worker or a watching tab, as the dashboard draws it. */
export interface Participant {
  id: string
  /** rank in the run, or in the room while there is none; null for a tab that only watches */
  rank: number | null
  name: string
  /** the worker has left the run */
  lost: boolean
  /** the worker is getting ready to join the current run */
  isJoining: boolean
  /** a simulated worker, which has no tab of its own */
  simulated: boolean
  /** null when the tab has left the room, and for a simulated worker */
  tab: ShownTab | null
}

export const createSimulatedWorkers = (workerCount: number): WorkerOfRun[] =>
  Array.from({ length: workerCount }, (_, rank) => ({
    id: `worker-${rank}`,
    name: `Worker ${rank}`,
    lost: false,
  }))

/**
 * Lists the workers by rank, followed by the watching tabs. While a run is on screen, even after
 * its end, its workers keep their ranks, because their numbers and colors depend on them.
 * @param plannedSimulatedCount the number of simulated workers that the Start button would create;
 * null if it would use the room's tabs
 */
export function listParticipants(
  room: ShownRoom,
  run: ShownRun | null,
  plannedSimulatedCount: number | null = null,
): Participant[] {
  const tabs = [...room.tabs].sort((a, b) => a.rank - b.rank)
  const runWorkers = run?.workers ?? listNextWorkers(room, plannedSimulatedCount)
  const simulated = run ? run.simulation !== null : plannedSimulatedCount !== null
  const workers = runWorkers.map(
    ({ id, name, lost, coming: isJoining = false }: WorkerOfRun, rank): Participant => {
      const tab = tabs.find((candidate) => candidate.id === id) ?? null
      return { id, rank, name: tab?.name ?? name, lost, isJoining, simulated, tab }
    },
  )
  const watchers = tabs
    .filter((tab) => runWorkers.every((worker) => worker.id !== tab.id))
    .map(
      (tab): Participant => ({
        id: tab.id,
        rank: null,
        name: tab.name,
        lost: false,
        isJoining: false,
        simulated: false,
        tab,
      }),
    )
  return [...workers, ...watchers]
}

/** Lists the workers that a run would have if it started now. */
function listNextWorkers(room: ShownRoom, plannedSimulatedCount: number | null): WorkerOfRun[] {
  if (plannedSimulatedCount !== null) return createSimulatedWorkers(plannedSimulatedCount)
  return listFreeTabs(room).map(({ id, name }) => ({ id, name, lost: false }))
}

const MAX_LISTED_NAMES = 4
const listFormat = new Intl.ListFormat('en-GB')

/** Names a few workers, and counts many: "Tab 2 and Tab 3", "31 workers". */
export const summarizeNames = (names: readonly string[]): string =>
  names.length > MAX_LISTED_NAMES
    ? `${names.length} workers`
    : listFormat.format(names.map(isolateBidi))

/**
 * Lists the tabs that would become workers if a run started now. They are sorted by `place`, their
 * position in the host's order, which decides their ranks.
 */
export const listFreeTabs = (room: ShownRoom): ShownTab[] =>
  room.tabs
    .filter(({ busy, sitsOut, isOccupied }) => !busy && !sitsOut && !isOccupied)
    .sort((a, b) => a.place - b.place)

/**
 * Returns the rank of this tab's worker in the run on screen, or in the next run if there is none.
 * Returns null if this tab has no worker.
 */
export function findOwnRank({
  room,
  run,
  simulated,
}: {
  room: ShownRoom
  run: ShownRun | null
  simulated: boolean
}): number | null {
  const ownTab = room.tabs.find((tab) => tab.self)
  const usesSimulatedWorkers = run ? run.simulation !== null : simulated
  if (!ownTab || usesSimulatedWorkers) return null
  const rank = (run?.workers ?? listFreeTabs(room)).findIndex(({ id }) => id === ownTab.id)
  return rank < 0 ? null : rank
}

/** Lists the participants that train, by rank. */
export const listShownWorkers = (...args: Parameters<typeof listParticipants>): Participant[] =>
  listParticipants(...args).filter(({ rank }) => rank !== null)

/** The topology over which workers exchange messages; null if they exchange none. */
export type ExchangeGraph = ReturnType<typeof findExchangeGraph>

/**
 * Returns whether the run on screen has ended, and a run with `nextConfig` would have other workers
 * or another topology.
 */
export function isNextRunDifferent(
  room: ShownRoom,
  run: ShownRun | null,
  nextConfig: RunConfig,
  plannedSimulatedCount: number | null = null,
): boolean {
  const isUnderWay: boolean = isActive(run)
  if (!run || isUnderWay || run.phase === 'replay') return false
  if (findExchangeGraph(nextConfig) !== findExchangeGraph(run.config)) return true
  if (run.simulation) return plannedSimulatedCount !== run.workers.length
  if (plannedSimulatedCount !== null) return true
  const availableTabs = listFreeTabs(room)
  return (
    availableTabs.length !== run.workers.length ||
    run.workers.some(({ id }, rank) => id !== availableTabs[rank].id)
  )
}

/** Returns the gossip round that follows after `steps` gradient steps. */
export const getGossipRoundAfter = (
  { config }: Pick<ShownRun, 'config'>,
  steps: number,
): GossipRound => ({
  seed: config.seed,
  round: Math.floor(steps / stepsPerRound(config)),
})

/**
 * Lists the links between the workers that have not left, as pairs of ranks. With `gossipRound`,
 * these are the links of that round, and otherwise those of all rounds. `problem` says why the
 * topology does not exist for this number of workers.
 */
export function listEdges(
  graph: ExchangeGraph,
  workers: Participant[],
  gossipRound: GossipRound | null = null,
): { edges: [number, number][]; problem: string | null } {
  if (graph === null) return { edges: [], problem: null }
  const remainingRanks = workers
    .filter((worker) => !worker.lost)
    .flatMap(({ rank }) => (rank === null ? [] : [rank]))
  try {
    const neighborLists = gossipRound
      ? buildGraph(graph, remainingRanks.length, gossipRound)
      : buildUnionGraph(graph, remainingRanks.length)
    const pairs = neighborLists.flatMap((neighbors, i) =>
      neighbors.map((j): [number, number] => [Math.min(i, j), Math.max(i, j)]),
    )
    const uniqueEdges = new Map(
      pairs.map(([i, j]) => [
        `${i} ${j}`,
        [remainingRanks[i], remainingRanks[j]] as [number, number],
      ]),
    )
    return { edges: [...uniqueEdges.values()], problem: null }
  } catch (error) {
    return { edges: [], problem: getErrorMessage(error) }
  }
}

/** Returns whether the remaining workers form a complete graph, as a ring of three does. */
export function isCompleteGraph(
  graph: NonNullable<ExchangeGraph>,
  workers: Participant[],
): boolean {
  const workerCount = workers.filter(({ lost }) => !lost).length
  return (
    workerCount > 1 &&
    buildUnionGraph(graph, workerCount).every((neighbors) => neighbors.length === workerCount - 1)
  )
}

/** Returns whether the run's algorithm and topology make every worker average with every other. */
export function isAveragingGlobal(config: RunConfig): boolean {
  const partnerKind = findPartnerKind(config)
  const graph = findExchangeGraph(config)
  if (partnerKind !== 'neighbors' || graph === null) return partnerKind === 'everybody'
  return buildUnionGraph(graph, config.workers).every(
    (neighbors) => neighbors.length === config.workers - 1,
  )
}

/**
 * A worker counts as waiting after this time without a new step. Before that, its metrics may only
 * be delayed.
 */
const WAITING_AFTER_MS = 2_500

/**
 * Returns the neighbor that a worker is waiting for, which is the one furthest behind. Returns null
 * while the worker is training.
 */
export function findAwaitedNeighbor(
  rank: number,
  run: ShownRun,
  metrics: MetricsStore,
  workers: Participant[],
  nowMs: number = performance.now(),
): Participant | null {
  const workerMetrics = metrics.workers.get(rank)
  if (
    run.phase !== 'running' ||
    !workerMetrics ||
    nowMs - workerMetrics.lastStepAtMs < WAITING_AFTER_MS
  )
    return null
  const { step } = workerMetrics
  const stepsInRound = stepsPerRound(run.config)
  // Workers wait for each other only at the end of a round.
  if (step === 0 || step % stepsInRound !== 0) return null
  const neighbors = listNeighborWorkers(
    rank,
    findExchangeGraph(run.config),
    workers,
    getGossipRoundAfter(run, step),
  )
  const laggingNeighbors = neighbors
    .map((neighbor) => ({ neighbor, step: metrics.workers.get(neighbor.rank ?? -1)?.step ?? 0 }))
    .filter((candidate) => candidate.step < step)
    .sort((a, b) => a.step - b.step)
  return laggingNeighbors[0]?.neighbor ?? null
}

function listNeighborWorkers(
  rank: number,
  graph: ExchangeGraph,
  workers: Participant[],
  gossipRound: GossipRound,
): Participant[] {
  const neighborRanks = listEdges(graph, workers, gossipRound)
    .edges.filter((edge) => edge.includes(rank))
    .map(([i, j]) => (i === rank ? j : i))
  return workers.filter((worker) => worker.rank !== null && neighborRanks.includes(worker.rank))
}

/**
 * Returns whether the dashboard is about text: either the run on screen trains on text, or no run
 * is active or replayed and the form (`draft`) has a text data set.
 */
export function isShowingTextRun({ run, draft }: { run: ShownRun | null; draft: Draft }): boolean {
  if (run && isText(run.config.dataset)) return true
  return run?.phase !== 'replay' && !isActive(run) && isText(draft.dataset)
}

/**
 * Abbreviates a name to the number of “Tab 2” or “Worker 2”, and otherwise to its first two
 * letters.
 */
export const abbreviateWorkerName = (name: string): string =>
  /^(?:Tab|Worker) (\d+)$/i.exec(name)?.[1] ?? [...name].slice(0, 2).join('')
