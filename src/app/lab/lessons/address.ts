/*
 * Reads and writes the part of a URL that names a lesson (a guided sequence of runs) and its step.
 * A built-in lesson is named by its id. Any other lesson is in the URL's fragment as `code`: the
 * whole lesson, encoded as text. Steps count from 1 in the URL, and from 0 in the program.
 */

import { type ConfigIssue, describeAllowedNames } from '../../../engine/index.ts'
import { decodeLesson } from './code.ts'
import { findLesson, listLessons } from './library/index.ts'
import type { LessonPosition } from './schema.ts'
import { LessonError } from './schema.ts'

/**
 * Finds the lesson that a URL names, as in `?lesson=what-gossip-does&step=2`, or contains in its
 * fragment. Never throws: what had to be ignored is added to `problems`.
 */
export function parseLessonPosition(
  query: URLSearchParams,
  fragment: URLSearchParams,
  problems: ConfigIssue[],
): LessonPosition | null {
  const position = findLinkedLesson(query.get('lesson'), fragment.get('lesson'), problems)
  if (!position) return null
  return { ...position, step: parseStep(query.get('step'), position.lesson.steps.length, problems) }
}

export function writeLessonPosition(
  { lesson, step, code: encodedLesson }: LessonPosition,
  query: URLSearchParams,
  fragment: URLSearchParams,
): void {
  if (encodedLesson === null) query.set('lesson', lesson.id)
  else fragment.set('lesson', encodedLesson)
  query.set('step', String(step + 1))
}

function findLinkedLesson(
  id: string | null,
  encodedLesson: string | null,
  problems: ConfigIssue[],
): Omit<LessonPosition, 'step'> | null {
  if (encodedLesson !== null) {
    try {
      return { lesson: decodeLesson(encodedLesson), code: encodedLesson }
    } catch (error) {
      if (!(error instanceof LessonError)) throw error
      problems.push(...error.issues)
      return null
    }
  }
  if (id === null) return null
  const lesson = findLesson(id)
  if (lesson) return { lesson, code: encodedLesson }
  const ids = listLessons().map((libraryLesson) => libraryLesson.id)
  problems.push({
    field: 'lesson',
    message: `got ${JSON.stringify(id.slice(0, 60))}; ${describeAllowedNames(id, ids)}`,
  })
  return null
}

function parseStep(text: string | null, stepCount: number, problems: ConfigIssue[]): number {
  if (text === null) return 0
  const step = /^\d{1,3}$/.test(text) ? Number(text) : Number.NaN
  if (step >= 1 && step <= stepCount) return step - 1
  problems.push({
    field: 'step',
    message: `got ${JSON.stringify(text.slice(0, 60))}; allowed: 1 to ${stepCount}`,
  })
  return 0
}
