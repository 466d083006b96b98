/*
 * The storage behind the metrics of a run. A long run has hundreds of thousands of steps, which
 * take far less memory as columns of numbers than as one object for each step.
 */

type PartialRow<Name extends string> = Partial<Record<Name, number | null>>

/** A table of numbers, stored by column in typed arrays that double when they are full. */
export class ColumnTable<Name extends string> {
  private columns: Record<Name, Float64Array>
  private capacity = 256
  length = 0

  constructor(private readonly names: readonly Name[]) {
    this.columns = Object.fromEntries(
      names.map((name) => [name, new Float64Array(this.capacity)]),
    ) as Record<Name, Float64Array>
  }

  /**
   * Appends a row, whose values may be split between two objects. Null is stored as NaN. It occurs
   * in rows that were parsed from JSON, which writes non-finite numbers as null.
   */
  push<RestName extends Name = never>(
    row: Record<Exclude<Name, RestName>, number | null>,
    restOfRow?: Record<RestName, number | null>,
  ): void {
    if (this.length === this.capacity) this.grow()
    // Merging the two objects first would take most of the time of this method.
    const values = row as PartialRow<Name>
    const moreValues = (restOfRow ?? row) as PartialRow<Name>
    for (const name of this.names)
      this.columns[name][this.length] = values[name] ?? moreValues[name] ?? Number.NaN
    this.length++
  }

  at(row: number, name: Name): number {
    return this.columns[name][row]
  }

  /**
   * Returns a view of a column. Use it at once, because the table moves to new arrays when it
   * grows.
   */
  column(name: Name): Float64Array {
    return this.columns[name].subarray(0, this.length)
  }

  set(row: number, name: Name, value: number): void {
    this.columns[name][row] = value
  }

  increase(row: number, name: Name, amount: number): void {
    // Unchecked input may lack the amount despite its type.
    this.columns[name][row] += amount ?? Number.NaN
  }

  /** Returns the last value of a column, or NaN if the table is empty. */
  last(name: Name): number {
    return this.length === 0 ? Number.NaN : this.columns[name][this.length - 1]
  }

  /** Returns the index of the last row that is not NaN in this column, or -1 if there is none. */
  findLastRowWith(name: Name): number {
    return this.column(name).findLastIndex((value) => !Number.isNaN(value))
  }

  row(index: number): Record<Name, number> {
    // Replays read every row of a run, and `Object.fromEntries` would take five times as long.
    const row = {} as Record<Name, number>
    for (const name of this.names) row[name] = this.columns[name][index]
    return row
  }

  /**
   * Returns the index of the row that has `value` in an ascending column, or -1 if there is none.
   */
  findRow(name: Name, value: number): number {
    const row = this.countRowsUpTo(name, value) - 1
    return row >= 0 && this.columns[name][row] === value ? row : -1
  }

  /** Counts the rows in which an ascending column has at most this value. */
  countRowsUpTo(name: Name, value: number): number {
    const column = this.columns[name]
    let low = 0
    let high = this.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (column[middle] <= value) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Removes all rows except those with these indices, which must be ascending. */
  keepRows(rows: readonly number[]): void {
    for (const name of this.names) {
      const column = this.columns[name]
      for (let i = 0; i < rows.length; i++) column[i] = column[rows[i]]
    }
    this.length = rows.length
  }

  /** Copies the first rows into a new table. */
  copyFirstRows(rowCount: number): ColumnTable<Name> {
    return this.createCopy(rowCount, (target, source) => target.set(source.subarray(0, rowCount)))
  }

  /** Copies the rows with these indices into a new table. */
  copyRows(rows: Uint32Array): ColumnTable<Name> {
    return this.createCopy(rows.length, (target, source) => {
      for (let i = 0; i < rows.length; i++) target[i] = source[rows[i]]
    })
  }

  private createCopy(
    rowCount: number,
    copyColumn: (target: Float64Array, source: Float64Array) => void,
  ): ColumnTable<Name> {
    const table = new ColumnTable(this.names)
    table.length = rowCount
    while (table.capacity < rowCount) table.capacity *= 2
    for (const name of this.names) {
      table.columns[name] = new Float64Array(table.capacity)
      copyColumn(table.columns[name], this.columns[name])
    }
    return table
  }

  private grow(): void {
    this.capacity *= 2
    for (const name of this.names) {
      const grownColumn = new Float64Array(this.capacity)
      grownColumn.set(this.columns[name])
      this.columns[name] = grownColumn
    }
  }
}
