/*
 * Computes what the view “Class” shows in the *tile* of each tab, and edits the *assignment*: the
 * host's order of the tabs for the next run, and which of them sit out.
 */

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
  /** whether it is this tab */
  self: boolean
  host: boolean
  /** it has left the room, or its connection has broken */
  lost: boolean
  /** getting ready to join the run under way */
  isJoining: boolean
  /** the browser has put it into the background */
  hidden: boolean
  /** it runs in Node, without a browser */
  headless: boolean
  /** it is running its own simulated workers */
  busy: boolean
  sitsOut: boolean
  /** its link to this tab; null for this tab itself, and for a lost one */
  link: 'connecting' | 'open' | null
  status: ParticipantStatus
  /** null until the tab has reported it */
  device: Device | null
  /** its progress in the run on screen; null if it is not one of its workers */
  progress: { step: number; steps: number; clients: number } | null
  imagesPerSecond: number | null
  /**
   * how good its local model was at its last evaluation: its accuracy, R² or bits per character;
   * null before that
   */
  result: { accuracy: number } | { r2: number } | { bits: number } | null
  /** number of images of each class that it holds */
  shard: number[] | null
  /** its place in the next run, if that differs from the current one */
  nextRun: { rank: number } | 'out' | null
}

/**
 * Returns the tiles of the room's tabs: workers by rank, then the tabs that watch. A simulated run
 * is ignored, because it concerns only one tab.
 */
export function buildClassTiles(
  room: ShownRoom,
  shownRun: ShownRun | null,
  metrics: MetricsStore,
): ClassTile[] {
  const run = shownRun?.simulation ? null : shownRun
  const participants = listParticipants(room, run)
  const workers = participants.filter(({ rank }) => rank !== null)
  const nextRanks = new Map(listFreeTabs(room).map(({ id }, rank) => [id, rank]))
  return participants.map((participant): ClassTile => {
    const { id, name, rank, lost, isJoining, tab } = participant
    const worker = run && rank !== null ? metrics.workers.get(rank) : undefined
    return {
      id,
      name,
      rank,
      self: tab?.self ?? false,
      host: tab?.host ?? false,
      lost: (lost && !isJoining) || !tab,
      isJoining,
      hidden: tab?.hidden ?? false,
      headless: tab?.headless ?? false,
      busy: tab?.busy ?? false,
      sitsOut: tab?.sitsOut ?? false,
      link: !tab || tab.self ? null : tab.link,
      status:
        getConnectingStatus(participant) ??
        describeParticipant(participant, run, describeWaiting(participant, run, metrics, workers)),
      device: tab?.backend ? describeTileDevice(tab.backend) : null,
      progress:
        run && rank !== null
          ? { step: worker?.step ?? 0, steps: run.config.steps, clients: run.config.clients }
          : null,
      imagesPerSecond:
        worker && run?.phase === 'running' && !lost
          ? worker.measureImagesPerSecond(countImagesPerStep(run.config, worker.rank))
          : null,
      result:
        run && worker && worker.evaluations.findLastRowWith('accuracy') >= 0
          ? getLatestResult(run, worker)
          : null,
      shard: rank === null ? null : (run?.shards?.[rank] ?? null),
      nextRun: run && tab ? findNextRunChange(rank, nextRanks.get(id) ?? null, tab.sitsOut) : null,
    }
  })
}

const getLatestResult = (
  { config }: ShownRun,
  { evaluations }: WorkerMetrics,
): ClassTile['result'] =>
  ({
    classification: { accuracy: evaluations.last('accuracy') },
    regression: {
      r2: evaluations.last(evaluations.findLastRowWith('r2') >= 0 ? 'r2' : 'accuracy'),
    },
    'language-modeling': { bits: bitsPerCharacter(evaluations.last('loss')) },
  })[getTask(config)]

function findNextRunChange(
  rank: number | null,
  nextRank: number | null,
  sitsOut: boolean,
): ClassTile['nextRun'] {
  if (sitsOut) return rank === null ? null : 'out'
  return nextRank === null || nextRank === rank ? null : { rank: nextRank }
}

function getConnectingStatus({ tab }: Participant): ParticipantStatus | null {
  return tab?.link === 'connecting' && !tab.self
    ? { text: classTexts.linking, tone: 'waiting' }
    : null
}

function describeWaiting(
  { rank, lost }: Participant,
  run: ShownRun | null,
  metrics: MetricsStore,
  workers: Participant[],
): string | null {
  if (!isActive(run) || rank === null || lost) return null
  const awaitedWorker = findAwaitedNeighbor(rank, run, metrics, workers)
  return awaitedWorker && pageTexts.waitingFor(awaitedWorker.name)
}

export function describeTileDevice({ name, adapter }: BackendChoice): Device {
  return {
    kind: isOnGpu(name) ? 'GPU' : 'CPU',
    name: isOnGpu(name) && adapter ? `${name}, ${adapter}` : name,
  }
}

/** Lists the classes of which a worker holds the most images: "circle (120), star (80)". */
export function formatLargestClasses(
  shard: number[],
  classNames: string[],
  maxClassCount: number,
): string {
  return shard
    .map((imageCount, label) => ({ imageCount, name: classNames[label] }))
    .filter(({ imageCount }) => imageCount > 0)
    .sort((a, b) => b.imageCount - a.imageCount)
    .slice(0, maxClassCount)
    .map(({ imageCount, name }) => `${name} (${imageCount})`)
    .join(', ')
}

type TabPlace = Pick<ShownTab, 'id' | 'place' | 'sitsOut'>

/** Returns the host's current assignment, read from the places of the tabs. */
export function readAssignment(members: readonly TabPlace[]): Assignment {
  const orderedTabs = [...members].sort((a, b) => a.place - b.place)
  return {
    order: orderedTabs.map(({ id }) => id),
    sitOut: orderedTabs.filter(({ sitsOut }) => sitsOut).map(({ id }) => id),
  }
}

/** Swaps a tab with the one before it (-1) or after it (+1). Nothing changes beyond either end. */
export function moveInAssignment(
  assignment: Assignment,
  id: string,
  direction: -1 | 1,
): Assignment {
  const order = [...assignment.order]
  const from = order.indexOf(id)
  const to = from + direction
  if (from < 0 || to < 0 || to >= order.length) return assignment
  ;[order[from], order[to]] = [order[to], order[from]]
  return { ...assignment, order }
}

export function setParticipation(
  assignment: Assignment,
  id: string,
  takesPart: boolean,
): Assignment {
  const otherSitOuts = assignment.sitOut.filter((other) => other !== id)
  return { ...assignment, sitOut: takesPart ? otherSitOuts : [...otherSitOuts, id] }
}

const MAX_CURVE_POINTS = 32

/**
 * Returns a worker's loss so far as at most 32 means over equal numbers of steps. Values that are
 * not finite are left out.
 */
export function downsampleLoss({ steps }: Pick<WorkerMetrics, 'steps'>): number[] {
  const pointCount = Math.min(MAX_CURVE_POINTS, steps.length)
  const curve: number[] = []
  for (let point = 0; point < pointCount; point++) {
    let sum = 0
    let count = 0
    const end = Math.floor(((point + 1) * steps.length) / pointCount)
    for (let row = Math.floor((point * steps.length) / pointCount); row < end; row++) {
      const loss = steps.at(row, 'loss')
      if (!Number.isFinite(loss)) continue
      sum += loss
      count++
    }
    if (count > 0) curve.push(sum / count)
  }
  return curve
}
