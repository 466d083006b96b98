/*
 * Checks the runs in students' submissions. Each *row* of an assignment is one run with fixed
 * settings. Training is bitwise reproducible, so the same settings give the same model (by its
 * sha256), accuracy and bytes on every computer. Only the teacher's own run verifies a result.
 * Without one, the majority's shows which files stand out, but students can copy each other's.
 */

import { formatBytes } from '../../../app/api/base.ts'
import { type Lesson, listQuestions } from '../../../app/api/lessons.ts'
import { buildRepeatCommand } from '../../../library/index.ts'
import type { Submission } from './file.ts'
import { describeBackends, formatRowScore, type RowResult, type RowResults } from './results.ts'
import { type AssignmentRow, listAssignmentRows, toRowKey } from './rows.ts'
import { handInTexts } from './texts.ts'

const { check: texts } = handInTexts

export type Verdict =
  /** the result is that of the teacher's own run */
  | { kind: 'same' }
  /** the teacher has not repeated the run, and most files have this result */
  | { kind: 'like-others' }
  /** `reason` names the numbers that differ */
  | { kind: 'differs'; reason: string }
  /** the results differ, but an earlier trainer has computed one of them, which may explain that */
  | { kind: 'earlier-trainer'; reason: string }
  | { kind: 'missing' }
  /**
   * no comparison is possible: these settings are not bitwise reproducible, or there is no
   * reference
   */
  | { kind: 'unknown'; reason: string }

/** The verdict on a whole file. */
export type FileVerdict = 'checked' | 'differs' | 'incomplete' | 'unchecked'

/** Files of the same assignment. */
export interface SubmissionGroup {
  key: string
  lesson: Lesson
  rows: readonly AssignmentRow[]
  /** false if the teacher has no assignment with this title, so that `lesson` is a student's */
  isTeachers: boolean
  submissions: readonly Submission[]
}

/** Assignments with the same runs and questions are the same, whatever else has been changed. */
const toAssignmentKey = (lesson: Lesson) =>
  JSON.stringify([listAssignmentRows(lesson).map(({ key }) => key), listQuestions(lesson)])

/**
 * Groups the files by their assignment. That is the teacher's one with the file's title, because a
 * student can change the one in the file. Each group is sorted by student, newest file first.
 * @param assignments the teacher's assignments; of those with one title, the first counts
 */
export function groupSubmissions(
  submissions: readonly Submission[],
  assignments: readonly Lesson[],
): SubmissionGroup[] {
  const groups = new Map<string, SubmissionGroup>()
  for (const submission of submissions) {
    const assignment = assignments.find(({ title }) => title === submission.lesson.title)
    const lesson = assignment ?? submission.lesson
    const isTeachers = assignment !== undefined
    const key = `${isTeachers} ${toAssignmentKey(lesson)}`
    const rows = listAssignmentRows(lesson)
    const group = groups.get(key) ?? { key, lesson, rows, isTeachers, submissions: [] }
    groups.set(key, { ...group, submissions: [...group.submissions, submission] })
  }
  const collator = new Intl.Collator(undefined, { numeric: true })
  return [...groups.values()].map((group) => ({
    ...group,
    submissions: [...group.submissions].sort(
      (a, b) => collator.compare(a.student, b.student) || b.writtenAt.localeCompare(a.writtenAt),
    ),
  }))
}

const findRowResult = ({ runs }: Submission, { key }: AssignmentRow): RowResult | undefined =>
  runs.find(({ config }) => toRowKey(config) === key)

/** Returns the verdicts as `verdicts[row][file]`. */
export const computeVerdicts = (
  { rows, submissions }: Pick<SubmissionGroup, 'rows' | 'submissions'>,
  teacherResults: RowResults,
): Verdict[][] =>
  rows.map((row) => {
    const results = submissions.map((submission) => findRowResult(submission, row))
    const reference = chooseReference(teacherResults.get(row.key), results)
    return results.map((result) => {
      if (!result) return { kind: 'missing' }
      // If a result differs, the verdict also says how many other students have the same one.
      const verdict = compareWithReference(result, reference)
      const fingerprint = fingerprintResult(result)
      const isIdentical = (other?: RowResult) => other && fingerprintResult(other) === fingerprint
      const otherIdenticalCount = results.filter(isIdentical).length - 1
      return verdict.kind === 'differs' && otherIdenticalCount > 0
        ? { ...verdict, reason: verdict.reason + texts.likeOthers(otherIdenticalCount) }
        : verdict
    })
  })

/**
 * Returns the verdict on a file from those on its runs. A file is checked only if nobody has edited
 * it, nothing is missing, and each of its runs is the same as the teacher's.
 */
export function judgeFile(
  { lesson, isTeachers }: Pick<SubmissionGroup, 'lesson' | 'isTeachers'>,
  submission: Submission,
  runVerdicts: readonly Verdict[],
): FileVerdict {
  const kinds = runVerdicts.map(({ kind }) => kind)
  const { answeredCount, questionCount } = countAnswers(lesson, submission)
  if (kinds.includes('differs')) return 'differs'
  if (kinds.includes('missing') || answeredCount < questionCount) return 'incomplete'
  const isVerified = kinds.length > 0 && kinds.every((kind) => kind === 'same')
  return isTeachers && isVerified && submission.isUntouched ? 'checked' : 'unchecked'
}

interface Reference {
  result: RowResult
  source: 'own' | 'others'
}

/**
 * Returns the result that all submissions should have, or a sentence that says why there is none.
 */
function chooseReference(
  teacherResult: RowResult | undefined,
  results: readonly (RowResult | undefined)[],
): Reference | string {
  if (teacherResult && !findReproducibilityCaveat(teacherResult))
    return { result: teacherResult, source: 'own' }
  const votes = new Map<string, RowResult[]>()
  for (const result of results) {
    if (!result || findReproducibilityCaveat(result)) continue
    votes.set(fingerprintResult(result), [...(votes.get(fingerprintResult(result)) ?? []), result])
  }
  const [largestGroup, runnerUp] = [...votes.values()].sort((a, b) => b.length - a.length)
  if (!largestGroup || (largestGroup.length === 1 && !runnerUp)) return texts.noOtherRun
  return largestGroup.length > (runnerUp?.length ?? 0)
    ? { result: largestGroup[0], source: 'others' }
    : texts.noMajority
}

function compareWithReference(result: RowResult, reference: Reference | string): Verdict {
  // The lab writes the hash of every model, so a file that lacks one was altered.
  if (lacksHash(result) && typeof reference !== 'string')
    return { kind: 'differs', reason: texts.noChecksum }
  const caveat = findReproducibilityCaveat(result)
  if (caveat) return { kind: 'unknown', reason: caveat }
  if (typeof reference === 'string') return { kind: 'unknown', reason: reference }
  const { result: referenceResult, source } = reference
  if (fingerprintResult(result) === fingerprintResult(referenceResult))
    return { kind: source === 'own' ? 'same' : 'like-others' }
  const backends = [result, referenceResult].map(describeBackends)
  if (backends[0] !== backends[1])
    return { kind: 'unknown', reason: texts.otherEngine(backends[0], backends[1]) }
  const differences = describeResultDifferences(result, referenceResult)
  if (result.config.earlierTrainer)
    return { kind: 'earlier-trainer', reason: texts.ofEarlierTrainer(differences) }
  if (referenceResult.config.earlierTrainer)
    return { kind: 'earlier-trainer', reason: texts.referenceOfEarlierTrainer }
  return { kind: 'differs', reason: differences }
}

const lacksHash = ({ parametersSha256, diverged }: RowResult) =>
  parametersSha256 === null && !diverged

/**
 * Serializes what must be equal in two runs with the same settings. Their durations need not be.
 */
const fingerprintResult = ({
  parametersSha256,
  accuracy,
  loss,
  steps,
  sentBytes,
  diverged,
}: RowResult) =>
  // The step at which a worker notices divergence depends on timing.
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
 * The caveats from `buildRepeatCommand`, by backend and settings. Computing one takes some
 * milliseconds, and many students hand in the same runs.
 */
const caveatCache = new Map<string, string | null>()

/**
 * Returns why a run may give other results on another computer, or null if it is bitwise
 * reproducible.
 */
function findReproducibilityCaveat(result: RowResult): string | null {
  if (lacksHash(result)) return texts.noChecksum
  if (describeBackends(result) === 'auto') return texts.unknownEngine
  const key = `${describeBackends(result)} ${toRowKey(result.config)}`
  const cachedCaveat = caveatCache.get(key)
  if (cachedCaveat !== undefined) return cachedCaveat
  // A run of an earlier trainer is compared too, because it often has the same bits.
  const { earlierTrainer, ...config } = result.config
  const { note } = buildRepeatCommand({
    config,
    backends: result.backends.map((name) => ({ name })),
  })
  caveatCache.set(key, note)
  return note
}

function describeResultDifferences(result: RowResult, referenceResult: RowResult): string {
  const pairs: [string, string, string][] = [
    [texts.accuracy, formatRowScore(result), formatRowScore(referenceResult)],
    [texts.sent, formatBytes(result.sentBytes), formatBytes(referenceResult.sentBytes)],
  ]
  const parts = pairs.flatMap(([name, submittedValue, expectedValue]) =>
    submittedValue === expectedValue
      ? []
      : [texts.valueDiffers(name, submittedValue, expectedValue)],
  )
  if (result.parametersSha256 !== referenceResult.parametersSha256) parts.push(texts.otherModel)
  return parts.join(', ') || texts.otherNumbers
}

export function countAnswers(
  lesson: Lesson,
  { answers }: Submission,
): {
  answeredCount: number
  questionCount: number
} {
  const questions = listQuestions(lesson)
  return {
    answeredCount: questions.filter((question) => findAnswer({ answers }, question) !== '').length,
    questionCount: questions.length,
  }
}

export const findAnswer = ({ answers }: Pick<Submission, 'answers'>, question: string): string =>
  answers.find((entry) => entry.question === question)?.answer.trim() ?? ''
