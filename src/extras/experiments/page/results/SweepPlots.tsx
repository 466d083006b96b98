import { Group } from '@mantine/core'
import { useEffect, useState } from 'react'
import { adaptAxisNames, pageTexts } from '../../../../app/api/base.ts'
import { accuracyChart, chartTexts, LineChartCard, resetAxes } from '../../../../app/api/charts.ts'
import { Choice, Marker } from '../../../../app/api/widgets.ts'
import { getAxisLabel, getCommonProgressUnit } from '../../figures/methods.ts'
import { buildSweepChart, MAX_DRAWN_CURVES, type PlottedCurve } from './curves.ts'
import { FigureButton } from './FigureButton.tsx'
import { resultTexts as texts } from './texts.ts'

/** The user cannot choose megabytes as the x axis, because the second chart always has it. */
const { megabytes: _, ...selectableAxisLabels } = chartTexts.xAxis

/**
 * Two charts of a sweep: accuracy over the length of the runs, and over the bytes that they have
 * sent. Runs that differ only in their seed are one line with a band.
 */
export function SweepPlots({
  name,
  curves,
  isRegression = false,
}: {
  name: string
  curves: readonly PlottedCurve[]
  isRegression?: boolean
}) {
  const [xAxis, setXAxis] = useState<keyof typeof selectableAxisLabels>('steps')
  useEffect(() => resetAxes, [])
  const drawnCurves = curves.slice(0, MAX_DRAWN_CURVES)
  const methods = drawnCurves.map(({ method }) => method)
  const progressUnit = getCommonProgressUnit(methods)
  const { format, formatTick } = accuracyChart
  const sharedProps = {
    unit: texts.firstRows(drawnCurves.length, curves.length),
    stepOrRound: progressUnit,
    format,
    formatTick,
    emptyText: texts.empty,
    isStale: false,
  }
  return (
    <>
      <div className="plots">
        <LineChartCard
          {...sharedProps}
          {...buildSweepChart(drawnCurves, xAxis)}
          title={isRegression ? texts.r2Curves : texts.curves}
          help={texts.curvesHelp}
          xUnit={getAxisLabel(xAxis, methods).toLowerCase()}
        />
        <LineChartCard
          {...sharedProps}
          {...buildSweepChart(drawnCurves, 'megabytes')}
          title={isRegression ? texts.r2Bytes : texts.bytes}
          help={texts.bytesHelp}
          xUnit={getAxisLabel('megabytes', methods)}
          logX
        />
      </div>
      <Group gap={8} justify="space-between">
        <Choice
          label={pageTexts.regions.xAxis}
          options={adaptAxisNames(selectableAxisLabels, progressUnit)}
          value={xAxis}
          onChange={setXAxis}
        />
        <span className="line-legend">
          {drawnCurves.map(({ rank, method, color }) => (
            <span key={rank}>
              <Marker rank={rank} color={color} size={9} />
              <bdi>{method.name}</bdi>
            </span>
          ))}
        </span>
        <FigureButton name={name} getMethods={() => methods} />
      </Group>
    </>
  )
}
