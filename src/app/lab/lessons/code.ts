import { decodeLinkCode, encodeLinkCode } from '../../base/link-code.ts'
import { type Lesson, LessonError, type LessonInput, parseLesson } from './schema.ts'

/**
 * The limit on the characters of an encoded lesson in a link. Mail programs cut longer links, and
 * QR codes cannot hold them. A lesson of eight steps takes about 2,000.
 */
export const MAX_LESSON_CODE_LENGTH = 12_000

export const encodeLesson = (lesson: LessonInput): string => encodeLinkCode(lesson)

/**
 * Decodes the lesson in a link, which may come from anybody. Throws LessonError if it is not a
 * valid lesson.
 */
export const decodeLesson = (code: string): Lesson =>
  parseLesson(
    decodeLinkCode(
      code,
      { characters: MAX_LESSON_CODE_LENGTH, bytes: 100_000 },
      createUnreadableError,
    ),
  )

const createUnreadableError = (received: string) =>
  new LessonError([
    {
      field: 'lesson',
      message: `got ${received}; expected what "Share as lesson" writes, whole, at most ${MAX_LESSON_CODE_LENGTH.toLocaleString('en-US')} characters`,
    },
  ])
