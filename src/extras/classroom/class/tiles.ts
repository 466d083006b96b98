import {
  isActive,
  pageTexts,
  type ShownRoom,
  type ShownRun,
  type ShownTab,
} from '../../../app/api/base.ts'
import { describeParticipant, type ParticipantStatus } from '../../../app/api/lab.ts'
import type { MetricsStore, WorkerMetrics } from '../../../app/api/records.ts'
import {
  findAwaitedNeighbor,
  listFreeTabs,
  listParticipants,
  type Participant,
} from '../../../app/api/records.ts'
import type { Assignment } from '../../../cluster/index.ts'
import {
  type BackendChoice,
  bitsPerCharacter,
  countImagesPerStep,
  getTask,
  isOnGpu,
} from '../../../engine/index.ts'
import { classTexts } from './texts.ts'

export interface Device {
  kind: 'GPU' | 'CPU'
  /** the backend, and the graphics adapter if it is used */
  name: string
}

/** One tab of the class as its tile shows it. */
export interface ClassTile {
  id: string
  name: string
  /**
   * rank in the run on screen, or in the next one while there is none; null for a tab that watches
   */
  rank: number | null
  self: boolean
  host: boolean
  lost: boolean
  /** getting ready to join the run under way */
  coming: boolean
  hidden: boolean
  /** it runs in Node, without a browser */
  headless: boolean
  busy: boolean
  sitsOut: boolean
  /** its link to this tab; null for this tab itself, and for a lost one */
  link: 'connecting' | 'open' | null
  status: ParticipantStatus
  /** null until the tab has reported it */
  device: Device | null
  /** its progress as a worker of the run on screen; null if it is none */
  trains: { step: number; steps: number; clients: number } | null
  imagesPerSecond: number | null
  /**
   * how good its local model was at its last evaluation: its accuracy, R² or bits per character;
   * null before that
   */
  result: { accuracy: number } | { r2: number } | { bits: number } | null
  /** number of images of each class that it holds */
  shard: number[] | null
  /** its place in the next run, if that differs from the current one */
  next: { rank: number } | 'out' | null
}

/**
 * The tiles of the room's tabs: workers by rank, then the tabs that watch. A simulated run is left
 * out, because it concerns only one tab.
 */
export function tilesOf(
  room: ShownRoom,
  shown: ShownRun | null,
  metrics: MetricsStore,
): ClassTile[] {
  const run = shown?.simulation ? null : shown
  const all = listParticipants(room, run)
  const workers = all.filter(({ rank }) => rank !== null)
  const nextRanks = new Map(listFreeTabs(room).map(({ id }, rank) => [id, rank]))
  return all.map((participant): ClassTile => {
    const { id, name, rank, lost, coming, tab } = participant
    const worker = run && rank !== null ? metrics.workers.get(rank) : undefined
    return {
      id,
      name,
      rank,
      self: tab?.self ?? false,
      host: tab?.host ?? false,
      lost: (lost && !coming) || !tab,
      coming,
      hidden: tab?.hidden ?? false,
      headless: tab?.headless ?? false,
      busy: tab?.busy ?? false,
      sitsOut: tab?.sitsOut ?? false,
      link: !tab || tab.self ? null : tab.link,
      status:
        linkStatus(participant) ??
        describeParticipant(participant, run, waitingText(participant, run, metrics, workers)),
      device: tab?.backend ? deviceOf(tab.backend) : null,
      trains:
        run && rank !== null
          ? { step: worker?.step ?? 0, steps: run.config.steps, clients: run.config.clients }
          : null,
      imagesPerSecond:
        worker && run?.phase === 'running' && !lost
          ? worker.measureImagesPerSecond(countImagesPerStep(run.config, worker.rank))
          : null,
      result: run && worker && worker.evaluations.length > 0 ? resultOf(run, worker) : null,
      shard: rank === null ? null : (run?.shards?.[rank] ?? null),
      next: run && tab ? nextPlace(rank, nextRanks.get(id) ?? null, tab.sitsOut) : null,
    }
  })
}

const resultOf = ({ config }: ShownRun, { evaluations }: WorkerMetrics): ClassTile['result'] =>
  ({
    classification: { accuracy: evaluations.last('accuracy') },
    regression: {
      r2: evaluations.last(evaluations.findLastRowWith('r2') >= 0 ? 'r2' : 'accuracy'),
    },
    'language-modeling': { bits: bitsPerCharacter(evaluations.last('loss')) },
  })[getTask(config)]

function nextPlace(rank: number | null, next: number | null, sitsOut: boolean): ClassTile['next'] {
  if (sitsOut) return rank === null ? null : 'out'
  return next === null || next === rank ? null : { rank: next }
}

function linkStatus({ tab }: Participant): ParticipantStatus | null {
  return tab?.link === 'connecting' && !tab.self
    ? { text: classTexts.linking, tone: 'waiting' }
    : null
}

function waitingText(
  { rank, lost }: Participant,
  run: ShownRun | null,
  metrics: MetricsStore,
  workers: Participant[],
): string | null {
  if (!isActive(run) || rank === null || lost) return null
  const other = findAwaitedNeighbor(rank, run, metrics, workers)
  return other && pageTexts.waitingFor(other.name)
}

export function deviceOf({ name, adapter }: BackendChoice): Device {
  return {
    kind: isOnGpu(name) ? 'GPU' : 'CPU',
    name: isOnGpu(name) && adapter ? `${name}, ${adapter}` : name,
  }
}

/** The classes of which a worker holds the most images: "circle (120), star (80)". */
export function mostOf(shard: number[], classNames: string[], count: number): string {
  return shard
    .map((pictures, label) => ({ pictures, name: classNames[label] }))
    .filter(({ pictures }) => pictures > 0)
    .sort((a, b) => b.pictures - a.pictures)
    .slice(0, count)
    .map(({ pictures, name }) => `${name} (${pictures})`)
    .join(', ')
}

type TabPlace = Pick<ShownTab, 'id' | 'place' | 'sitsOut'>

/** The host's current assignment, read from the places of the tabs. */
export function assignmentOf(members: readonly TabPlace[]): Assignment {
  const inOrder = [...members].sort((a, b) => a.place - b.place)
  return {
    order: inOrder.map(({ id }) => id),
    sitOut: inOrder.filter(({ sitsOut }) => sitsOut).map(({ id }) => id),
  }
}

/** Swaps a tab with the one before it (-1) or after it (+1). Nothing changes beyond either end. */
export function moved(assignment: Assignment, id: string, by: -1 | 1): Assignment {
  const order = [...assignment.order]
  const from = order.indexOf(id)
  const to = from + by
  if (from < 0 || to < 0 || to >= order.length) return assignment
  ;[order[from], order[to]] = [order[to], order[from]]
  return { ...assignment, order }
}

export function takingPart(assignment: Assignment, id: string, takesPart: boolean): Assignment {
  const others = assignment.sitOut.filter((other) => other !== id)
  return { ...assignment, sitOut: takesPart ? others : [...others, id] }
}

const POINTS = 32

/**
 * A worker's loss over its steps so far, as at most 32 means over equal numbers of steps. Values
 * that are not finite are left out.
 */
export function lossCurve({ steps }: Pick<WorkerMetrics, 'steps'>): number[] {
  const points = Math.min(POINTS, steps.length)
  const curve: number[] = []
  for (let point = 0; point < points; point++) {
    let sum = 0
    let count = 0
    const end = Math.floor(((point + 1) * steps.length) / points)
    for (let row = Math.floor((point * steps.length) / points); row < end; row++) {
      const loss = steps.at(row, 'loss')
      if (!Number.isFinite(loss)) continue
      sum += loss
      count++
    }
    if (count > 0) curve.push(sum / count)
  }
  return curve
}
