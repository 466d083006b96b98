/*
 * The charts of the speedup, each above a table that is its legend and has its numbers.
 */

import { LineChartCard } from '../record/charts/drawing/LineChartCard.tsx'
import { LineSample } from '../record/charts/drawing/line-style.tsx'
import type { SpeedupPoint, SpeedupSeries } from './findings.ts'
import { describeSpeedupChart, getSeriesStyle, type SpeedupVariable } from './speedup-chart.ts'
import { formatSpeedup, paperTexts } from './texts.ts'

const texts = paperTexts.speedups

interface Props {
  byWorkers: readonly SpeedupSeries[]
  /** the series that are plotted against the steps between two averages */
  byInterval: readonly SpeedupSeries[]
}

export const SpeedupFigure = ({ byWorkers, byInterval }: Props) => (
  <div className="speedups">
    <SpeedupCard variable="workers" series={byWorkers} allSeries={byWorkers} />
    {byInterval.length > 0 && (
      <SpeedupCard variable="period" series={byInterval} allSeries={byWorkers} />
    )}
  </div>
)

interface CardProps {
  variable: SpeedupVariable
  series: readonly SpeedupSeries[]
  allSeries: readonly SpeedupSeries[]
}

const SpeedupCard = (props: CardProps) => (
  <LineChartCard
    chart={describeSpeedupChart(props.variable, props.series, props.allSeries)}
    help={texts.help}
    footer={
      <>
        <SpeedupTable {...props} />
        <p className="dim">{texts.captions[props.variable]}</p>
      </>
    }
  />
)

function SpeedupTable({ variable, series, allSeries }: CardProps) {
  const xValues = series.flatMap(({ points }) => points.map((point) => point[variable]))
  const columns = [...new Set(xValues)].sort((a, b) => a - b)
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">{texts.axes[variable]}</th>
          {columns.map((column) => (
            <th key={column} scope="col">
              {column}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {series.map((one) => (
          <tr key={one.title}>
            <th scope="row">
              <LineSample line={getSeriesStyle(one, allSeries)} length={22} /> {one.title}
            </th>
            {columns.map((column) => {
              const point = one.points.find((candidate) => candidate[variable] === column)
              return <td key={column}>{point && <SpeedupCell point={point} />}</td>
            })}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/**
 * The plot shows the confidence interval, so the cell spells it out only for screen readers and on
 * hover.
 */
function SpeedupCell({ point }: { point: SpeedupPoint }) {
  return (
    <>
      <span aria-hidden="true" title={formatSpeedup(point)}>
        {formatSpeedup({ ...point, interval: null })}
      </span>
      <span className="visually-hidden">{formatSpeedup(point)}</span>
    </>
  )
}
