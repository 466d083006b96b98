import { randomStream } from '../../../engine/index.ts'
import type { Column, Table } from './table.ts'

/** Makes a table of cells by column. Null is missing. */
export function buildTestTable(
  name: string,
  cells: Record<string, (number | string | null)[]>,
): Table {
  const columns = Object.entries(cells).map(([name, own]): Column => {
    if (!own.some((cell) => typeof cell === 'string'))
      return {
        name,
        kind: 'number',
        values: Float64Array.from(own, (cell) => Number(cell ?? Number.NaN)),
      }
    const categories = [...new Set(own.filter((cell) => cell !== null).map(String))]
    return {
      name,
      kind: 'category',
      categories,
      codes: Int32Array.from(own, (cell) =>
        cell === null ? -1 : categories.indexOf(String(cell)),
      ),
    }
  })
  return { name, rows: Object.values(cells)[0].length, columns, notes: [] }
}

/**
 * Generates a table of flats, whose rent is 12 a square meter, 200 more in the center, and up to 50
 * more or less. The floor has no effect.
 */
export function generateFlats(name: string, rows: number, seed: number, smallest = 20): Table {
  const random = randomStream(seed, 'columns')
  const each = <Cell>(cell: (row: number) => Cell) =>
    Array.from({ length: rows }, (_, row) => cell(row))
  const area = each(() => smallest + 80 * random.uniform())
  const district = each(() => ['center', 'harbor', 'hills'][random.integer(3)])
  const rent = each(
    (row) =>
      12 * area[row] + (district[row] === 'center' ? 200 : 0) + 100 * (random.uniform() - 0.5),
  )
  const floor = each(() => (random.uniform() < 0.1 ? null : random.integer(6)))
  return buildTestTable(name, {
    id: each((row) => row + 1),
    area,
    district,
    floor,
    rent,
    dear: rent.map((own) => (own > 900 ? 'yes' : 'no')),
  })
}
