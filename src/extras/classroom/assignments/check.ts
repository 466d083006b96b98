import { formatBytes } from '../../../app/api/base.ts'
import { type Lesson, listQuestions } from '../../../app/api/lessons.ts'
import { buildRepeatCommand } from '../../../library/index.ts'
import type { HandedIn } from './file.ts'
import { engineOf, outcomeOf, type Results, type RowResult } from './results.ts'
import { keyOf, type Row, rowsOf } from './rows.ts'
import { handInTexts } from './texts.ts'

/*
 * Compares what students have handed in. The same settings give the same model on every computer,
 * down to its sha256, and so the same accuracy and the same bytes. Each run is compared with the
 * teacher's own, or if there is none, with what most others have.
 */

const { check: words } = handInTexts

export type Verdict =
  /** `with`: the teacher's own run, or those of others */
  | { kind: 'same'; with: 'own' | 'others' }
  /** `why`: in which numbers */
  | { kind: 'differs'; why: string }
  | { kind: 'missing' }
  /**
   * nobody is to blame: these settings give slightly different models, or there is nothing to
   * compare with
   */
  | { kind: 'unknown'; why: string }

/** Files of the same assignment. */
export interface Group {
  key: string
  lesson: Lesson
  rows: readonly Row[]
  files: readonly HandedIn[]
}

/**
 * Puts files together that have the same runs and questions, whatever else a teacher has changed in
 * the lesson, by the names of the students, the newest first.
 */
export function groupsOf(files: readonly HandedIn[]): Group[] {
  const groups = new Map<string, Group>()
  for (const file of files) {
    const rows = rowsOf(file.lesson)
    const key = JSON.stringify([rows.map(({ key }) => key), listQuestions(file.lesson)])
    const { files: before = [], ...group } = groups.get(key) ?? { key, lesson: file.lesson, rows }
    groups.set(key, { ...group, files: [...before, file] })
  }
  const names = new Intl.Collator(undefined, { numeric: true })
  return [...groups.values()].map((group) => ({
    ...group,
    files: [...group.files].sort(
      (a, b) => names.compare(a.student, b.student) || b.writtenAt.localeCompare(a.writtenAt),
    ),
  }))
}

export const resultIn = ({ runs }: HandedIn, { key }: Row): RowResult | undefined =>
  runs.find(({ config }) => keyOf(config) === key)

/** For each row, what to think of each file. */
export const verdictsOf = (
  { rows, files }: Pick<Group, 'rows' | 'files'>,
  own: Results,
): Verdict[][] =>
  rows.map((row) => {
    const results = files.map((file) => resultIn(file, row))
    const reference = referenceOf(own.get(row.key), results)
    return results.map((result) => {
      if (!result) return { kind: 'missing' }
      const verdict = verdictOn(result, reference)
      const alike =
        results.filter((other) => other && factsIn(other) === factsIn(result)).length - 1
      return verdict.kind === 'differs' && alike > 0
        ? { ...verdict, why: verdict.why + words.likeOthers(alike) }
        : verdict
    })
  })

interface Reference {
  result: RowResult
  from: 'own' | 'others'
}

/** The result that the others should have. A string says why there is none. */
function referenceOf(
  own: RowResult | undefined,
  results: readonly (RowResult | undefined)[],
): Reference | string {
  if (own && !doubtOn(own)) return { result: own, from: 'own' }
  const votes = new Map<string, RowResult[]>()
  for (const result of results) {
    if (!result || doubtOn(result)) continue
    votes.set(factsIn(result), [...(votes.get(factsIn(result)) ?? []), result])
  }
  const [first, second] = [...votes.values()].sort((a, b) => b.length - a.length)
  if (!first || (first.length === 1 && !second)) return words.alone
  return first.length > (second?.length ?? 0)
    ? { result: first[0], from: 'others' }
    : words.disagree
}

function verdictOn(result: RowResult, reference: Reference | string): Verdict {
  const doubt = doubtOn(result)
  if (doubt) return { kind: 'unknown', why: doubt }
  if (typeof reference === 'string') return { kind: 'unknown', why: reference }
  const { result: other, from } = reference
  if (factsIn(result) === factsIn(other)) return { kind: 'same', with: from }
  const engines = [result, other].map(engineOf)
  if (engines[0] !== engines[1])
    return { kind: 'unknown', why: words.otherEngine(engines[0], engines[1]) }
  return { kind: 'differs', why: differencesBetween(result, other) }
}

/** What two runs with the same settings have in common. Their times differ. */
const factsIn = ({ parametersSha256, accuracy, loss, steps, sentBytes, diverged }: RowResult) =>
  // How far the workers came before one of them noticed is chance.
  diverged
    ? 'diverged'
    : JSON.stringify([
        parametersSha256,
        accuracy?.averaged,
        accuracy?.mean,
        accuracy?.worst,
        loss?.averaged,
        steps,
        sentBytes,
      ])

/**
 * What `buildRepeatCommand` says, which takes some milliseconds, by settings and backend. A class has the
 * same runs again and again.
 */
const notes = new Map<string, string | null>()

/** Why a run need not be the same elsewhere; null if it must be. */
function doubtOn(result: RowResult): string | null {
  if (result.parametersSha256 === null && !result.diverged) return words.noChecksum
  if (engineOf(result) === 'auto') return words.unknownEngine
  const key = `${engineOf(result)} ${keyOf(result.config)}`
  const known = notes.get(key)
  if (known !== undefined) return known
  const { note } = buildRepeatCommand({
    config: result.config,
    backends: result.backends.map((name) => ({ name })),
  })
  notes.set(key, note)
  return note
}

function differencesBetween(result: RowResult, other: RowResult): string {
  const pairs: [string, string, string][] = [
    [words.accuracy, outcomeOf(result), outcomeOf(other)],
    [words.sent, formatBytes(result.sentBytes), formatBytes(other.sentBytes)],
  ]
  const parts = pairs.flatMap(([name, one, two]) =>
    one === two ? [] : [words.instead(name, one, two)],
  )
  if (result.parametersSha256 !== other.parametersSha256) parts.push(words.otherModel)
  return parts.join(', ') || words.otherNumbers
}

/** How many questions have an answer. */
export function answeredIn({ lesson, answers }: HandedIn): { answered: number; questions: number } {
  const questions = listQuestions(lesson)
  return {
    answered: questions.filter((question) => answerIn({ answers }, question) !== '').length,
    questions: questions.length,
  }
}

export const answerIn = ({ answers }: Pick<HandedIn, 'answers'>, question: string): string =>
  answers.find((one) => one.question === question)?.answer.trim() ?? ''
