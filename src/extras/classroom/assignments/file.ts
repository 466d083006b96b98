/*
 * The format of the file that a student hands in. It is an HTML page, which opens anywhere and
 * prints well. At its end are the same data as JSON, for the teacher's check, and a checksum of
 * everything before it. That checksum only reveals casual edits, because anybody can recompute it.
 * The real evidence is the hashes of the trained models, which the teacher can verify by repeating
 * the runs.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { z } from 'zod'
import { type Lesson, parseLesson } from '../../../app/api/lessons.ts'
import {
  CONFIG_VERSION,
  ConfigError,
  decodeText,
  findDifferingPaths,
  getErrorMessage,
  parseChoices,
  quoteValue,
} from '../../../engine/index.ts'
import { MAX_ANSWER_LENGTH } from './answers.ts'
import { fromStoredResult, type RowResult, rowResultSchema, toStoredResult } from './results.ts'
import { type AssignmentRow, listAssignmentRows, toRowKey } from './rows.ts'
import { handInTexts } from './texts.ts'

const SCHEMA = 'tabswarm/hand-in/1'
export const MAX_STUDENT_NAME_LENGTH = 120
/** A file with twenty long runs has 1 MB. */
const MAX_FILE_BYTES = 20_000_000

const handInSchema = z.object({
  schema: z.literal(SCHEMA),
  student: z.string().max(MAX_STUDENT_NAME_LENGTH),
  writtenAt: z.iso.datetime(),
  /** the whole lesson, as in a link to it */
  lesson: z.unknown(),
  runs: z.array(rowResultSchema).max(200),
  answers: z
    .array(z.object({ question: z.string().max(500), answer: z.string().max(MAX_ANSWER_LENGTH) }))
    .max(200),
})

export interface HandIn extends Omit<z.output<typeof handInSchema>, 'schema' | 'lesson' | 'runs'> {
  lesson: Lesson
  /** the results of the assignment's runs that the student has done */
  runs: readonly RowResult[]
}

const DATA_START_TAG = '<script type="application/json" id="tabswarm-hand-in">'
const DATA_END_TAG = '</script>'

/** Returns the data as a script element, which browsers do not execute. */
export function renderHandInData({ runs, ...rest }: HandIn): string {
  const json = JSON.stringify({ schema: SCHEMA, ...rest, runs: runs.map(toStoredResult) })
  // An answer may contain the closing tag, so `<` is escaped.
  return `${DATA_START_TAG}${json.replaceAll('<', '\\u003c')}${DATA_END_TAG}`
}

const computeChecksum = (page: string) =>
  bytesToHex(sha256(utf8ToBytes(page.replaceAll('\r\n', '\n'))))
const CHECKSUM_PATTERN = /<!-- sha256 of all lines above: ([0-9a-f]{64}) -->\s*$/

export const appendChecksum = (page: string): string =>
  `${page}<!-- sha256 of all lines above: ${computeChecksum(page)} -->\n`

/** A file that somebody has handed in. */
export interface Submission extends HandIn {
  fileName: string
  /** whether the page's checksum matches, so that nobody has edited it since the lab wrote it */
  isUntouched: boolean
}

/** Thrown for a file that is not a valid submission. The message says what is wrong. */
class HandInError extends Error {
  readonly kind = 'hand-in'
}

const EXPECTED_FILE_MESSAGE = handInTexts.check.expected

/** Reads a file that may come from anybody. @throws HandInError */
export async function readHandIn(file: File): Promise<Submission> {
  if (file.size > MAX_FILE_BYTES)
    throw new HandInError(
      `got ${file.size} bytes; ${EXPECTED_FILE_MESSAGE}, which has at most ${MAX_FILE_BYTES}`,
    )
  try {
    return {
      fileName: file.name,
      ...parseHandIn(decodeText(new Uint8Array(await file.arrayBuffer()))),
    }
  } catch (error) {
    throw error instanceof HandInError
      ? error
      : new HandInError(getErrorMessage(error).split('\n')[0], { cause: error })
  }
}

/** @throws HandInError, LessonError */
export function parseHandIn(text: string): Omit<Submission, 'fileName'> {
  const dataStart = text.lastIndexOf(DATA_START_TAG)
  const dataEnd = text.indexOf(DATA_END_TAG, dataStart)
  if (dataStart < 0 || dataEnd < 0) throw new HandInError(EXPECTED_FILE_MESSAGE)
  const result = handInSchema.safeParse(
    parseHandInJson(text.slice(dataStart + DATA_START_TAG.length, dataEnd)),
    {
      reportInput: true,
    },
  )
  if (!result.success) {
    const { path, input } = result.error.issues[0]
    const field = path.join('.') || 'the facts at its end'
    const { altered, newer } = handInTexts.check
    throw new HandInError((field === 'schema' ? newer : altered)(field, quoteValue(input)))
  }
  const { schema: _, lesson: storedLesson, runs: storedRuns, ...rest } = result.data
  const lesson = parseLesson(storedLesson)
  const runs = storedRuns.map((run, i) => {
    try {
      return fromStoredResult(run)
    } catch (error) {
      if (error instanceof ConfigError) throw new HandInError(`runs.${i}.config.${error.message}`)
      throw error
    }
  })
  const isOfToday = (storedLesson as Lesson).version === CONFIG_VERSION
  const checksumMatch = CHECKSUM_PATTERN.exec(text)
  return {
    ...rest,
    lesson,
    runs: isOfToday ? runs : migrateRunsToRows(runs, lesson),
    isUntouched:
      checksumMatch !== null &&
      computeChecksum(text.slice(0, checksumMatch.index)) === checksumMatch[1],
  }
}

/**
 * What an earlier release's lesson left to a recipe gets today's values, so the runs that a student
 * did for it may match none of its rows. Such a run goes to the most similar row that has no run,
 * and counts as one of an earlier trainer.
 */
function migrateRunsToRows(runs: readonly RowResult[], lesson: Lesson): RowResult[] {
  const rows = listAssignmentRows(lesson)
  const runKeys = runs.map(({ config }) => toRowKey(config))
  const freeRows = new Set(rows.filter(({ key }) => !runKeys.includes(key)))
  return runs.map((run, i) => {
    if (freeRows.size === 0 || rows.some(({ key }) => key === runKeys[i])) return run
    const countDifferences = ({ config }: AssignmentRow) =>
      findDifferingPaths(parseChoices(config), parseChoices(run.config)).length
    const row = [...freeRows].reduce((a, b) => (countDifferences(b) < countDifferences(a) ? b : a))
    freeRows.delete(row)
    return { ...run, config: { ...row.config, earlierTrainer: true } }
  })
}

function parseHandInJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new HandInError(`the facts at its end are damaged; ${EXPECTED_FILE_MESSAGE}`)
  }
}
