import type { WorkerOfRun } from '../../cluster/index.ts'
import {
  everyLink,
  findExchangeGraph,
  findPartnerKind,
  type GossipRound,
  graphOf,
  isText,
  messageOf,
  type RunConfig,
  stepsPerRound,
} from '../../engine/index.ts'
import type { Draft } from '../../library/index.ts'
import { isolated } from '../base/format.ts'
import { isActive, type ShownRoom, type ShownRun, type ShownTab } from '../base/state.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'

/**
 * A worker or a watching tab as the dashboard draws it: a worker of the run, together with its tab
 * in the room.
 */
export interface Participant {
  id: string
  /** rank in the run, or in the room while there is none; null for a tab that only watches */
  rank: number | null
  name: string
  lost: boolean
  /** getting ready to join the run under way */
  coming: boolean
  /** a simulated worker, which has no tab of its own */
  simulated: boolean
  /** null when the tab has left the room, and for a simulated worker */
  tab: ShownTab | null
}

/** The workers of a simulated run. */
export const simulatedWorkers = (workers: number): WorkerOfRun[] =>
  Array.from({ length: workers }, (_, rank) => ({
    id: `worker-${rank}`,
    name: `Worker ${rank}`,
    lost: false,
  }))

/**
 * Everybody that the dashboard draws: the workers by rank, then the watching tabs. While a run is
 * on screen, even after its end, its workers keep their ranks, because numbers and colors depend on
 * them.
 * @param planned number of simulated workers that Start would create; null if it would use the
 * room's tabs
 */
export function participants(
  room: ShownRoom,
  run: ShownRun | null,
  planned: number | null = null,
): Participant[] {
  const tabs = [...room.tabs].sort((a, b) => a.rank - b.rank)
  const inRun =
    run?.workers ??
    (planned === null
      ? freeTabs(room).map(({ id, name }) => ({ id, name, lost: false }))
      : simulatedWorkers(planned))
  const simulated = run ? run.simulation !== null : planned !== null
  const workers = inRun.map(
    ({ id, name, lost, coming = false }: WorkerOfRun, rank): Participant => {
      const tab = tabs.find((candidate) => candidate.id === id) ?? null
      return { id, rank, name: tab?.name ?? name, lost, coming, simulated, tab }
    },
  )
  const others = tabs
    .filter((tab) => inRun.every((worker) => worker.id !== tab.id))
    .map(
      (tab): Participant => ({
        id: tab.id,
        rank: null,
        name: tab.name,
        lost: false,
        coming: false,
        simulated: false,
        tab,
      }),
    )
  return [...workers, ...others]
}

const wordList = new Intl.ListFormat('en-GB')

/** Names a few workers, and counts many: "Tab 2 and Tab 3", "31 workers". */
export const fewNames = (names: readonly string[]): string =>
  names.length > 4 ? `${names.length} workers` : wordList.format(names.map(isolated))

/** Tabs that would become workers if a run started now, by rank. */
export const freeTabs = (room: ShownRoom): ShownTab[] =>
  room.tabs
    .filter(({ busy, sitsOut, isOccupied }) => !busy && !sitsOut && !isOccupied)
    .sort((a, b) => a.place - b.place)

/**
 * The rank of this tab's own worker in the run on screen, or in the next one while there is none;
 * null without one.
 */
export function ownRank({
  room,
  run,
  simulated,
}: {
  room: ShownRoom
  run: ShownRun | null
  simulated: boolean
}): number | null {
  const self = room.tabs.find((tab) => tab.self)
  if (!self || (run ? run.simulation !== null : simulated)) return null
  const rank = (run?.workers ?? freeTabs(room)).findIndex(({ id }) => id === self.id)
  return rank < 0 ? null : rank
}

/** The participants that train, by rank. */
export const workersOf = (...of: Parameters<typeof participants>): Participant[] =>
  participants(...of).filter(({ rank }) => rank !== null)

/** Which workers exchange with each other; null if none do. */
export type ExchangeGraph = ReturnType<typeof findExchangeGraph>

/**
 * Whether a run with this configuration would have other workers or other links than the run on
 * screen.
 */
export function isNextRunDifferent(
  room: ShownRoom,
  run: ShownRun | null,
  next: RunConfig,
  planned: number | null = null,
): boolean {
  const active: boolean = isActive(run)
  if (!run || active || run.phase === 'replay') return false
  if (findExchangeGraph(next) !== findExchangeGraph(run.config)) return true
  if (run.simulation || planned !== null) return !run.simulation || planned !== run.workers.length
  const free = freeTabs(room)
  return (
    free.length !== run.workers.length || run.workers.some(({ id }, rank) => id !== free[rank].id)
  )
}

/** The gossip round that follows after `steps` gradient steps. */
export const roundAfter = ({ config }: Pick<ShownRun, 'config'>, steps: number): GossipRound => ({
  seed: config.seed,
  round: Math.floor(steps / stepsPerRound(config)),
})

/**
 * Links between the workers that are still there, as pairs of ranks: those of the gossip round
 * `at`, or without it, all that are ever used. `problem` says why the graph does not exist for this
 * number of workers.
 */
export function edgesOf(
  graph: ExchangeGraph,
  workers: Participant[],
  at: GossipRound | null = null,
): { edges: [number, number][]; problem: string | null } {
  if (graph === null) return { edges: [], problem: null }
  const ranks = workers
    .filter((worker) => !worker.lost)
    .flatMap(({ rank }) => (rank === null ? [] : [rank]))
  try {
    const links = at ? graphOf(graph, ranks.length, at) : everyLink(graph, ranks.length)
    const pairs = links.flatMap((neighbors, i) =>
      neighbors.map((j): [number, number] => [Math.min(i, j), Math.max(i, j)]),
    )
    const unique = new Map(
      pairs.map(([i, j]) => [`${i} ${j}`, [ranks[i], ranks[j]] as [number, number]]),
    )
    return { edges: [...unique.values()], problem: null }
  } catch (error) {
    return { edges: [], problem: messageOf(error) }
  }
}

/** Whether each worker that is still there hears from all others, as on a ring of three. */
export function isComplete(graph: NonNullable<ExchangeGraph>, workers: Participant[]): boolean {
  const { length } = workers.filter(({ lost }) => !lost)
  return (
    length > 1 && everyLink(graph, length).every((neighbors) => neighbors.length === length - 1)
  )
}

/** Whether every worker averages with every other, by the run's algorithm and topology. */
export function averagesWithAll(config: RunConfig): boolean {
  const partners = findPartnerKind(config)
  const graph = findExchangeGraph(config)
  if (partners !== 'neighbors' || graph === null) return partners === 'everybody'
  return everyLink(graph, config.workers).every(({ length }) => length === config.workers - 1)
}

/**
 * A worker counts as waiting after this time without news. Before that, the news may only be late.
 */
const WAITING_AFTER_MS = 2_500

/**
 * The neighbor that a worker is waiting for: the one furthest behind. Null while the worker itself
 * is training.
 */
export function waitingFor(
  rank: number,
  run: ShownRun,
  metrics: MetricsStore,
  workers: Participant[],
  nowMs: number = performance.now(),
): Participant | null {
  const worker = metrics.workers.get(rank)
  if (run.phase !== 'running' || !worker || nowMs - worker.lastStepAtMs < WAITING_AFTER_MS)
    return null
  const { step } = worker
  const roundLength = stepsPerRound(run.config)
  if (step === 0 || step % roundLength !== 0) return null
  const neighbors = neighborsOf(rank, findExchangeGraph(run.config), workers, roundAfter(run, step))
  const behind = neighbors
    .map((neighbor) => ({ neighbor, step: metrics.workers.get(neighbor.rank ?? -1)?.step ?? 0 }))
    .filter((candidate) => candidate.step < step)
    .sort((a, b) => a.step - b.step)
  return behind[0]?.neighbor ?? null
}

function neighborsOf(
  rank: number,
  graph: ExchangeGraph,
  workers: Participant[],
  at: GossipRound,
): Participant[] {
  const others = edgesOf(graph, workers, at).edges.flatMap(([i, j]) =>
    i === rank ? [j] : j === rank ? [i] : [],
  )
  return workers.filter((worker) => worker.rank !== null && others.includes(worker.rank))
}

/** Whether the run on screen learns from text, or if it is over, the next one will. */
export function showsText({ run, draft }: { run: ShownRun | null; draft: Draft }): boolean {
  if (run && isText(run.config.dataset)) return true
  return run?.phase !== 'replay' && !isActive(run) && isText(draft.dataset)
}

/** For little room: the number of “Tab 2” or “Worker 2”, and otherwise the first letters. */
export const shortName = (name: string): string =>
  /^(?:Tab|Worker) (\d+)$/i.exec(name)?.[1] ?? [...name].slice(0, 2).join('')
