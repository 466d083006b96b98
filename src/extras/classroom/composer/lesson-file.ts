import { buildRunFileName, downloadFile } from '../../../app/api/base.ts'
import { addToLog, importSettings } from '../../../app/api/lab.ts'
import type { LessonInput } from '../../../app/api/lessons.ts'
import { decodeLesson, encodeLesson, lessonTexts, openLesson } from '../../../app/api/lessons.ts'
import { decodeText, getErrorMessage } from '../../../engine/index.ts'
import { isRecord, openRecord } from '../../experiments/page/leaderboard/shown-record.ts'

/** Saves a lesson as a file that people can send, edit and open again. */
export function saveLesson(lesson: LessonInput): void {
  downloadFile(
    `${buildRunFileName(lesson.title, Date.now())}.json`,
    new Blob([`${JSON.stringify(lesson, null, 2)}\n`], { type: 'application/json' }),
  )
}

/**
 * Opens a lesson, a record, or the settings of a run, from a file, which may come from anybody.
 * Errors are logged for the user.
 */
export async function openLessonFile(file: File): Promise<void> {
  try {
    const json: unknown = JSON.parse(decodeText(new Uint8Array(await file.arrayBuffer())))
    if (isRecord(json)) return await openRecord(json)
    if (importSettings(file.name, json)) return
    // The address has to hold the lesson, so that it is still there after a reload.
    const code = encodeLesson(json as LessonInput)
    openLesson(decodeLesson(code), code)
  } catch (error) {
    addToLog(
      'error',
      lessonTexts.notOpened(
        file.name,
        error instanceof SyntaxError ? lessonTexts.notJson : getErrorMessage(error).split('\n')[0],
      ),
    )
  }
}
