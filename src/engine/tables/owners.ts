/* Divides one table among those whose rows it has. */

import { type Column, codesAmong, rowsAt, type Table } from './table.ts'

/** Returns a table for each value in a column, named by it and without that column. Rows in which it is missing are nobody's. */
export function tablesByOwner(table: Table, column: Column, owners: readonly string[]): Table[] {
  const positions = owners.map((): number[] => [])
  for (const [row, owner] of codesAmong(column, owners, table.rows).entries()) positions[owner]?.push(row)
  const others = { ...table, columns: table.columns.filter((other) => other !== column) }
  return positions.map((own, owner) => ({ ...rowsAt(others, own), name: owners[owner] }))
}

/** Deals the rows in turns, so that the parts are alike even if the table is sorted. */
export const tablesInTurns = (table: Table, names: readonly string[]): Table[] =>
  names.map((name, part) => {
    const positions = Int32Array.from({ length: Math.ceil((table.rows - part) / names.length) }, (_, i) => part + i * names.length)
    return { ...rowsAt(table, positions), name }
  })
