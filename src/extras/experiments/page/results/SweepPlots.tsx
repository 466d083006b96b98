import { Group } from '@mantine/core'
import { useEffect, useState } from 'react'
import { adaptAxisNames, pageTexts } from '../../../../app/api/base.ts'
import { chartTexts, LineChartCard, percentAxis, resetAxes } from '../../../../app/api/charts.ts'
import { Choice, Marker } from '../../../../app/api/widgets.ts'
import { getAxisLabel, getCommonProgressUnit } from '../../figures/methods.ts'
import { buildSweepLines, MAX_DRAWN_CURVES, type PlottedCurve } from './curves.ts'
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
  const y = { ...percentAxis, label: texts.firstRows(drawnCurves.length, curves.length) ?? '' }
  return (
    <>
      <div className="plots">
        <LineChartCard
          chart={{
            title: isRegression ? texts.r2Curves : texts.curves,
            x: { label: getAxisLabel(xAxis, methods).toLowerCase() },
            y,
            ...buildSweepLines(drawnCurves, xAxis),
          }}
          help={texts.curvesHelp}
          stepOrRound={progressUnit}
          emptyText={texts.empty}
        />
        <LineChartCard
          chart={{
            title: isRegression ? texts.r2Bytes : texts.bytes,
            x: { label: getAxisLabel('megabytes', methods), log: true },
            y,
            ...buildSweepLines(drawnCurves, 'megabytes'),
          }}
          help={texts.bytesHelp}
          stepOrRound={progressUnit}
          emptyText={texts.empty}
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
