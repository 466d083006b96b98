import type { Room } from '../../p2p/index.ts'
import type { RunCoordinator } from '../coordinator/coordinator.ts'
import { memoizeByObject } from '../coordinator/plan.ts'
import type { RoomExtraFields } from '../coordinator/room-extras.ts'

/** The parts of a tab that an extra can use. */
interface TabInRoom {
  room: Room
  coordinator: RunCoordinator
}

/** How an extra, one of the optional features in src/extras, takes part in a room. */
export interface RoomExtra extends RoomExtraFields {
  /** Opens channels that must listen from the start. */
  open?(tab: TabInRoom): void
}

/**
 * Returns a function that makes one object for each tab, such as a relay, and returns the same one
 * from then on.
 */
export const createOncePerTab = <Service>(
  create: (tab: TabInRoom) => Service,
): ((tab: TabInRoom) => Service) => memoizeByObject(create)
