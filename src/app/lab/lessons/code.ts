import { codeOf, valueIn } from '../../base/link-code.ts'
import { type Lesson, LessonError, type LessonInput, parseLesson } from './schema.ts'

/**
 * Most characters of a lesson in a link. Mail programs cut longer links, and QR codes cannot hold
 * them. A lesson of eight steps takes about 2,000.
 */
export const MAX_CODE = 12_000

export const encodeLesson = (lesson: LessonInput): string => codeOf(lesson)

/**
 * Decodes the lesson in a link, which may come from anybody. Throws LessonError if it is not a
 * valid lesson.
 */
export const decodeLesson = (code: string): Lesson =>
  parseLesson(valueIn(code, { characters: MAX_CODE, bytes: 100_000 }, unreadable))

const unreadable = (what: string) =>
  new LessonError([
    {
      field: 'lesson',
      message: `got ${what}; expected what "Share as lesson" writes, whole, at most ${MAX_CODE.toLocaleString('en-US')} characters`,
    },
  ])
