import { Group } from '@mantine/core'
import { useEffect, useState } from 'react'
import { adaptAxisNames, pageTexts } from '../../../../app/api/base.ts'
import { accuracyChart, chartTexts, LineChartCard, resetAxes } from '../../../../app/api/charts.ts'
import { Choice, Marker } from '../../../../app/api/widgets.ts'
import { axisLabelOf, countedByAll } from '../../figures/methods.ts'
import { chartOf, MAX_DRAWN, type PlottedCurve } from './curves.ts'
import { FigureButton } from './FigureButton.tsx'
import { resultTexts as texts } from './texts.ts'

const { megabytes: _, ...axes } = chartTexts.xAxis

/**
 * Accuracy over the length of the runs, and over what they have sent. The seeds of a row are one
 * line with a band.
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
  const [chosen, setChosen] = useState<keyof typeof axes>('steps')
  useEffect(() => resetAxes, [])
  const drawn = curves.slice(0, MAX_DRAWN)
  const methods = drawn.map(({ method }) => method)
  const counted = countedByAll(methods)
  const { format, formatTick } = accuracyChart
  const common = {
    unit: texts.firstRows(drawn.length, curves.length),
    stepOrRound: counted,
    format,
    formatTick,
    emptyText: texts.empty,
    isStale: false,
  }
  return (
    <>
      <div className="plots">
        <LineChartCard
          {...common}
          {...chartOf(drawn, chosen)}
          title={isRegression ? texts.r2Curves : texts.curves}
          help={texts.curvesHelp}
          xUnit={axisLabelOf(chosen, methods).toLowerCase()}
        />
        <LineChartCard
          {...common}
          {...chartOf(drawn, 'megabytes')}
          title={isRegression ? texts.r2Bytes : texts.bytes}
          help={texts.bytesHelp}
          xUnit={axisLabelOf('megabytes', methods)}
          logX
        />
      </div>
      <Group gap={8} justify="space-between">
        <Choice
          label={pageTexts.regions.xAxis}
          options={adaptAxisNames(axes, counted)}
          value={chosen}
          onChange={setChosen}
        />
        <span className="line-legend">
          {drawn.map(({ rank, method, color }) => (
            <span key={rank}>
              <Marker rank={rank} color={color} size={9} />
              <bdi>{method.name}</bdi>
            </span>
          ))}
        </span>
        <FigureButton name={name} find={() => methods} />
      </Group>
    </>
  )
}
