import { isActive, isLockedByOtherTab } from '../../../app/api/base.ts'
import { findProtectedActivity, isUserDataScreen, type LabState } from '../../../app/api/lab.ts'
/**
 * Returns whether this tab may switch screens when another tab begins to collect images, texts or
 * tables. It may if nothing on its screen would be lost, or if a teacher's tab has locked the room.
 */
export function canFollowOtherTab(state: LabState): boolean {
  const { room, run, replay, lesson, extras, screen } = state
  const isIdle =
    !isActive(run) &&
    (!replay || replay.isExample) &&
    !lesson &&
    !extras.some((extra) => extra.isOccupied?.(state)) &&
    !isUserDataScreen(screen)
  return !findProtectedActivity(state) && (isIdle || isLockedByOtherTab(room))
}
