import { useEffect } from 'react'
import { hasClients, isPersonalized, nounsOf, type Task, taskOf } from '../../../engine/index.ts'
import { axisNames } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { Part } from '../../base/widgets/Part.tsx'
import { getLessonStep } from '../../lab/lessons/position.ts'
import { setAxis, setSmoothing } from '../../lab/page-actions.ts'
import { endComparison, endComparisons } from '../../lab/past-runs/compare.ts'
import { useKeptRuns } from '../../lab/past-runs/kept-runs.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { Slot } from '../../lab/Slot.tsx'
import { type LabState, useLab } from '../../lab/store.ts'
import { axisFor } from '../../record/charts/chart.ts'
import type { ChartLine } from '../../record/charts/drawing/props.ts'
import { resetAxes } from '../../record/charts/drawing/shared-axis.ts'
import { chartsFor, namedChartsFor } from '../../record/charts/index.ts'
import type { XAxis } from '../../record/charts/rows.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { ownRank } from '../../record/cluster-view.ts'
import { type Smoothing, smoothings } from '../../record/metrics/smoothing.ts'
import { type NamedRun, namedRuns } from '../../record/past-runs/earlier-runs.ts'
import { RunSample } from '../../record/past-runs/RunSample.tsx'
import { PULL_TITLE, PullCard } from '../pull/PullCard.tsx'
import { WorkerName } from '../room/WorkerName.tsx'
import { OwnPart } from '../shards/OwnPart.tsx'
import { Shards } from '../shards/Shards.tsx'
import { Swarm } from '../swarm/Swarm.tsx'
import { countedOnScreen, LiveChart, useWorkerLines } from './LiveChart.tsx'
import { Numbers } from './Numbers.tsx'
import { Conclusion, Outcome } from './Outcome.tsx'
import './charts.css'
import { Group, Stack } from '@mantine/core'
import { useMemo } from 'react'

/** A run has only some of these. A lesson that names no charts has accuracy and its price. */
const mainCharts = ['accuracy', 'testBits', 'personalized', 'bytes']

/**
 * The charts and the latest numbers, over a common x axis. Accuracy and communication come first,
 * or what a lesson speaks of, above the swarm. Each earlier run adds one line to the lines of the
 * current run.
 * @param only the names of the only charts to show, where there is little room
 */
export function Charts({ only }: { only?: readonly string[] }) {
  const workers = useWorkerLines()
  // What has been trained decides about the charts, and the next run only if there is nothing else
  // to draw.
  const shown = ({ run, earlier, draft }: LabState) => run?.config ?? earlier[0]?.config ?? draft
  const task = useLab((state) => taskOf(shown(state)))
  const earlier = useEarlierRuns(task)
  const hasMany = useLab(({ run }) => run !== null && hasClients(run.config))
  const isPersonal = useLab(({ run, earlier }) =>
    [run, ...earlier].some((one) => one && isPersonalized(one.config)),
  )
  const watched = useLab(({ lesson }) => (lesson ? getLessonStep(lesson).charts : mainCharts))
  const charts = useMemo(() => {
    const all = chartsFor(task, hasMany, isPersonal && !hasMany)
    const names = only ?? watched ?? []
    const offered = names === mainCharts ? all : namedChartsFor(task, hasMany)
    const first = names.flatMap((name) => offered.filter((chart) => chart.name === name))
    return only && first.length > 0 ? first : [...new Set([...first, ...all])]
  }, [task, hasMany, isPersonal, watched, only])
  const id = useLab(({ run }) => run?.id)
  // biome-ignore lint/correctness/useExhaustiveDependencies: a zoom belongs to its run
  useEffect(() => resetAxes, [id])
  const intro = useLab((state) => chartTexts.intro(nounsOf(shown(state).dataset)))
  const drawn = charts.map((chart, i) => (
    <LiveChart
      key={chart.name}
      chart={chart}
      workers={workers}
      earlier={earlier}
      intro={i === 0 && !only ? intro : undefined}
    />
  ))
  if (only)
    return (
      <Stack className="charts" gap={10}>
        <div className="chart-grid">{drawn.slice(0, 2)}</div>
        <EarlierRuns runs={earlier} />
        <ChartBar workers={workers} />
        <Conclusion />
      </Stack>
    )
  return (
    <Stack className="charts" gap={10}>
      <div className="main-view">
        <Outcome />
        <div className="chart-grid">{drawn.slice(0, 2)}</div>
        <EarlierRuns runs={earlier} />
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

function ChartBar({ workers }: { workers: ChartLine[] }) {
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
          Object.fromEntries(all.filter(([name]) => axisFor(name, counted) === name)) as Record<
            XAxis,
            string
          >
        }
        value={axisFor(axis, counted)}
        onChange={setAxis}
      />
    </div>
  )
}

/** The earlier runs that have the same charts. */
function useEarlierRuns(task: Task): NamedRun[] {
  const earlier = useLab((state) => state.earlier)
  const id = useLab((state) => state.run?.id)
  const config = useLab((state) => state.run?.config)
  const kept = useKeptRuns(({ runs }) => runs)
  return useMemo(
    () => namedRuns(earlier, id !== undefined && config ? { id, config } : null, task, kept),
    [earlier, id, config, task, kept],
  )
}

/** Legend for the lines of earlier runs. */
function EarlierRuns({ runs }: { runs: NamedRun[] }) {
  if (runs.length === 0) return null
  return (
    <section className="earlier-runs" aria-label={chartTexts.runs.earlier}>
      <Group component="span" className="dim" gap={0} wrap="nowrap">
        {chartTexts.runs.earlier}
        <HelpMark label={chartTexts.runs.earlier} help={chartTexts.runs.help} />
      </Group>
      <ul>
        {runs.map(({ id, name, look }) => (
          <li key={id}>
            <RunSample look={look} />
            <span dir="auto">{name}</span>
            <button
              type="button"
              className="plain"
              aria-label={chartTexts.runs.remove(`${look.letter}: ${name}`)}
              onClick={() => endComparison(id)}
            >
              ×
            </button>
          </li>
        ))}
      </ul>
      <button
        type="button"
        className="plain"
        title={chartTexts.runs.clearHint}
        onClick={endComparisons}
      >
        {chartTexts.runs.clear}
      </button>
    </section>
  )
}
