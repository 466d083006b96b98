/*
 * What the user can say about the cells of a table, applied alike to files and to the rows that a
 * program passes.
 */

import { named, shortened, type TableLayout } from '../../../../engine/index.ts'
import {
  byNameIn,
  type Column,
  type ColumnType,
  type Controls,
  flagControls,
  keyOfName,
} from '../table.ts'
import { meansMissing } from './cells.ts'
import { CellsOfColumn, habitsOf } from './columns.ts'

export interface Wishes {
  /** more spellings of "missing", such as -999 */
  missing?: readonly string[]
  /** words that are values, such as the region NA */
  notMissing?: readonly string[]
  /**
   * columns whose words stay categories, however many different ones there are: the label and the
   * owners
   */
  keep?: readonly string[]
  types?: readonly { name: string; type: ColumnType }[]
  controls?: Controls
  /** as in `Table` */
  isLegacy?: boolean
}

/**
 * How to read new rows for a model: a few rows do not show what their columns hold, but its layout
 * does.
 */
export function wishesFor({ version, columns }: TableLayout): Wishes {
  return {
    isLegacy: !version,
    types: columns.map(({ name, kind }) => ({ name, type: kind })),
    notMissing: columns.flatMap((column) =>
      column.kind === 'category' ? column.categories.filter(meansMissing) : [],
    ),
  }
}

const typeFinders = new WeakMap<object, (name: string) => { type: ColumnType } | undefined>()

/** The type that the user has given a column. */
export function typeOf(name: string, { types = [] }: Wishes): ColumnType | undefined {
  const find = typeFinders.get(types) ?? byNameIn(types)
  typeFinders.set(types, find)
  return find(name)?.type
}

export function emptyColumn(name: string, wishes: Wishes): CellsOfColumn {
  const isKept = wishes.keep?.some((kept) => keyOfName(kept) === keyOfName(name))
  return new CellsOfColumn(name, { isKept, type: typeOf(name, wishes), isLegacy: wishes.isLegacy })
}

/** Decides what the columns hold. @param separator as in `Surroundings` */
export function finishColumns(
  cells: readonly CellsOfColumn[],
  rows: number,
  separator: string | null,
  { missing = [], notMissing = [], controls = flagControls }: Wishes,
): { columns: Column[]; notes: string[] } {
  const [notes, taken, habits] = [[] as string[], new Set<string>(), habitsOf(cells)]
  const columns = cells.map((own) => {
    const takenAsMissing = new Set<string>()
    const column = own.finish(rows, {
      habits,
      separator,
      missing,
      notMissing,
      notes,
      takenAsMissing,
    })
    for (const word of takenAsMissing) taken.add(word)
    const doubtful = [...takenAsMissing].find(
      (word) => /^\p{L}+$/u.test(word) && !missing.includes(word),
    )
    if (doubtful && column.kind === 'category')
      notes.push(
        `If ${doubtful} is a category of ${shortened(column.name)}, keep it with ${controls.notMissing}.`,
      )
    return column
  })
  if (taken.size > 0)
    notes.push(`Took these for missing values: ${named([...taken].sort().map(shortened))}.`)
  return { columns, notes }
}
