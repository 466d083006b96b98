/*
 * A forest plot: each difference of accuracy with its confidence interval, and the published one.
 * It is a table, so that a screen reader gets the same numbers.
 */

import { chooseForestScale } from '../../library/index.ts'
import type { Difference, Experiment } from './findings.ts'
import { formatDifference, formatSigned, paperTexts as texts } from './texts.ts'

/**
 * Maps a difference in percentage points to its x position, as a percentage of the axis's width.
 */
type Scale = (points: number) => string

export function DifferenceFigure({ experiments }: { experiments: readonly Experiment[] }) {
  const allDifferences = experiments.flatMap(({ differences }) => differences)
  const { ticks, toFraction } = chooseForestScale(allDifferences, 4)
  const scale: Scale = (points) => `${100 * toFraction(points)}%`
  const hasPublished = allDifferences.some(({ published }) => published !== undefined)
  return (
    <table className="differences">
      <caption className="dim">{texts.differences.caption}</caption>
      <thead>
        <tr>
          <th scope="col">{texts.differences.comparison}</th>
          <td className="difference-plot">
            <svg height={16} aria-hidden="true">
              {ticks.map((tick) => (
                <text key={tick} x={scale(tick)} y={13}>
                  {tick}
                </text>
              ))}
            </svg>
          </td>
          <th scope="col">{texts.differences.measured}</th>
          {hasPublished && <th scope="col">{texts.differences.published}</th>}
        </tr>
      </thead>
      {experiments.map(({ title, differences }) => (
        <tbody key={title}>
          <tr>
            <th scope="rowgroup" colSpan={hasPublished ? 4 : 3}>
              {title}
            </th>
          </tr>
          {differences.map((difference) => (
            <tr key={difference.title}>
              <th scope="row">{difference.title}</th>
              <td className="difference-plot">
                <Whisker difference={difference} scale={scale} />
              </td>
              <td>{formatDifference(difference)}</td>
              {hasPublished && (
                <td>{difference.published !== undefined && formatSigned(difference.published)}</td>
              )}
            </tr>
          ))}
        </tbody>
      ))}
    </table>
  )
}

/**
 * Draws the measured mean as a dot on its confidence interval, and the published value as a
 * diamond.
 */
function Whisker({ difference, scale }: { difference: Difference; scale: Scale }) {
  const { mean, interval, published } = difference
  return (
    <svg height={26} aria-hidden="true">
      <line className="zero" x1={scale(0)} x2={scale(0)} y2="100%" />
      {published !== undefined && (
        <svg x={scale(published)} y="50%" aria-hidden="true">
          <path className="published" d="M0 -6L6 0L0 6L-6 0Z" />
        </svg>
      )}
      {interval && (
        <line
          className="measured"
          x1={scale(interval[0])}
          x2={scale(interval[1])}
          y1="50%"
          y2="50%"
        />
      )}
      <circle className="measured" cx={scale(mean)} cy="50%" r={3.5} />
    </svg>
  )
}
