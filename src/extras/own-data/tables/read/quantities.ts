/*
 * Collects the cells of a column that are a number with a unit. Only the whole column shows whether
 * they are: 5 kg and 6 kg, but not 5a and 5b.
 */

import { conversion } from '../units.ts'
import { type Form, isNumber, meaningOf } from './cells.ts'

const QUANTITY =
  /^(\p{Sc}?[+\-−]?[\d.,]*\d(?:\s\d{3}[\d.,]*)*)\s?([\p{L}°℃℉‰/㎀-㏟][\p{L}°²³/. ]{0,15}[23]?)$/u
/** These multiply a number, so beside plain numbers they are no unit that those could share. */
const MULTIPLIER = /^(?:[kKMB]|bn|[Mm]io\.?|million|thousand|[Ll]akhs?|Cr)$/
/** With more different endings, these are addresses or codes. */
const MAX_UNITS = 16
/** Share of the quantities that must have one unit, or be convertible to it. */
const MIN_SHARE = 0.9

export class Quantities {
  private readonly units: { name: string; rows: number[]; forms: Form[]; values: number[] }[] = []
  private isHopeless = false

  add(row: number, word: string): void {
    const [, digits, name] = (this.isHopeless ? null : QUANTITY.exec(word)) ?? []
    if (name === undefined) return
    const { form, value } = meaningOf(digits)
    if (!isNumber(form)) return
    const unit = this.units.find((known) => known.name === name) ?? {
      name,
      rows: [],
      forms: [],
      values: [],
    }
    if (unit.rows.push(row) === 1) this.units.push(unit)
    unit.forms.push(form)
    unit.values.push(value)
    this.isHopeless = this.units.length > MAX_UNITS
    if (this.isHopeless) this.units.length = 0
  }

  /**
   * Returns the cells that count as numbers, by unit, beginning with the commonest, to which
   * `factor` converts. Call it once.
   * @param words how many cells of the column are words, with the quantities and without those that
   * mean a missing value
   */
  take(words: number, numbers: number) {
    const all = this.units
      .splice(0)
      .sort((a, b) => b.rows.length - a.rows.length || (a.name < b.name ? -1 : 1))
    const alike = all.flatMap((unit) => {
      const factor = conversion(unit.name, all[0].name)
      return factor === null || (numbers > 0 && MULTIPLIER.test(unit.name))
        ? []
        : [{ ...unit, factor }]
    })
    const count = alike.reduce((total, { rows }) => total + rows.length, 0)
    // Among many plain numbers, one with a unit may well have another than they.
    return count >= MIN_SHARE * words && 4 * count >= numbers ? alike : []
  }
}
