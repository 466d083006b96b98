/*
 * Finds the categories of columns, and their shares of the rows, with differential privacy. Nobody
 * knows beforehand which categories exist, so each owner names those whose noisy count is above a
 * threshold (`planThresholding`). Names cannot be added up, so all tabs see whose they are.
 */

import { z } from 'zod'
import {
  computeNoiseDeviation,
  createNormalSampler,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  planThresholding,
} from '../../../../engine/index.ts'
import { mergeCategories } from '../match-tables.ts'
import { countListedCategories, selectCommonCategories } from '../outline.ts'
import { type Column, createNameLookup, readCategoryCodes, truncateName } from '../table.ts'
import { gatherAnswers, type Statistic, type Survey } from './questions.ts'

/** A column, with the privacy cost that all its statistics together may have. */
export interface CategoricalColumn {
  name: string
  kind: 'category'
  rho: number
}

/** The share of a column's rho that selects its categories. The rest counts their rows. */
const SELECTION_SHARE = 0.9

const namesSchema = z.array(z.string().min(1).max(MAX_CLASS_NAME_LENGTH)).max(MAX_CLASSES)

/** Returns the number of rows in one table with which a category is named half of the time. */
export const findCategoryThreshold = ({ rho }: { rho: number }): number =>
  Math.ceil(planThresholding(SELECTION_SHARE * rho).threshold)

/** Returns the categories of each column. */
export function* selectCategories(columns: readonly CategoricalColumn[]): Survey<string[][]> {
  if (columns.length === 0) return []
  const maxCategories = countListedCategories(columns)
  const schema = z.array(namesSchema).length(columns.length)
  const answers = yield* gatherAnswers(schema, ({ table, random }) => {
    const findColumn = createNameLookup(table.columns)
    return columns.map(({ name, rho }) => {
      const { deviation, threshold } = planThresholding(SELECTION_SHARE * rho)
      const drawNoise = createNormalSampler(random, deviation)
      const noisyCounts = [...countRowsByCategory(findColumn(name))].map(
        ([category, count]): [string, number] => [category, count + drawNoise()],
      )
      return selectCommonCategories(
        noisyCounts.filter(([, count]) => count > threshold),
        maxCategories,
      )
    })
  })
  return columns.map((_, i) => mergeCategories(answers.map((answer) => answer[i])))
}

/** Counts the categories that occur. In a column of numbers, they are the whole numbers. */
function countRowsByCategory(column: Column | undefined): Map<string, number> {
  const counts = new Map<string, number>()
  const count = (category: string) => counts.set(category, (counts.get(category) ?? 0) + 1)
  if (column?.kind === 'category') {
    // A rare spelling of a common category would give its row away.
    const names = (column.commonSpellings ?? column.categories).map(truncateName)
    for (const code of column.codes) if (code >= 0) count(names[code])
  } else if (column?.kind === 'number')
    for (const value of column.values) if (Number.isInteger(value)) count(String(value))
  return counts
}

/** Returns the statistic that counts the rows of each category. */
export const countCategories = (
  { name, rho }: CategoricalColumn,
  categories: readonly string[],
): Statistic => ({
  length: categories.length,
  deviation: computeNoiseDeviation((1 - SELECTION_SHARE) * rho),
  compute({ columns, rows }) {
    const counts = new Uint32Array(categories.length)
    for (const code of readCategoryCodes(createNameLookup(columns)(name), categories, rows))
      if (code >= 0) counts[code]++
    return counts
  },
})
