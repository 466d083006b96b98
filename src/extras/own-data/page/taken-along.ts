import { isActive, isLockedByOtherTab } from '../../../app/api/base.ts'
import { findProtectedActivity, isUserDataScreen, type LabState } from '../../../app/api/lab.ts'
/**
 * Whether this tab may follow others who begin to collect images, texts or tables: if nothing would
 * be lost from its screen, or its teacher leads.
 */
export function mayBeTakenAlong(state: LabState): boolean {
  const { room, run, replay, lesson, extras, screen } = state
  const isFree =
    !isActive(run) &&
    (!replay || replay.isExample) &&
    !lesson &&
    !extras.some((extra) => extra.isOccupied?.(state)) &&
    !isUserDataScreen(screen)
  return !findProtectedActivity(state) && (isFree || isLockedByOtherTab(room))
}
