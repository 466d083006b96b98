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

  /** Appends a row. Null becomes NaN, because JSON turns numbers that are not finite into null. */
  push<Part extends Name = never>(
    row: Record<Exclude<Name, Part>, number | null>,
    rest?: Record<Part, number | null>,
  ): void {
    if (this.length === this.capacity) this.grow()
    // Joining both parts into one object first would take most of the time.
    const [first, second = first] = [row, rest] as Partial<Record<Name, number | null>>[]
    for (const name of this.names)
      this.columns[name][this.length] = first[name] ?? second[name] ?? Number.NaN
    this.length++
  }

  at(row: number, name: Name): number {
    return this.columns[name][row]
  }

  /** The values of a column. Use them at once: when the table grows, it moves to other arrays. */
  column(name: Name): Float64Array {
    return this.columns[name].subarray(0, this.length)
  }

  set(row: number, name: Name, value: number): void {
    this.columns[name][row] = value
  }

  increase(row: number, name: Name, by: number): void {
    this.columns[name][row] += by ?? Number.NaN
  }

  /** The last value of a column; NaN in an empty table. */
  last(name: Name): number {
    return this.length === 0 ? Number.NaN : this.columns[name][this.length - 1]
  }

  /** Index of the last row that has a value in this column; -1 if none has. */
  lastWith(name: Name): number {
    return this.column(name).findLastIndex((value) => !Number.isNaN(value))
  }

  row(index: number): Record<Name, number> {
    // Replays read every row of a run, and `Object.fromEntries` would take five times as long.
    const row = {} as Record<Name, number>
    for (const name of this.names) row[name] = this.columns[name][index]
    return row
  }

  /** Index of the row that has `value` in an ascending column; -1 if there is none. */
  find(name: Name, value: number): number {
    const column = this.columns[name]
    let low = 0
    let high = this.length - 1
    while (low <= high) {
      const middle = (low + high) >> 1
      if (column[middle] === value) return middle
      if (column[middle] < value) low = middle + 1
      else high = middle - 1
    }
    return -1
  }

  /** Removes all rows but these, which must be ascending. */
  keep(rows: readonly number[]): void {
    for (const name of this.names) {
      const column = this.columns[name]
      for (let i = 0; i < rows.length; i++) column[i] = column[rows[i]]
    }
    this.length = rows.length
  }

  /** Copies the first rows into a new table. */
  first(rows: number): ColumnTable<Name> {
    return this.copied(rows, (to, from) => to.set(from.subarray(0, rows)))
  }

  /** Copies these rows into a new table. */
  picked(rows: Uint32Array): ColumnTable<Name> {
    return this.copied(rows.length, (to, from) => {
      for (let i = 0; i < rows.length; i++) to[i] = from[rows[i]]
    })
  }

  private copied(
    rows: number,
    copy: (to: Float64Array, from: Float64Array) => void,
  ): ColumnTable<Name> {
    const part = new ColumnTable(this.names)
    part.length = rows
    while (part.capacity < rows) part.capacity *= 2
    for (const name of this.names) {
      part.columns[name] = new Float64Array(part.capacity)
      copy(part.columns[name], this.columns[name])
    }
    return part
  }

  private grow(): void {
    this.capacity *= 2
    for (const name of this.names) {
      const wider = new Float64Array(this.capacity)
      wider.set(this.columns[name])
      this.columns[name] = wider
    }
  }
}
