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

/** Returns the table with further copies of its first row, in which some cells are replaced. */
export function addRows(table: Table, cells: Record<string, number | string>, count = 1): Table {
  const columns = table.columns.flatMap((column) => {
    if (column.kind === 'text') return []
    const oldCells =
      column.kind === 'category'
        ? Array.from(column.codes, (code) => column.categories[code])
        : [...column.values]
    const newCells = new Array(count).fill(cells[column.name] ?? oldCells[0])
    return [[column.name, [...oldCells, ...newCells]]]
  })
  return buildTestTable(table.name, Object.fromEntries(columns))
}

/** What is added to a table of flats to get a neighboring one, and the text that gives it away. */
export const neighboringFlats = [
  { what: 'an extreme row', cells: { id: -5, area: 7.654321e30, floor: 0.5 }, secret: '654321' },
  { what: 'a rare category', cells: { district: 'Quuxville' }, secret: 'Quuxville' },
  { what: 'a category of three rows', cells: { district: 'Quuxville' }, count: 3, secret: 'Quux' },
  { what: 'a number of three rows', cells: { floor: 987_654 }, count: 3, secret: '987654' },
  { what: 'a class of three rows', cells: { dear: 'priceless' }, count: 3, secret: 'priceless' },
] as { what: string; cells: Record<string, number | string>; count?: number; secret: string }[]
