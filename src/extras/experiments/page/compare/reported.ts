/*
 * The results that a link to a comparison carries. Table and verdict are computed from them, so a
 * link has no text of its own besides its sweep.
 */

import { z } from 'zod'
import { decodeLinkCode, encodeLinkCode } from '../../../../app/api/base.ts'
import { quoteValue } from '../../../../engine/index.ts'
import type { SweepPlan } from '../../sweep/plan.ts'
import { runRecordSchema } from '../../sweep/sweep-summary.ts'
import { possibleChoices, type Records, type RunRecord } from '../../sweep/tuning.ts'
import { MAX_COMPARED_RUNS } from './definition.ts'
import { type Comparison, linkTo } from './store.ts'

/** Some chat programs take no longer messages. */
export const CHAT_LINK = 2_000
/** Mail programs cut longer links. */
export const MAX_LINK = 8_000
/** A link has as many points of each curve as fit. */
const POINTS = [40, 20, 10]
const MOST = { characters: 250_000, bytes: 2_000_000 }
/** No run has so many bytes, epochs or seconds. */
const MAX_NUMBER = 1e15

const runSchema = runRecordSchema
  .omit({ purpose: true, settings: true, message: true, machine: true, effectiveClasses: true })
  .extend({ curve: runRecordSchema.shape.curve.max(POINTS[0]) })
const reportSchema = z.object({
  version: z.literal(1),
  runs: z.array(runSchema).max(MAX_COMPARED_RUNS),
})

const rounded = (value: number) => Number(value.toPrecision(4))

function thinned(record: RunRecord, points: number) {
  const stride = Math.ceil(record.curve.length / points)
  const curve = record.curve
    .filter((_, i, all) => (all.length - 1 - i) % stride === 0)
    .map(({ step, epoch, accuracy, loss, sentBytes, seconds }) => ({
      step,
      epoch: rounded(epoch),
      sentBytes: Math.round(sentBytes),
      consensusDistance: null,
      accuracy: rounded(accuracy),
      loss: loss !== null && Number.isFinite(loss) ? rounded(loss) : null,
      seconds: rounded(seconds),
    }))
  return runSchema.parse({
    ...record,
    seconds: rounded(record.seconds),
    consensusDistance: null,
    curve,
  })
}

/** Returns the link with the finest curves that fit into a chat, or else with the coarsest. */
export function linkWith(
  { text }: Pick<Comparison, 'text'>,
  records: readonly RunRecord[],
): string {
  if (records.length === 0) return linkTo({ text })
  const links = POINTS.map((points) =>
    linkTo({
      text,
      reported: encodeLinkCode({ version: 1, runs: records.map((run) => thinned(run, points)) }),
    }),
  )
  return links.find(({ length }) => length <= CHAT_LINK) ?? links[links.length - 1]
}

const refusal = (got: string) =>
  new Error(`results of the link: got ${got}; allowed: what “Share” writes, whole`)

/** @throws Error if the code is cut, too large, or has runs that the plan does not */
export function reportedIn(code: string, plan: SweepPlan): Records {
  const { data, error } = reportSchema.safeParse(decodeLinkCode(code, MOST, refusal), {
    reportInput: true,
  })
  if (error)
    throw refusal(`${quoteValue(error.issues[0].input)} for ${error.issues[0].path.join('.')}`)
  const planned = plannedByKey(plan)
  return new Map(
    data.runs.map((run) => {
      const part = planned.get(run.key)
      if (!part)
        throw refusal(`the run ${quoteValue(run.key)}, which has other settings than the link`)
      if (
        run.curve.some(({ epoch, sentBytes, seconds }) => epoch + sentBytes + seconds > MAX_NUMBER)
      )
        throw refusal(`a number above ${MAX_NUMBER}`)
      return [run.key, { ...run, ...part, message: null }]
    }),
  )
}

/** What a plan knows of each run that it may need. */
export function plannedByKey(
  plan: SweepPlan,
): Map<string, Pick<RunRecord, 'key' | 'settings' | 'purpose' | 'machine'>> {
  const choices = possibleChoices(plan)
  const all = [
    ...choices.map(({ trial }) => ({ ...trial, purpose: 'trial' as const })),
    ...choices.flatMap(({ runs }) => runs.map((run) => ({ ...run, purpose: 'result' as const }))),
  ]
  return new Map(
    all.map(({ key, settings, purpose }) => [key, { key, settings, purpose, machine: null }]),
  )
}

/** A true hash beside a false accuracy must not pass. */
const claimOf = ({ diverged, parametersSha256, accuracy, r2 }: RunRecord) =>
  diverged || `${parametersSha256} ${accuracy?.averaged} ${r2?.averaged}`

/** For each reported run that has been repeated, whether it has come out the same. */
export const agreements = (reported: Records, own: readonly RunRecord[]): boolean[] =>
  own.flatMap((run) => {
    const claimed = reported.get(run.key)
    return claimed ? claimOf(claimed) === claimOf(run) : []
  })
