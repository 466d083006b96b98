import type { ShownLesson } from '../../cluster/index.ts'
import { messageOf } from '../../engine/index.ts'
import { isHost } from '../base/state.ts'
import { findShownPosition, isShownToRoom, toShownLesson } from '../lab/lessons/position.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { chooseTrial, enterStep, findChosenTrial, leaveLesson } from '../lab/lessons/visit.ts'
import { setSimulated, showScreen } from '../lab/page-actions.ts'
import { findProtectedActivity } from '../lab/room/home.ts'
import { addToLog, type LabState, useLab } from '../lab/store.ts'

/**
 * Keeps all tabs of the room at the same place of a lesson that its host shows to everybody. The
 * host's page says where it is; the others go there, and leave the lesson when the host does.
 * Returns a function that stops it.
 */
export function keepClassLesson(showLesson: (shown: ShownLesson | null) => void): () => void {
  return useLab.subscribe((state, before) => {
    const { room, lesson } = state
    if (isHost(room)) lead(showLesson, state, before)
    else if (room.lesson !== before.room.lesson && !findProtectedActivity(state))
      follow(room.lesson, before)
    // A lesson for all trains the room's tabs.
    if (isShownToRoom(lesson, room) && !isShownToRoom(before.lesson, before.room))
      setSimulated(false)
  })
}

function lead(
  showLesson: (shown: ShownLesson | null) => void,
  state: LabState,
  before: LabState,
): void {
  const { room, lesson, draft } = state
  if (!room.lesson || (lesson === before.lesson && draft === before.draft)) return
  if (!lesson) return showLesson(null)
  const trial = findChosenTrial(lesson, state)
  // With settings of its own in the form, the host is still at the last trial.
  const shown = toShownLesson(
    lesson,
    trial < 0 && lesson.step === room.lesson.step ? room.lesson.trial : trial,
  )
  if (JSON.stringify(shown) !== JSON.stringify(room.lesson)) showLesson(shown)
}

function follow(shown: LabState['room']['lesson'], before: LabState): void {
  if (!shown) {
    if (isShownToRoom(before.lesson, before.room)) leaveLesson()
    return
  }
  goToShown(shown)
}

/** Opens the lesson that the host shows, at the host's step and settings. */
export function goToShown(shown: ShownLesson): void {
  try {
    const place = findShownPosition(shown)
    if (!place) throw new Error(lessonTexts.forAll.unknown)
    const { lesson, room } = useLab.getState()
    if (!isShownToRoom(lesson, { ...room, lesson: shown }) || lesson?.step !== shown.step)
      enterStep(place)
    chooseTrial(place, shown.trial)
    showScreen('dashboard')
  } catch (error) {
    addToLog('warning', messageOf(error))
  }
}
