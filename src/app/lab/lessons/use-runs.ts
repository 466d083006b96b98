import { useMemo } from 'react'
import { useStoredRuns } from '../past-runs/stored-runs.ts'
import { useLab } from '../store.ts'
import { type LessonRun, listLessonRuns } from './runs.ts'

/** Returns the runs of the open lesson; null without one, and until the stored runs are read. */
export function useLessonRuns(): LessonRun[] | null {
  const lesson = useLab((state) => state.lesson?.lesson)
  const runIds = useLab((state) => state.lessonRunIds)
  const run = useLab((state) => state.run)
  const storedRuns = useStoredRuns(({ runs }) => runs)
  return useMemo(
    () => (lesson && storedRuns ? listLessonRuns(lesson, runIds, run, storedRuns) : null),
    [lesson, runIds, run, storedRuns],
  )
}
