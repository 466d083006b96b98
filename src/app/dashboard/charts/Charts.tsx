/*
 * The main view of the dashboard: the outcome of the run, its charts, the drawing of the workers
 * ("swarm"), and their shards. All charts share one x axis, and each earlier run adds one line.
 */

import { useEffect } from 'react'
import { getDataNouns, getTask, isPersonalized, usesClientSampling } from '../../../engine/index.ts'
import { adaptAxisNames } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { SectionBoundary } from '../../base/widgets/SectionBoundary.tsx'
import { getLessonStep } from '../../lab/lessons/position.ts'
import { setAxis, setSmoothing } from '../../lab/page-actions.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { Slot } from '../../lab/Slot.tsx'
import { type LabState, useLab } from '../../lab/store.ts'
import type { WorkerLine } from '../../record/charts/chart.ts'
import { resolveXAxis } from '../../record/charts/chart.ts'
import { resetAxes } from '../../record/charts/drawing/shared-axis.ts'
import { listCharts, listEmbeddableCharts } from '../../record/charts/index.ts'
import { hasOwnMetrics, ownMetricsChart } from '../../record/charts/own-metrics.ts'
import type { XAxis } from '../../record/charts/rows.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { findOwnRank } from '../../record/cluster-view.ts'
import { type Smoothing, smoothings } from '../../record/metrics/smoothing.ts'
import { PULL_TITLE, PullCard } from '../pull/PullCard.tsx'
import { WorkerName } from '../room/WorkerName.tsx'
import { OwnWorkerCard } from '../shards/OwnWorkerCard.tsx'
import { Shards } from '../shards/Shards.tsx'
import { Swarm } from '../swarm/Swarm.tsx'
import { getShownProgressUnit, LiveChart, useWorkerLines } from './LiveChart.tsx'
import { Numbers } from './Numbers.tsx'
import { Conclusion, DataParts, Outcome } from './Outcome.tsx'
import { RunLegend, useComparedRuns } from './RunLegend.tsx'
import './charts.css'
import { Stack } from '@mantine/core'
import { useMemo } from 'react'

/**
 * The charts that come first: test results and communication. Each run has only those that suit its
 * task.
 */
const MAIN_CHART_NAMES = ['accuracy', 'personalized', 'testBits', 'bytes']

/**
 * Lays out the charts. The leading ones are the main charts, or those that the current step of a
 * lesson asks for.
 * @param only for small views: shows just the charts with these names, without the other cards
 */
export function Charts({ only: onlyChartNames }: { only?: readonly string[] }) {
  const workerLines = useWorkerLines()
  const task = useLab((state) => getTask(getChartedSettings(state)))
  const comparedRuns = useComparedRuns(task)
  const isCrossDevice = useLab(({ run }) => run !== null && usesClientSampling(run.config))
  const hasPersonalizedRun = useLab(({ run, earlierRuns }) =>
    [run, ...earlierRuns].some((shownRun) => shownRun && isPersonalized(shownRun.config)),
  )
  const showsOwnMetrics = useLab(
    ({ replay }) => replay !== null && hasOwnMetrics(replay.cursor.recording.allMetrics),
  )
  const lessonStep = useLab(({ lesson }) => lesson && getLessonStep(lesson))
  const charts = useMemo(() => {
    const defaultCharts = listCharts(task, isCrossDevice, hasPersonalizedRun && !isCrossDevice)
    const embeddableCharts = listEmbeddableCharts(task, isCrossDevice)
    const lessonChartNames = lessonStep && (lessonStep.panels ?? lessonStep.charts ?? [])
    const requestedNames = onlyChartNames ?? lessonChartNames
    const leadingCharts = requestedNames
      ? requestedNames.flatMap((name) => embeddableCharts.filter((chart) => chart.name === name))
      : defaultCharts.filter(({ name }) => MAIN_CHART_NAMES.includes(name))
    if (onlyChartNames && leadingCharts.length > 0) return leadingCharts
    return [
      ...new Set([
        ...leadingCharts,
        ...(showsOwnMetrics ? [ownMetricsChart] : []),
        ...defaultCharts,
      ]),
    ]
  }, [task, isCrossDevice, hasPersonalizedRun, lessonStep, onlyChartNames, showsOwnMetrics])
  const runId = useLab(({ run }) => run?.id)
  // biome-ignore lint/correctness/useExhaustiveDependencies: a zoom belongs to its run
  useEffect(() => resetAxes, [runId])
  const intro = useLab((state) => chartTexts.intro(getDataNouns(getChartedSettings(state).dataset)))
  const chartElements = charts.map((chart, i) => (
    <LiveChart
      key={chart.name}
      chart={chart}
      workerLines={workerLines}
      earlierRuns={comparedRuns.earlier}
      intro={i === 0 && !onlyChartNames ? intro : undefined}
    />
  ))
  if (onlyChartNames)
    return (
      <Stack className="charts" gap={10}>
        <div className="chart-grid">{chartElements.slice(0, 2)}</div>
        <RunLegend {...comparedRuns} />
        <ChartBar workers={workerLines} />
        <Conclusion />
        <DataParts />
      </Stack>
    )
  return (
    <Stack className="charts" gap={10}>
      <div className="main-view">
        <Outcome />
        <div className="chart-grid">{chartElements.slice(0, 2)}</div>
        <RunLegend {...comparedRuns} />
        <div className="chart-grid">
          <SectionBoundary name={swarmTexts.title}>
            <Swarm />
          </SectionBoundary>
          <SectionBoundary name={PULL_TITLE}>
            <PullCard />
          </SectionBoundary>
        </div>
      </div>
      <ChartBar workers={workerLines} />
      <OwnWorkerCard />
      <Shards />
      <Slot name="belowCharts" />
      <div className="chart-grid">
        {chartElements.slice(2)}
        <Numbers />
      </div>
    </Stack>
  )
}

/**
 * Returns the settings that determine which charts are shown: those of the run on screen, else
 * those of the last earlier run, else the form's.
 */
export const getChartedSettings = ({ run, earlierRuns, draft }: LabState) =>
  run?.config ?? earlierRuns[0]?.config ?? draft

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
const MAX_WORKERS_WITH_FULL_NAMES = 6

/** The legend of the workers, and the controls for smoothing and the x axis. */
export function ChartBar({ workers: workerLines }: { workers: WorkerLine[] }) {
  const axis = useLab((state) => state.xAxis)
  const ownRank = useLab(findOwnRank)
  const stepOrRound = useLab(getShownProgressUnit)
  const axisLabels = Object.entries(adaptAxisNames(chartTexts.xAxis, stepOrRound)) as [
    XAxis,
    string,
  ][]
  const availableAxes = axisLabels.filter(([name]) => resolveXAxis(name, stepOrRound) === name)
  return (
    <div className="chart-bar">
      <ul className="worker-legend" aria-label={pageTexts.regions.workers}>
        {workerLines.map(({ rank, name }) => (
          <li key={rank} className="cut">
            <WorkerName
              rank={rank}
              name={name}
              isSelf={rank === ownRank}
              isAbbreviated={workerLines.length > MAX_WORKERS_WITH_FULL_NAMES}
            />
          </li>
        ))}
      </ul>
      <SmoothingControl />
      <Choice
        label={pageTexts.regions.xAxis}
        options={Object.fromEntries(availableAxes) as Record<XAxis, string>}
        value={resolveXAxis(axis, stepOrRound)}
        onChange={setAxis}
      />
    </div>
  )
}
