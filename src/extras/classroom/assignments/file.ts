import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { z } from 'zod'
import { type Lesson, parseLesson } from '../../../app/api/lessons.ts'
import { ConfigError, decodeText, getErrorMessage, quoteValue } from '../../../engine/index.ts'
import { MAX_ANSWER_LENGTH } from './answers.ts'
import { type RowResult, readResult, resultSchema, toStore } from './results.ts'
import { handInTexts } from './texts.ts'

/*
 * The file that a student hands in is a page, which opens anywhere and prints well. At its end are
 * the same facts as JSON, for the check, and a checksum of everything before it. The checksum only
 * tells that somebody has edited the page. Whoever wants to can compute a new one, so what counts
 * are the models' own checksums, which anybody can repeat.
 */

const SCHEMA = 'tabswarm/hand-in/1'
export const MAX_NAME_LENGTH = 120
/** Most bytes of a file. One with twenty long runs has 1 MB. */
const MAX_BYTES = 20_000_000

const handInSchema = z.object({
  schema: z.literal(SCHEMA),
  student: z.string().max(MAX_NAME_LENGTH),
  writtenAt: z.iso.datetime(),
  /** the whole lesson, as in a link to it */
  lesson: z.unknown(),
  runs: z.array(resultSchema).max(200),
  answers: z
    .array(z.object({ question: z.string().max(500), answer: z.string().max(MAX_ANSWER_LENGTH) }))
    .max(200),
})

export interface HandIn extends Omit<z.output<typeof handInSchema>, 'schema' | 'lesson' | 'runs'> {
  lesson: Lesson
  /** the rows that have been run */
  runs: readonly RowResult[]
}

const BEGIN = '<script type="application/json" id="tabswarm-hand-in">'
const END = '</script>'

/** The facts as a part of the page. Browsers do not run it. */
export function dataElement({ runs, ...rest }: HandIn): string {
  const json = JSON.stringify({ schema: SCHEMA, ...rest, runs: runs.map(toStore) })
  // An answer may contain the end of this element.
  return `${BEGIN}${json.replaceAll('<', '\\u003c')}${END}`
}

const checksumOf = (page: string) => bytesToHex(sha256(utf8ToBytes(page.replaceAll('\r\n', '\n'))))
const SEAL = /<!-- sha256 of all lines above: ([0-9a-f]{64}) -->\s*$/

export const sealed = (page: string): string =>
  `${page}<!-- sha256 of all lines above: ${checksumOf(page)} -->\n`

/** A file that somebody has handed in. */
export interface HandedIn extends HandIn {
  file: string
  /** the page is as the lab has written it */
  isUntouched: boolean
}

/** Thrown for a file that is none. The message says what is wrong. */
export class HandInError extends Error {
  readonly kind = 'hand-in'
}

const EXPECTED = handInTexts.check.expected

/** Reads a file that may come from anybody. @throws HandInError */
export async function readHandIn(file: File): Promise<HandedIn> {
  if (file.size > MAX_BYTES)
    throw new HandInError(`got ${file.size} bytes; ${EXPECTED}, which has at most ${MAX_BYTES}`)
  try {
    return { file: file.name, ...handInOf(decodeText(new Uint8Array(await file.arrayBuffer()))) }
  } catch (error) {
    throw error instanceof HandInError
      ? error
      : new HandInError(getErrorMessage(error).split('\n')[0], { cause: error })
  }
}

/** @throws HandInError, LessonError */
export function handInOf(text: string): Omit<HandedIn, 'file'> {
  const from = text.lastIndexOf(BEGIN)
  const to = text.indexOf(END, from)
  if (from < 0 || to < 0) throw new HandInError(EXPECTED)
  const result = handInSchema.safeParse(jsonIn(text.slice(from + BEGIN.length, to)), {
    reportInput: true,
  })
  if (!result.success) {
    const { path, input, message } = result.error.issues[0]
    throw new HandInError(
      `${path.join('.') || 'the facts at its end'}: got ${quoteValue(input)}; ${message}`,
    )
  }
  const { schema: _, lesson, runs, ...rest } = result.data
  const seal = SEAL.exec(text)
  return {
    ...rest,
    lesson: parseLesson(lesson),
    runs: runs.map((run, i) => {
      try {
        return readResult(run)
      } catch (error) {
        if (error instanceof ConfigError) throw new HandInError(`runs.${i}.config.${error.message}`)
        throw error
      }
    }),
    isUntouched: seal !== null && checksumOf(text.slice(0, seal.index)) === seal[1],
  }
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new HandInError(`the facts at its end are damaged; ${EXPECTED}`)
  }
}
