/*
 * A survey measures the tables of several owners in steps, each of which may depend on the results
 * so far. It is a generator that yields questions, so the same code serves the tabs of a room and
 * the tables of one process.
 */

import type { z } from 'zod'
import { createNormalSampler, type RandomSource, sum } from '../../../../engine/index.ts'
import type { Table } from '../table.ts'

export interface Owner {
  table: Table
  /** the source of this owner's noise */
  random: Pick<RandomSource, 'uniform'>
}

type Question =
  /** Everybody gets each owner's answer. The schema checks those that come from other tabs. */
  | { type: 'gather'; schema: z.ZodType; answer(owner: Owner): unknown }
  /** Everybody gets the sums of the owners' integers, which secure aggregation can compute. */
  | { type: 'add'; length: number; answer(owner: Owner): number[] }

export type Survey<Result> = Generator<Question, Result, unknown[]>

export function* gatherAnswers<Answer>(
  schema: z.ZodType<Answer>,
  answer: (owner: Owner) => Answer,
): Survey<Answer[]> {
  return (yield { type: 'gather', schema, answer }) as Answer[]
}

/** A vector of sums over rows, to which one row adds a vector with a norm of at most 1. */
export interface Statistic {
  length: number
  /** the standard deviation of the Gaussian noise that each owner adds to each sum */
  deviation: number
  compute(table: Table): ArrayLike<number>
}

/** Returns the noisy sums over all owners, for each statistic. */
export function* addWithNoise(statistics: readonly Statistic[]): Survey<number[][]> {
  const answer = ({ table, random }: Owner) =>
    statistics.flatMap(({ deviation, compute }) => {
      const drawNoise = createNormalSampler(random, deviation)
      return Array.from(compute(table), (value) => Math.round(value + drawNoise()))
    })
  const length = sum(statistics.map((statistic) => statistic.length))
  const totals = length > 0 ? ((yield { type: 'add', length, answer }) as number[]) : []
  return statistics.map((statistic) => totals.splice(0, statistic.length))
}

/** Runs a survey of owners whose tables are all in this process. */
export function askLocalOwners<Result>(survey: Survey<Result>, owners: readonly Owner[]): Result {
  let step = survey.next()
  while (!step.done) {
    const question = step.value
    if (question.type === 'gather') step = survey.next(owners.map(question.answer))
    else {
      const answers = owners.map(question.answer)
      step = survey.next(answers[0].map((_, i) => sum(answers.map((answer) => answer[i]))))
    }
  }
  return step.value
}
