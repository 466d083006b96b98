/* Finds the assignments that a teacher may have set, against which files are checked. */

import { useEffect, useMemo, useState } from 'react'
import { useLab } from '../../../app/api/lab.ts'
import {
  isAssignment,
  type Lesson,
  LessonError,
  listLessons,
  parseLesson,
} from '../../../app/api/lessons.ts'
import { readStoredComposition, toLessonInput } from '../composer/composition.ts'
import { savedDrafts } from '../composer/drafts.ts'

/** A draft that is no valid lesson yet cannot have been set. */
async function loadDraft(key: string): Promise<Lesson[]> {
  const draft = await savedDrafts.get(key)
  try {
    return draft ? [parseLesson(toLessonInput(readStoredComposition(draft)))] : []
  } catch (error) {
    if (error instanceof LessonError) return []
    throw error
  }
}

/**
 * Returns the open assignment, those in the composer's drafts, and the built-in ones, in this
 * order. Returns null until the drafts have been read.
 */
export function useOwnAssignments(): Lesson[] | null {
  const openLesson = useLab((state) => state.lesson?.lesson)
  const [drafts, setDrafts] = useState<Lesson[] | null>(null)
  useEffect(
    () =>
      savedDrafts.watchList(async (records) =>
        setDrafts((await Promise.all(records.map(({ key }) => loadDraft(key)))).flat()),
      ),
    [],
  )
  return useMemo(
    () => drafts && [openLesson ?? [], drafts, listLessons()].flat().filter(isAssignment),
    [openLesson, drafts],
  )
}
