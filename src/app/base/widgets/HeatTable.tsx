/*
 * A heat map drawn as an HTML table, such as the share of each class in each worker's data.
 */

import './heat-table.css'
import type { CSSProperties, ReactNode } from 'react'
import { ClassName } from './ClassName.tsx'

export interface Column {
  key: string | number
  header: ReactNode
  /** value of each row from 0 to 1; a larger one makes the cell darker */
  fractions: number[]
  /** text of a row's cell, shown if there is room */
  text(row: number): string
  /** drawn before the text */
  picture?(row: number): ReactNode
  /** full text of a row's cell, shown on hover */
  title(row: number): string
  /** whether a gap separates it from the columns before it */
  hasGapBefore?: boolean
}

interface Props {
  /** for screen readers */
  label: string
  /** heading of the rows */
  rowsHeading: string
  rows: string[]
  /** renders the header cell of a row; the default is the row's name */
  renderRowHeader?(row: number): ReactNode
  columns: Column[]
  /** whether there is room for text in the cells */
  showsNumbers: boolean
}

/** With more columns than this, a cell has no room for a number. */
export const MAX_COLUMNS_WITH_NUMBERS = 8

/** A table whose cells are darker the larger their values are. */
export function HeatTable({
  label,
  rowsHeading,
  rows,
  renderRowHeader,
  columns,
  showsNumbers,
}: Props) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="heat scroll" tabIndex={0} aria-label={label}>
      <table
        className="heat-table"
        data-numbered={showsNumbers}
        style={{ '--columns': columns.length } as CSSProperties}
      >
        <thead>
          <tr>
            <th scope="col">{rowsHeading}</th>
            {columns.map(({ key, header, hasGapBefore }) => (
              <th scope="col" key={key} data-apart={hasGapBefore}>
                {header}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((name, row) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: two tabs may have the same name
            <tr key={row}>
              <th scope="row">
                {renderRowHeader ? renderRowHeader(row) : <ClassName name={name} />}
              </th>
              {columns.map(({ key, fractions, text, picture, title, hasGapBefore }) => (
                <td
                  key={key}
                  style={getCellStyle(fractions[row])}
                  title={title(row)}
                  data-apart={hasGapBefore}
                >
                  <Cell text={text(row)} picture={picture?.(row)} showsNumbers={showsNumbers} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

function Cell({
  text,
  picture,
  showsNumbers,
}: {
  text: string
  picture: ReactNode
  showsNumbers: boolean
}) {
  if (picture)
    return (
      <span className="pictured">
        {picture}
        {text}
      </span>
    )
  return showsNumbers ? text : <span className="visually-hidden">{text}</span>
}

/** Colors a cell by its value. The square root makes small values visible. */
function getCellStyle(fraction: number) {
  const strength = Math.round(100 * Math.sqrt(fraction))
  return {
    background: `color-mix(in oklab, var(--heat) ${strength}%, var(--card))`,
    color: fraction === 0 ? 'var(--dim)' : 'var(--on-heat)',
  }
}
