/*
 * Makes the screen show the runs of the open lesson, and no others (lab/lessons/runs.ts). Their ids
 * are kept for all tabs of this browser, so they outlast a reload, another lesson and a closed tab.
 */

import { logIgnored } from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import { isActive } from '../base/state.ts'
import { browserStorage } from '../base/storage.ts'
import { isShownToRoom } from '../lab/lessons/position.ts'
import {
  findTrialOfRun,
  type LessonRun,
  listLessonRuns,
  listLessonTrials,
} from '../lab/lessons/runs.ts'
import type { LessonRunId } from '../lab/lessons/schema.ts'
import { restorePage } from '../lab/page-actions.ts'
import { loadMetrics, useStoredRuns } from '../lab/past-runs/stored-runs.ts'
import { type LabState, useLab } from '../lab/store.ts'
import {
  createEarlierRun,
  type EarlierRun,
  MAX_COMPARED_RUNS,
} from '../record/past-runs/earlier-runs.ts'
import { getLineStyle } from '../record/past-runs/line-styles.ts'

/** A class begins afresh, whatever its lecturer has rehearsed. */
function toStorageKey({ lesson: position, room }: LabState): string | null {
  if (!position) return null
  const name =
    position.code === null ? position.lesson.id : crc32(new TextEncoder().encode(position.code))
  return `tabswarm-lesson-runs ${name}${isShownToRoom(position, room) ? ` ${room.name}` : ''}`
}

const readRunIds = (key: string | null): LessonRunId[] =>
  JSON.parse((key && browserStorage.getItem(key)) ?? '[]')

/** @param clearScreen takes the run on screen away, unless it is still training */
export function showLessonRuns(clearScreen: () => void): void {
  let key: string | null = null
  let shownRunId: string | undefined
  const update = () => {
    const state = useLab.getState()
    const hasLessonChanged = key !== toStorageKey(state)
    const hasRunChanged = shownRunId !== state.run?.id
    key = toStorageKey(state)
    shownRunId = state.run?.id
    if (hasLessonChanged) restorePage({ lessonRunIds: readRunIds(key) })
    if (hasLessonChanged || hasRunChanged) adoptOrClearRun(hasLessonChanged, clearScreen)
  }
  useLab.subscribe((state, previous) => {
    const hasChanged = (...names: (keyof LabState)[]) =>
      names.some((name) => state[name] !== previous[name])
    if (key && hasChanged('lessonRunIds'))
      browserStorage.setItem(key, JSON.stringify(useLab.getState().lessonRunIds))
    if (hasChanged('lesson', 'room', 'run')) update()
    const hasRunMoved =
      state.run?.id !== previous.run?.id || state.run?.phase !== previous.run?.phase
    if (hasRunMoved || hasChanged('lesson', 'lessonRunIds')) drawRuns()
  })
  useStoredRuns.subscribe(drawRuns)
  window.addEventListener('storage', (event) => {
    if (key && event.key === key) restorePage({ lessonRunIds: readRunIds(key) })
  })
  update()
}

/**
 * A run that begins during the lesson is the lesson's, even with edited settings. So is the class's
 * run that a student finds on joining. A recording that the user opens is left alone.
 */
function adoptOrClearRun(isLessonNew: boolean, clearScreen: () => void): void {
  const { lesson: position, lessonRunIds, run, replay, room } = useLab.getState()
  if (!position || !run || lessonRunIds.some(({ id }) => id === run.id)) return
  if (replay && !isLessonNew) return
  const simulated = run.simulation !== null
  const isRunOfClass =
    !replay &&
    !simulated &&
    isShownToRoom(position, room) &&
    findTrialOfRun(position.lesson, { ...run, simulated }, position.step)
  if (isRunOfClass || (isActive(run) && !isLessonNew))
    restorePage({ lessonRunIds: [...lessonRunIds, { id: run.id, step: position.step }] })
  else clearScreen()
}

let drawingCount = 0

/** Gives the charts the lesson's curves. The run on screen has its own lines. */
function drawRuns(): void {
  const { lesson: position, lessonRunIds, run } = useLab.getState()
  const { runs: storedRuns } = useStoredRuns.getState()
  const drawing = ++drawingCount
  if (!position) return
  const stepLetters = listLessonTrials(position.lesson)
    .filter(({ step }) => step === position.step)
    .map(({ letterIndex }) => letterIndex)
  const rankByStep = ({ letterIndex }: LessonRun) => Number(stepLetters.includes(letterIndex))
  const drawnRuns = listLessonRuns(position.lesson, lessonRunIds, run, storedRuns ?? [])
    .filter(({ id }) => id !== run?.id)
    .sort((a, b) => rankByStep(a) - rankByStep(b))
    .slice(-MAX_COMPARED_RUNS)
  Promise.all(drawnRuns.reverse().map(loadCurves)).then(
    (earlierRuns) => drawing === drawingCount && restorePage({ earlierRuns: earlierRuns.flat() }),
    logIgnored('storage', 'loading the runs of a lesson'),
  )
}

async function loadCurves({ id, letterIndex }: LessonRun): Promise<EarlierRun[]> {
  const lineStyle = getLineStyle(letterIndex)
  const drawnRun = useLab.getState().earlierRuns.find((run) => run.id === id)
  if (drawnRun) return [{ ...drawnRun, lineStyle }]
  const run = useStoredRuns.getState().runs?.find((run) => run.id === id)
  return run ? [createEarlierRun(run, await loadMetrics(run), lineStyle, { isPinned: false })] : []
}
