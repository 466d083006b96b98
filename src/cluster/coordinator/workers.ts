/*
 * Maps the tabs of a room to the workers of a run. A worker's *number* is its index in the run's
 * workers, and never changes. The *roster* lists the tabs that train now, and a tab's *rank* is its
 * position there.
 */

import type { PeerId, Room, Roster } from '../../p2p/index.ts'
import type { Assignment, RunStatus } from './plan.ts'

/**
 * Returns the number of this tab's worker: its rank at the start, which stays the same when others
 * leave. -1 for a tab that has no worker.
 */
export const findWorkerNumber = ({ workers }: Pick<RunStatus, 'workers'>, tab: PeerId): number =>
  workers.findIndex(({ id }) => id === tab)

/** Returns these members in rank order, which is the order of their numbers. */
export const sortByRank = (
  status: Pick<RunStatus, 'workers'>,
  members: readonly PeerId[],
): PeerId[] => status.workers.map(({ id }) => id).filter((id) => members.includes(id))

const predictedRosters = new WeakMap<RunStatus, Roster>()

/**
 * Returns the roster as it will be once all invited tabs have joined. The links between them must
 * be opened before that.
 */
export function predictRoster(status: RunStatus): Roster {
  const { roster, coming: invitedTabs } = status
  if (invitedTabs.length === 0) return roster
  const cachedRoster = predictedRosters.get(status)
  if (cachedRoster) return cachedRoster
  const predictedRoster = {
    number: roster.number,
    members: sortByRank(status, [...roster.members, ...invitedTabs.map(({ id }) => id)]),
  }
  predictedRosters.set(status, predictedRoster)
  return predictedRoster
}

/** A tab that could join a run under way. */
export interface Candidate {
  id: PeerId
  name: string
  /** The number of the worker that it was before it was reloaded. */
  worker: number | null
}

/**
 * Returns the run's workers with this tab added: as the worker that it was before, in place of a
 * tab that has left, or as a new worker. Null if there are too many. Nobody takes the place of a
 * tab that is still in the room, because it may come back to the run.
 */
export function addWorker(
  { workers, roster }: RunStatus,
  tab: Candidate,
  presentTabIds: ReadonlySet<PeerId>,
  maxWorkers: number,
): RunStatus['workers'] | null {
  const isFree = (worker: number) => {
    const holderId = workers[worker]?.id
    return (
      holderId === tab.id ||
      (holderId !== undefined && !presentTabIds.has(holderId) && !roster.members.includes(holderId))
    )
  }
  const currentNumber = findWorkerNumber({ workers }, tab.id)
  const worker = [currentNumber, tab.worker ?? -1, ...workers.keys()].find(isFree) ?? workers.length
  if (worker >= maxWorkers) return null
  const newWorkers = [...workers]
  newWorkers[worker] = { ...workers[worker], id: tab.id, name: tab.name }
  return newWorkers
}

/**
 * Returns all tabs in their assigned order, including those that sit out. `tabs` are in the order
 * of the room.
 */
export function sortByAssignment<T extends { id: PeerId }>(
  tabs: readonly T[],
  { order }: Assignment,
): T[] {
  const positions = new Map(order.map((id, position) => [id, position]))
  const findPosition = ({ id }: T) => positions.get(id) ?? order.length
  return [...tabs].sort((a, b) => findPosition(a) - findPosition(b))
}

/** Returns the tabs that will train, by rank. */
export function listTrainingTabs<T extends { id: PeerId }>(
  tabs: readonly T[],
  assignment: Assignment,
): T[] {
  return sortByAssignment(tabs, assignment).filter(({ id }) => !assignment.sitOut.includes(id))
}

export const findTabName = (room: Room, id: PeerId | null): string =>
  room.getState().tabs.find((tab) => tab.id === id)?.name ?? 'Another tab'

/** Returns the numbers of the workers that train now. */
export const listMemberNumbers = (status: Pick<RunStatus, 'workers' | 'roster'>): number[] =>
  status.roster.members.map((id) => findWorkerNumber(status, id))
