import { useEffect } from 'react'
import { hasClients, isPersonalized, nounsOf, taskOf } from '../../../engine/index.ts'
import { axisNames } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { Part } from '../../base/widgets/Part.tsx'
import { getLessonStep } from '../../lab/lessons/position.ts'
import { setAxis, setSmoothing } from '../../lab/page-actions.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { Slot } from '../../lab/Slot.tsx'
import { type LabState, useLab } from '../../lab/store.ts'
import { resolveXAxis } from '../../record/charts/chart.ts'
import type { ChartLine } from '../../record/charts/drawing/props.ts'
import { resetAxes } from '../../record/charts/drawing/shared-axis.ts'
import { listCharts, listEmbeddableCharts } from '../../record/charts/index.ts'
import type { XAxis } from '../../record/charts/rows.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { ownRank } from '../../record/cluster-view.ts'
import { type Smoothing, smoothings } from '../../record/metrics/smoothing.ts'
import { PULL_TITLE, PullCard } from '../pull/PullCard.tsx'
import { WorkerName } from '../room/WorkerName.tsx'
import { OwnPart } from '../shards/OwnPart.tsx'
import { Shards } from '../shards/Shards.tsx'
import { Swarm } from '../swarm/Swarm.tsx'
import { countedOnScreen, LiveChart, useWorkerLines } from './LiveChart.tsx'
import { Numbers } from './Numbers.tsx'
import { Conclusion, Outcome } from './Outcome.tsx'
import { RunLegend, useComparedRuns } from './RunLegend.tsx'
import './charts.css'
import { Stack } from '@mantine/core'
import { useMemo } from 'react'

/** Accuracy and communication. A run has only some of these. */
const mainCharts = ['accuracy', 'personalized', 'testBits', 'bytes']

/**
 * The charts and the latest numbers, over a common x axis. Accuracy and communication come first,
 * or what a lesson speaks of, above the swarm. Each earlier run adds one line.
 * @param only the names of the only charts to show, where there is little room
 */
export function Charts({ only }: { only?: readonly string[] }) {
  const workers = useWorkerLines()
  const task = useLab((state) => taskOf(getChartedSettings(state)))
  const compared = useComparedRuns(task)
  const hasMany = useLab(({ run }) => run !== null && hasClients(run.config))
  const isPersonal = useLab(({ run, earlier }) =>
    [run, ...earlier].some((one) => one && isPersonalized(one.config)),
  )
  const step = useLab(({ lesson }) => lesson && getLessonStep(lesson))
  const charts = useMemo(() => {
    const all = listCharts(task, hasMany, isPersonal && !hasMany)
    const named = listEmbeddableCharts(task, hasMany)
    const watched = step && (step.panels ?? step.charts ?? [])
    const wanted = (only ?? watched)?.flatMap((name) => named.filter((one) => one.name === name))
    const first = wanted ?? all.filter(({ name }) => mainCharts.includes(name))
    return only && first.length > 0 ? first : [...new Set([...first, ...all])]
  }, [task, hasMany, isPersonal, step, only])
  const id = useLab(({ run }) => run?.id)
  // biome-ignore lint/correctness/useExhaustiveDependencies: a zoom belongs to its run
  useEffect(() => resetAxes, [id])
  const intro = useLab((state) => chartTexts.intro(nounsOf(getChartedSettings(state).dataset)))
  const drawn = charts.map((chart, i) => (
    <LiveChart
      key={chart.name}
      chart={chart}
      workers={workers}
      earlier={compared.earlier}
      intro={i === 0 && !only ? intro : undefined}
    />
  ))
  if (only)
    return (
      <Stack className="charts" gap={10}>
        <div className="chart-grid">{drawn.slice(0, 2)}</div>
        <RunLegend {...compared} />
        <ChartBar workers={workers} />
        <Conclusion />
      </Stack>
    )
  return (
    <Stack className="charts" gap={10}>
      <div className="main-view">
        <Outcome />
        <div className="chart-grid">{drawn.slice(0, 2)}</div>
        <RunLegend {...compared} />
        <div className="chart-grid">
          <Part name={swarmTexts.title}>
            <Swarm />
          </Part>
          <Part name={PULL_TITLE}>
            <PullCard />
          </Part>
        </div>
      </div>
      <ChartBar workers={workers} />
      <OwnPart />
      <Shards />
      <Slot name="belowCharts" />
      <div className="chart-grid">
        {drawn.slice(2)}
        <Numbers />
      </div>
    </Stack>
  )
}

/**
 * What has been trained decides about the charts, and the next run only if there is nothing else to
 * draw.
 */
export const getChartedSettings = ({ run, earlier, draft }: LabState) =>
  run?.config ?? earlier[0]?.config ?? draft

function SmoothingControl() {
  const smoothing = useLab((state) => state.smoothing)
  return (
    <select
      className="small-select"
      aria-label={chartTexts.smoothing.label}
      title={chartTexts.smoothing.help}
      value={smoothing}
      onChange={(event) => setSmoothing(event.currentTarget.value as Smoothing)}
    >
      {smoothings.map((value) => (
        <option key={value} value={value}>
          {chartTexts.smoothing[value]}
        </option>
      ))}
    </select>
  )
}

/** With more workers than this, the legend shortens their names. */
const MAX_NAMED = 6

export function ChartBar({ workers }: { workers: ChartLine[] }) {
  const axis = useLab((state) => state.xAxis)
  const own = useLab(ownRank)
  const counted = useLab(countedOnScreen)
  const all = Object.entries(axisNames(chartTexts.xAxis, counted)) as [XAxis, string][]
  return (
    <div className="chart-bar">
      <ul className="worker-legend" aria-label={pageTexts.regions.workers}>
        {workers.map(({ rank, name }) => (
          <li key={rank} className="cut">
            <WorkerName
              rank={rank}
              name={name}
              self={rank === own}
              short={workers.length > MAX_NAMED}
            />
          </li>
        ))}
      </ul>
      <SmoothingControl />
      <Choice
        label={pageTexts.regions.xAxis}
        options={
          Object.fromEntries(
            all.filter(([name]) => resolveXAxis(name, counted) === name),
          ) as Record<XAxis, string>
        }
        value={resolveXAxis(axis, counted)}
        onChange={setAxis}
      />
    </div>
  )
}
