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
  /** separated from the columns before it */
  apart?: boolean
}

interface Props {
  /** for screen readers */
  label: string
  /** heading of the rows */
  rowsAre: string
  rows: string[]
  /** what stands before a row, if not its name alone */
  rowHead?(row: number): ReactNode
  columns: Column[]
  /** there is room for text in the cells */
  numbered: boolean
}

/** Most columns that leave room for a number in each cell. */
export const MAX_NUMBERED = 8

/** A table whose cells are darker the larger their values are. */
export function HeatTable({ label, rowsAre, rows, rowHead, columns, numbered }: Props) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="heat scroll" tabIndex={0} aria-label={label}>
      <table
        className="heat-table"
        data-numbered={numbered}
        style={{ '--columns': columns.length } as CSSProperties}
      >
        <thead>
          <tr>
            <th scope="col">{rowsAre}</th>
            {columns.map(({ key, header, apart }) => (
              <th scope="col" key={key} data-apart={apart}>
                {header}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((name, row) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: two tabs may have the same name
            <tr key={row}>
              <th scope="row">{rowHead ? rowHead(row) : <ClassName name={name} />}</th>
              {columns.map(({ key, fractions, text, picture, title, apart }) => (
                <td
                  key={key}
                  style={cellStyle(fractions[row])}
                  title={title(row)}
                  data-apart={apart}
                >
                  <Cell text={text(row)} picture={picture?.(row)} numbered={numbered} />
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
  numbered,
}: {
  text: string
  picture: ReactNode
  numbered: boolean
}) {
  if (picture)
    return (
      <span className="pictured">
        {picture}
        {text}
      </span>
    )
  return numbered ? text : <span className="visually-hidden">{text}</span>
}

/** Colors a cell by its value. */
function cellStyle(fraction: number) {
  const strength = Math.round(100 * Math.sqrt(fraction))
  return {
    background: `color-mix(in oklab, var(--heat) ${strength}%, var(--card))`,
    color: fraction === 0 ? 'var(--dim)' : 'var(--on-heat)',
  }
}
