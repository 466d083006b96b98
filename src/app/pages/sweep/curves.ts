import type { SweepSummary } from '../../../cluster/index.ts'
import { type Method, methodsOf, overSeeds, type SeedsPoint } from '../../../export/index.ts'
import { workerColor } from '../../base/theme.ts'
import type { ChartLine } from '../../record/charts/drawing/props.ts'
import { type ChartRow, highKey, lowKey } from '../../record/charts/rows.ts'

export type SweepRow = SweepSummary['table'][number]

/** A row of the table with its curve. `rank` is the row's position in the file, which identifies it on the whole page. */
export interface SweepCurve {
  rank: number
  row: SweepRow
  method: Method
  points: SeedsPoint[]
}

export const curvesOf = (summary: SweepSummary): SweepCurve[] =>
  methodsOf(summary).map((method, rank) => ({ rank, row: summary.table[rank], method, points: overSeeds(method.runs) }))

/** The curves in percent over the steps. Rows of the table may have been evaluated at different steps. */
export function chartOf(curves: SweepCurve[]): { rows: ChartRow[]; lines: ChartLine[] } {
  const rows = new Map<number, ChartRow>()
  for (const { rank, points } of curves)
    for (const { step, mean, low, high } of points) {
      const row = rows.get(step) ?? { x: step, step }
      const key = String(rank)
      rows.set(step, Object.assign(row, { [key]: 100 * mean, [lowKey(key)]: 100 * low, [highKey(key)]: 100 * high }))
    }
  const lines = curves
    .filter(({ points }) => points.length > 0)
    .map(({ rank, method }) => ({ key: String(rank), name: method.name, rank, color: workerColor(rank), width: 1.75, ofSeeds: true }))
  return { rows: [...rows.values()].sort((a, b) => a.x - b.x), lines }
}

export type SortValue = string | number | boolean | null | undefined

/** Sorts numbers by size and everything else by name. Items without a value come last in both directions. */
export function sorted<T>(items: readonly T[], sortBy: (item: T) => SortValue, descending: boolean): T[] {
  return items.toSorted((one, other) => {
    const [a, b] = [sortBy(one) ?? null, sortBy(other) ?? null]
    if (a === null || b === null) return Number(a === null) - Number(b === null)
    const order = typeof a === 'number' && typeof b === 'number' ? a - b : String(a).localeCompare(String(b), 'en', { numeric: true })
    return descending ? -order : order
  })
}
