/*
 * Two rooms with the same name can exist for a while: a tab that arrives during a change of host,
 * or after a restart of the signaling server, finds the rendezvous id free and founds a room. The
 * other room's host then visits the holder of that id, which decides here what happens.
 */

import type { RoomDocument } from './document.ts'
import { isGivenUp } from './lock.ts'

/** A room without a run meets the one that it has displaced before it is this many seconds old. */
const YOUNG_S = 30

/** Returns the id of the run that is under way according to a plan, if there is one. */
export type FindActiveRun = (plan: unknown) => string | undefined

/** The room whose host holds the rendezvous id. */
interface OwnRoom {
  document: RoomDocument
  run: string | undefined
  tabCount: number
  ageS: number
}

/** What the visiting host says about its room. Any tab that knows the secret can say this. */
interface VisitingRoom {
  run?: string
  tabs: number
  lockedBy?: string
}

/** A run ends when its room gives way, so a room with a run only joins one that has the same. */
export function decideMerge(
  own: OwnRoom,
  visitor: VisitingRoom,
): 'prevail' | 'give way' | 'stay apart' {
  const hasOtherRun = visitor.run !== undefined && visitor.run !== own.run
  if (own.run === undefined) {
    // Otherwise a pupil could take over a locked room by claiming to have a run.
    if (hasOtherRun && !own.document.locked) return 'give way'
    if (wasFoundedByMistake(own, visitor)) return 'give way'
  }
  return hasOtherRun ? 'stay apart' : 'prevail'
}

/**
 * A young room gives way if its host is alone, or to a locked room. If it is locked itself, that
 * must be the room that its host had before a reload.
 */
function wasFoundedByMistake(
  { document, tabCount, ageS }: OwnRoom,
  { tabs, lockedBy }: VisitingRoom,
): boolean {
  if (document.term > 0 || ageS >= YOUNG_S) return false
  if (lockedBy === undefined) return tabCount === 1 && tabs > 1
  return tabCount === 1 || !document.locked || isGivenUp(lockedBy, document)
}
