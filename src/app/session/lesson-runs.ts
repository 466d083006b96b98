/* Brings the runs that a lesson compares back into its charts after a reload. */

import { logIgnored } from '../../engine/index.ts'
import { TabMemory } from '../base/tab-memory.ts'
import { restorePage } from '../lab/page-actions.ts'
import { loadMetrics, loadStoredRun } from '../lab/past-runs/stored-runs.ts'
import { type LabState, useLab } from '../lab/store.ts'
import { addPreviousRun, type EarlierRun } from '../record/past-runs/earlier-runs.ts'

interface LessonRuns {
  /** the lesson's id, or its encoded content if it is not built in */
  lessonKey: string
  letteredRuns: Pick<EarlierRun, 'id' | 'lineStyle' | 'isPinned'>[]
  /** the run on screen, if it has finished */
  finishedRunId?: string
}

const rememberedRuns = new TabMemory<LessonRuns>('lessonRuns')

const toLessonKey = ({ lesson }: LabState) => lesson && (lesson.code ?? lesson.lesson.id)

export function keepLessonRunsAcrossReloads(): void {
  const runsBeforeReload = rememberedRuns.get()
  if (runsBeforeReload?.lessonKey === toLessonKey(useLab.getState()))
    restoreRuns(runsBeforeReload).catch(logIgnored('storage', 'loading the runs of a lesson'))
  useLab.subscribe((state, previousState) => {
    const { earlierRuns, run, runIdBeforeLesson } = state
    if (earlierRuns === previousState.earlierRuns && run?.phase === previousState.run?.phase) return
    const lessonKey = toLessonKey(state)
    if (lessonKey === null) return rememberedRuns.set(undefined)
    const isFinished = run?.phase === 'finished' && run.id !== runIdBeforeLesson
    rememberedRuns.set({
      lessonKey,
      letteredRuns: earlierRuns.map(({ id, lineStyle, isPinned }) => ({ id, lineStyle, isPinned })),
      finishedRunId: isFinished ? run.id : undefined,
    })
  })
}

async function restoreRuns({ lessonKey, letteredRuns, finishedRunId }: LessonRuns): Promise<void> {
  let earlierRuns: readonly EarlierRun[] = []
  for (const letteredRun of letteredRuns) {
    const [restoredRun] = await addStoredRun([], letteredRun.id)
    if (restoredRun) earlierRuns = [...earlierRuns, { ...restoredRun, ...letteredRun }]
  }
  // It gets the letter that it would have got at the start of the next run.
  if (finishedRunId) earlierRuns = await addStoredRun(earlierRuns, finishedRunId)
  const state = useLab.getState()
  if (toLessonKey(state) === lessonKey && state.earlierRuns.length === 0)
    restorePage({ earlierRuns })
}

/** Adds nothing if the run has been deleted. */
async function addStoredRun(earlierRuns: readonly EarlierRun[], id: string) {
  const run = await loadStoredRun(id)
  return run ? addPreviousRun(earlierRuns, run, await loadMetrics(run)) : earlierRuns
}
