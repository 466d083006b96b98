/*
 * What a tab computes from its table, and sends, when another tab requests the statistics of the
 * room's tables (table-sums.ts). Each tab works out all steps itself. The requester chooses only
 * among the three kinds of answer, and how much noise they get.
 */

import { RunRefused } from '../../../cluster/index.ts'
import {
  buildTableRecipe,
  parseRunConfig,
  parseTableLayout,
  roundDownCount,
  secretStream,
  shouldCrossValidate,
} from '../../../engine/index.ts'
import { computeValidationSums, createEmptyValidationSums } from '../pipeline/validation.ts'
import { auditSpellings } from '../tables/audit.ts'
import { type ColumnChoice, isCompatibleWithLayout } from '../tables/column-choice.ts'
import { encodeTable } from '../tables/encode.ts'
import { type ColumnSelection, matchTables } from '../tables/match-tables.ts'
import { type AgreedLayout, measureNoisyLayout } from '../tables/noisy/layout.ts'
import { getTableOutline, outlineSchema } from '../tables/outline.ts'
import { buildTableLayout, computeTableSums } from '../tables/sums.ts'
import type { Table } from '../tables/table.ts'
import type { TableRound } from './table-round.ts'

export interface SumsRequest {
  id: string
  /** a hash of the participants and the columns, by which tabs check that they mean the same sums */
  about: string
  /** the privacy cost of all answers to this request together; without it, they have no noise */
  rho?: number
  /** set if the requester expects an owner to decline; the tabs then only say whether they do */
  onlyAsks?: boolean
  /** asks for the moments of the tabs' images, which have no noise, instead of a layout */
  images?: boolean
  /** asks for cross-validation results instead of a layout; `table` is the layout as JSON */
  validation?: { table: string; seed: number }
}

interface Participants {
  channel: TableRound
  /** the members that have a table. They come first, and only the requester may follow */
  owners: readonly { name: string }[]
  choice: ColumnChoice
  /** the columns, as they follow from the schemas of the tables */
  selection: ColumnSelection
}

/**
 * Returns the agreed layout, or the sums of the cross-validation.
 * @param table null for a requester without one, which contributes zeros
 * @throws RunRefused, LabError `dataset`
 */
export async function answerRequest(
  { rho, validation }: SumsRequest,
  table: Table | null,
  participants: Participants,
): Promise<AgreedLayout | bigint[]> {
  const { channel } = participants
  // Cross-validation has no noise, so a request that promises noise never gets it.
  if (rho !== undefined) return agreeWithNoise(table, rho, participants)
  if (validation) return channel.addSums(await crossValidate(table, validation, channel.rank))
  return agreeExactly(table, participants)
}

async function agreeWithNoise(
  table: Table | null,
  rho: number,
  { channel, owners, selection }: Participants,
): Promise<AgreedLayout> {
  const owner = table && { table, random: secretStream() }
  const survey = measureNoisyLayout(selection, { rho, isPublic: false }, owners.length)
  let step = survey.next()
  while (!step.done) {
    const question = step.value
    if (question.type === 'gather') {
      const answers = await channel.gather(owner && question.answer(owner))
      step = survey.next(owners.map((_, rank) => question.schema.parse(answers[rank])))
    } else {
      const answer = owner ? question.answer(owner) : new Array<number>(question.length).fill(0)
      step = survey.next(await channel.addIntegers(answer))
    }
  }
  return step.value
}

const EMPTY_TABLE: Table = { name: '', rows: 0, columns: [], notes: [] }

async function agreeExactly(
  table: Table | null,
  { channel, owners, choice }: Participants,
): Promise<AgreedLayout> {
  const ownOutline = table && { ...getTableOutline(table), rows: roundDownCount(table.rows) }
  const answers = await channel.gather(ownOutline)
  const outlines = owners.map(({ name }, rank) => ({
    name,
    outline: outlineSchema.parse(answers[rank]),
  }))
  const { selection, problem, exclusionNotes } = matchTables(outlines, choice)
  // Without one of the tables, the sums might have too few contributors to hide the others.
  if (!selection || exclusionNotes.length > 0) throw new RunRefused(problem ?? exclusionNotes[0])
  const sums = await channel.addSums(computeTableSums(table ?? EMPTY_TABLE, selection))
  return {
    layout: buildTableLayout(selection, sums),
    notes: outlines.length > 1 ? auditSpellings(outlines, selection) : [],
  }
}

async function crossValidate(
  table: Table | null,
  { table: layoutJson, seed }: NonNullable<SumsRequest['validation']>,
  rank: number,
): Promise<bigint[]> {
  const layout = parseTableLayout(layoutJson)
  if (
    !table ||
    !layout ||
    !shouldCrossValidate(layout) ||
    !isCompatibleWithLayout(getTableOutline(table), layout)
  )
    return createEmptyValidationSums()
  return computeValidationSums(
    encodeTable(table, layout),
    parseRunConfig({ ...buildTableRecipe(layout, 1), seed }),
    rank,
  )
}
