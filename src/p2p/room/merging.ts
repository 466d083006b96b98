/*
 * Decides how two rooms with the same name merge. They can exist for a while: a tab that arrives
 * during a change of host, or after a restart of the signaling server, finds the room's well-known
 * rendezvous id free and founds a room. The other room's host then sends a join request to the
 * holder of that id, which decides here whether its room prevails or gives way.
 */

import { isClaimRevoked, VACANT_CLAIM } from './claim.ts'
import type { RoomDocument } from './document.ts'

/**
 * A room that was founded by mistake meets the original room within this time. An older one is no
 * mistake.
 */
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
  /**
   * If the room is locked, the claim of the tab that locked it: the hash of a secret, with which
   * that tab gets the host's role back after a reload (see claim.ts).
   */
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
    // A class whose teacher has not come gives way to the one that the teacher has led.
    const isVisitorLed = (visitingRoom.lockedBy ?? VACANT_CLAIM) !== VACANT_CLAIM
    if (ownRoom.document.claim === VACANT_CLAIM && (isVisitorLed || hasOtherRun)) return 'give way'
    // A locked room does not give way, or else any tab could take it over by pretending to have a
    // run.
    if (hasOtherRun && !ownRoom.document.locked) return 'give way'
    if (wasFoundedByMistake(ownRoom, visitingRoom)) return 'give way'
  }
  return hasOtherRun ? 'stay apart' : 'prevail'
}

/**
 * Whether the own room is new, and was founded only because the original could not be found. That
 * is assumed in these cases:
 * - Its host is alone, and the visiting room has several tabs or is locked.
 * - The visiting room is locked, and the own room is not.
 * - Both are locked, and the own room's host owned the visiting room before a reload.
 */
function wasFoundedByMistake(
  { document, tabCount, ageS }: OwnRoom,
  { tabs: visitingTabCount, lockedBy: visitingOwnerClaim }: VisitingRoom,
): boolean {
  // `term` counts the changes of host.
  if (document.term > 0 || ageS >= MAX_NEW_ROOM_AGE_S) return false
  if (visitingOwnerClaim === undefined) return tabCount === 1 && visitingTabCount > 1
  return tabCount === 1 || !document.locked || isClaimRevoked(visitingOwnerClaim, document)
}
