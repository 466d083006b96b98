/*
 * Encodes and decodes the results that a link to a comparison carries. The link has only numbers
 * and the text of its sweep file; the receiving page computes the table and the verdict from them.
 */

import { z } from 'zod'
import { decodeLinkCode, encodeLinkCode } from '../../../../app/api/base.ts'
import { quoteValue, reachesTarget } from '../../../../engine/index.ts'
import type { MethodRun } from '../../figures/methods.ts'
import { migrateReportedRuns } from '../../sweep/former-keys.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { runRecordSchema } from '../../sweep/sweep-summary.ts'
import { listPossibleRuns, type Records, type RunRecord } from '../../sweep/tuning.ts'
import { MAX_COMPARED_RUNS, planComparison } from './definition.ts'
import { buildComparisonLink, type Comparison } from './store.ts'

/** Some chat programs refuse messages that are longer than this. */
export const MAX_CHAT_LINK_LENGTH = 2_000
/** Mail programs cut longer links. */
export const MAX_LINK_LENGTH = 8_000
/** How many points of each curve a link may carry. The largest number that fits is used. */
const POINT_COUNTS = [40, 20, 10]
/** The limits for the code, the text in a link that holds the encoded results. */
const CODE_LIMITS = { characters: 250_000, bytes: 2_000_000 }
/** No real run has so many bytes, epochs or seconds, so a link with a larger number is refused. */
const MAX_NUMBER = 1e15

const runSchema = runRecordSchema
  .omit({ purpose: true, settings: true, message: true, machine: true, effectiveClasses: true })
  .extend({
    curve: runRecordSchema.shape.curve.max(POINT_COUNTS[0] + 1),
    fullCurveLength: z.int().optional(),
  })
const reportSchema = z.object({
  version: z.literal([1, 2, 3]),
  runs: z.array(runSchema).max(MAX_COMPARED_RUNS),
})

const roundToFourDigits = (value: number) => Number(value.toPrecision(4))

/** Thins the curve out, but keeps the point at which the run reached its target, for the table. */
function compactRecord(record: RunRecord & MethodRun, maxPoints: number, target = 0) {
  const stride = Math.ceil(record.curve.length / maxPoints)
  const arrival = record.curve.find(({ accuracy }) => target > 0 && reachesTarget(accuracy, target))
  const curve = record.curve
    .filter((point, i, { length }) => point === arrival || (length - 1 - i) % stride === 0)
    .map(({ step, epoch, accuracy, loss, sentBytes, seconds }) => ({
      step,
      epoch: roundToFourDigits(epoch),
      sentBytes: Math.round(sentBytes),
      consensusDistance: null,
      accuracy: roundToFourDigits(accuracy),
      loss: loss !== null && Number.isFinite(loss) ? roundToFourDigits(loss) : null,
      seconds: roundToFourDigits(seconds),
    }))
  return runSchema.parse({
    ...record,
    seconds: roundToFourDigits(record.seconds),
    consensusDistance: null,
    curve,
    fullCurveLength: record.fullCurveLength ?? record.curve.length,
  })
}

/** Returns the link with the finest curves that fit into a chat, or else with the coarsest. */
export function buildResultsLink(
  { text }: Pick<Comparison, 'text'>,
  records: readonly RunRecord[],
): string {
  if (records.length === 0) return buildComparisonLink({ text })
  const { plan } = planComparison(text)
  const targetsByKey = new Map(
    plan ? listPossibleRuns(plan).map(({ key, config }) => [key, config.targetAccuracy]) : [],
  )
  const links = POINT_COUNTS.map((maxPoints) =>
    buildComparisonLink({
      text,
      reported: encodeLinkCode({
        version: 3,
        runs: records.map((run) => compactRecord(run, maxPoints, targetsByKey.get(run.key))),
      }),
    }),
  )
  return links.find(({ length }) => length <= MAX_CHAT_LINK_LENGTH) ?? links[links.length - 1]
}

const createLinkError = (receivedText: string) =>
  new Error(`results of the link: got ${receivedText}; allowed: what “Share” writes, whole`)

/** @throws Error if the code is cut, too large, or has runs that the plan does not */
export function parseReportedResults(code: string, plan: SweepPlan): Records {
  const { data, error } = reportSchema.safeParse(
    decodeLinkCode(code, CODE_LIMITS, createLinkError),
    {
      reportInput: true,
    },
  )
  if (error)
    throw createLinkError(
      `${quoteValue(error.issues[0].input)} for ${error.issues[0].path.join('.')}`,
    )
  const plannedRunsByKey = indexPlannedRuns(plan)
  const keyedRuns = data.version === 1 ? migrateReportedRuns(data.runs, plan) : data.runs
  // Up to version 2, the runs are those of a trainer that rounded differently.
  const runs =
    data.version > 2
      ? keyedRuns
      : keyedRuns.map((run) => ({ ...run, earlierTrainer: true as const }))
  return new Map(
    runs.map((run) => {
      const plannedRun = plannedRunsByKey.get(run.key)
      if (!plannedRun)
        throw createLinkError(
          `the run ${quoteValue(run.key)}, which has other settings than the link`,
        )
      if (
        run.curve.some(({ epoch, sentBytes, seconds }) => epoch + sentBytes + seconds > MAX_NUMBER)
      )
        throw createLinkError(`a number above ${MAX_NUMBER}`)
      return [run.key, { ...run, ...plannedRun, message: null }]
    }),
  )
}

/** Returns the key, settings and purpose of each run that a plan may need. */
export function indexPlannedRuns(
  plan: SweepPlan,
): Map<string, Pick<RunRecord, 'key' | 'settings' | 'purpose' | 'machine'>> {
  return new Map(
    listPossibleRuns(plan).map(({ key, settings, purpose }) => [
      key,
      { key, settings, purpose, machine: null },
    ]),
  )
}

/**
 * Returns what must match in a repetition. It includes the accuracy, so that a true hash with a
 * false accuracy does not pass.
 */
const getResultSignature = ({ diverged, parametersSha256, accuracy, r2 }: RunRecord) =>
  diverged || `${parametersSha256} ${accuracy?.averaged} ${r2?.averaged}`

/** `earlier-trainer` means that the runs differ, but were not computed by the same trainer. */
export type Agreement = 'same' | 'earlier-trainer' | 'different'

/** For each reported run that has been repeated, whether it has come out the same. */
export const compareWithReported = (
  reported: Records,
  repeatedRuns: readonly RunRecord[],
): Agreement[] =>
  repeatedRuns.flatMap((run) => {
    const reportedRun = reported.get(run.key)
    if (!reportedRun) return []
    if (getResultSignature(reportedRun) === getResultSignature(run)) return 'same'
    return reportedRun.earlierTrainer || run.earlierTrainer ? 'earlier-trainer' : 'different'
  })
