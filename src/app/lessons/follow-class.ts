/*
 * Synchronizes a lesson that the host of a room presents to all tabs. Its position is the lesson,
 * the step, and the *trial*, which is the set of settings chosen in that step.
 */

import type { ShownLesson } from '../../cluster/index.ts'
import { getErrorMessage } from '../../engine/index.ts'
import { isOwnTabHost } from '../base/state.ts'
import { findShownPosition, isShownToRoom, toShownLesson } from '../lab/lessons/position.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import {
  chooseTrial,
  enterStep,
  findChosenTrial,
  isLessonSimulated,
  leaveLesson,
} from '../lab/lessons/visit.ts'
import { setSimulated, showScreen } from '../lab/page-actions.ts'
import { findProtectedActivity } from '../lab/room/home.ts'
import { addToLog, type LabState, useLab } from '../lab/store.ts'

/**
 * On the host, publishes the host's position. Other tabs go to that position, unless their user is
 * busy with something else, and leave the lesson when the host does. Returns a function that stops
 * this.
 */
export function syncClassLesson(
  publishLesson: (hostLesson: ShownLesson | null) => void,
): () => void {
  return useLab.subscribe((state, previousState) => {
    const { room, lesson } = state
    // A teacher who returns in a new tab first goes to where the class is.
    const hasBeenHost = isOwnTabHost(room) && isOwnTabHost(previousState.room)
    if (hasBeenHost) publishHostPosition(publishLesson, state, previousState)
    else if (room.lesson !== previousState.room.lesson && !findProtectedActivity(state))
      followHostPosition(room.lesson, previousState)
    // A lesson that is presented to the whole room trains in the room's tabs instead of simulating
    // workers.
    if (
      lesson &&
      isShownToRoom(lesson, room) &&
      !isShownToRoom(previousState.lesson, previousState.room)
    )
      setSimulated(isLessonSimulated(lesson))
  })
}

function publishHostPosition(
  publishLesson: (hostLesson: ShownLesson | null) => void,
  state: LabState,
  previousState: LabState,
): void {
  const { room, lesson, draft } = state
  if (!room.lesson || (lesson === previousState.lesson && draft === previousState.draft)) return
  if (!lesson) return publishLesson(null)
  const trialIndex = findChosenTrial(lesson, state)
  // If the host has edited the form so that it matches no trial, the published trial stays.
  const hostLesson = toShownLesson(
    lesson,
    trialIndex < 0 && lesson.step === room.lesson.step ? room.lesson.trial : trialIndex,
  )
  if (JSON.stringify(hostLesson) !== JSON.stringify(room.lesson)) publishLesson(hostLesson)
}

function followHostPosition(hostLesson: LabState['room']['lesson'], previousState: LabState): void {
  if (!hostLesson) {
    if (isShownToRoom(previousState.lesson, previousState.room)) leaveLesson()
    return
  }
  goToHostLesson(hostLesson)
}

/** Opens the lesson that the host shows, at the host's step and settings. */
export function goToHostLesson(hostLesson: ShownLesson): void {
  try {
    const position = findShownPosition(hostLesson)
    if (!position) throw new Error(lessonTexts.presentation.unknown)
    const { lesson, room } = useLab.getState()
    if (!isShownToRoom(lesson, { ...room, lesson: hostLesson }) || lesson?.step !== hostLesson.step)
      enterStep(position)
    chooseTrial(position, hostLesson.trial)
    showScreen('dashboard')
  } catch (error) {
    addToLog('warning', getErrorMessage(error))
  }
}
