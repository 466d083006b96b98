/*
 * Decides how two rooms with the same name merge. They can exist for a while: a tab that arrives
 * during a change of host, or after a restart of the signaling server, finds the room's well-known
 * rendezvous id free and founds a room. The other room's host then sends a join request to the
 * holder of that id, which decides here whether its room prevails or gives way.
 */

import type { RoomDocument } from './document.ts'
import { isClaimRevoked } from './lock.ts'

/** A room that was founded by mistake meets the original room before it is this old. */
const MAX_NEW_ROOM_AGE_S = 30

/** Returns the id of the run that is under way according to a plan, if there is one. */
export type FindActiveRun = (plan: unknown) => string | undefined

/** The room whose host holds the rendezvous id. */
interface OwnRoom {
  document: RoomDocument
  /** The id of the run under way. */
  runId: string | undefined
  tabCount: number
  ageS: number
}

/**
 * What the other host's join request says about its room. Any tab that knows the room's secret can
 * forge this.
 */
interface VisitingRoom {
  /** The id of the run under way. */
  run?: string
  /** The number of tabs. */
  tabs: number
  /** If the room is locked, its owner's claim (see lock.ts). */
  lockedBy?: string
}

/**
 * Returns what the own room does. A run ends when its room gives way, so a room with a run joins
 * only a room that has the same run.
 */
export function decideMerge(
  ownRoom: OwnRoom,
  visitingRoom: VisitingRoom,
): 'prevail' | 'give way' | 'stay apart' {
  const hasOtherRun = visitingRoom.run !== undefined && visitingRoom.run !== ownRoom.runId
  if (ownRoom.runId === undefined) {
    // A locked room stays, or else a pupil could take it over by pretending to have a run.
    if (hasOtherRun && !ownRoom.document.locked) return 'give way'
    if (wasFoundedByMistake(ownRoom, visitingRoom)) return 'give way'
  }
  return hasOtherRun ? 'stay apart' : 'prevail'
}

/**
 * Returns true for a new room whose host is alone and meets several tabs, or which meets a locked
 * room. If the new room has several tabs and is locked too, the other must be the room that its
 * host owned before a reload.
 */
function wasFoundedByMistake(
  { document, tabCount, ageS }: OwnRoom,
  { tabs, lockedBy }: VisitingRoom,
): boolean {
  if (document.term > 0 || ageS >= MAX_NEW_ROOM_AGE_S) return false
  if (lockedBy === undefined) return tabCount === 1 && tabs > 1
  return tabCount === 1 || !document.locked || isClaimRevoked(lockedBy, document)
}
