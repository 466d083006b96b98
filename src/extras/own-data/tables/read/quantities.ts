/*
 * Collects the cells of a column that look like a number with a unit. Only the whole column shows
 * whether they are quantities: 5 kg and 6 kg are, but 5a and 5b are not.
 */

import { findConversionFactor } from '../units.ts'
import { type CellFormat, isNumberFormat, parseCell } from './cells.ts'

/** Captures a number, perhaps with a currency sign and groups of digits, and the unit after it. */
const QUANTITY_PATTERN =
  /^(\p{Sc}?[+\-−]?[\d.,]*\d(?:\s\d{3}[\d.,]*)*)\s?([\p{L}°℃℉‰/㎀-㏟][\p{L}°²³/. ]{0,15}[23]?)$/u
/**
 * These suffixes multiply a number, so they cannot be the unit of plain numbers in the same column.
 */
const MULTIPLIER_PATTERN = /^(?:[kKMB]|bn|[Mm]io\.?|million|thousand|[Ll]akhs?|Cr)$/
/** With more distinct suffixes, the cells are addresses or codes. */
const MAX_UNITS = 16
/** Share of the quantities that must have one unit, or be convertible to it. */
const MIN_CONVERTIBLE_SHARE = 0.9

export class QuantityCollector {
  private readonly units: {
    name: string
    rows: number[]
    formats: CellFormat[]
    values: number[]
  }[] = []
  private hasTooManyUnits = false

  add(row: number, cellText: string): void {
    const [, digits, unitName] =
      (this.hasTooManyUnits ? null : QUANTITY_PATTERN.exec(cellText)) ?? []
    if (unitName === undefined) return
    const { format, value } = parseCell(digits)
    if (!isNumberFormat(format)) return
    const unit = this.units.find((knownUnit) => knownUnit.name === unitName) ?? {
      name: unitName,
      rows: [],
      formats: [],
      values: [],
    }
    if (unit.rows.length === 0) this.units.push(unit)
    unit.rows.push(row)
    unit.formats.push(format)
    unit.values.push(value)
    this.hasTooManyUnits = this.units.length > MAX_UNITS
    if (this.hasTooManyUnits) this.units.length = 0
  }

  /**
   * Returns the cells that count as numbers, grouped by unit, or nothing if the column does not
   * hold quantities. The commonest unit comes first, and `factor` converts to it. Call it once.
   * @param wordCount the cells that are not numbers or dates, including the quantities and
   * excluding markers of missing values
   * @param numberCount the cells that are plain numbers
   */
  takeUnitGroups(wordCount: number, numberCount: number) {
    const sortedUnits = this.units
      .splice(0)
      .sort((a, b) => b.rows.length - a.rows.length || (a.name < b.name ? -1 : 1))
    const convertibleUnits = sortedUnits.flatMap((unit) => {
      const factor = findConversionFactor(unit.name, sortedUnits[0].name)
      return factor === null || (numberCount > 0 && MULTIPLIER_PATTERN.test(unit.name))
        ? []
        : [{ ...unit, factor }]
    })
    const quantityCount = convertibleUnits.reduce((total, { rows }) => total + rows.length, 0)
    // The quantities must also be at least a quarter as many as the plain numbers. If they are
    // fewer, the plain numbers may be in another unit.
    return quantityCount >= MIN_CONVERTIBLE_SHARE * wordCount && 4 * quantityCount >= numberCount
      ? convertibleUnits
      : []
  }
}
