/*
 * Shows only the charts and cards that the current step of a lesson names, in place of the whole
 * dashboard.
 */

import { type ComponentType, type ReactNode, useEffect } from 'react'
import { getTask, usesClientSampling } from '../../engine/index.ts'
import { resolveDraftConfig } from '../../library/index.ts'
import { Card } from '../base/widgets/Card.tsx'
import { ChartBar, getChartedSettings } from '../dashboard/charts/Charts.tsx'
import { LiveChart, useWorkerLines } from '../dashboard/charts/LiveChart.tsx'
import { Numbers } from '../dashboard/charts/Numbers.tsx'
import { Outcome } from '../dashboard/charts/Outcome.tsx'
import { RunLegend, useComparedRuns } from '../dashboard/charts/RunLegend.tsx'
import { PullCard } from '../dashboard/pull/PullCard.tsx'
import { Tabs } from '../dashboard/room/Tabs.tsx'
import { OwnWorkerCard } from '../dashboard/shards/OwnWorkerCard.tsx'
import { Shards } from '../dashboard/shards/Shards.tsx'
import { Swarm } from '../dashboard/swarm/Swarm.tsx'
import { getLessonStep, isFollowingHostLesson } from '../lab/lessons/position.ts'
import type { CardName } from '../lab/lessons/schema.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { useLab } from '../lab/store.ts'
import { resetAxes } from '../record/charts/drawing/shared-axis.ts'
import { listEmbeddableCharts } from '../record/charts/index.ts'
import { TrackingDiagram } from './TrackingDiagram.tsx'
import './step-panels.css'

const cardsByName = new Map<string, ComponentType>(
  Object.entries({
    swarm: Swarm,
    pull: PullCard,
    shards: Shards,
    numbers: Numbers,
    tabs: TabList,
  } satisfies Record<CardName, ComponentType>),
)

/**
 * @param names the names of the charts and cards to show
 * @param children another view that the step shows beside them, if any
 */
export default function StepPanels({
  names,
  children,
}: {
  names: readonly string[]
  children: ReactNode
}) {
  const workerLines = useWorkerLines()
  const task = useLab((state) => getTask(getChartedSettings(state)))
  const isCrossDevice = useLab(({ run, draft }) =>
    usesClientSampling(run?.config ?? resolveDraftConfig(draft)),
  )
  const hasDiagram = useLab(({ lesson }) => lesson && getLessonStep(lesson).diagram)
  const isFollowingHost = useLab(isFollowingHostLesson)
  const comparedRuns = useComparedRuns(task)
  const runId = useLab(({ run }) => run?.id)
  // biome-ignore lint/correctness/useExhaustiveDependencies: a zoom belongs to its run
  useEffect(() => resetAxes, [runId])
  const charts = listEmbeddableCharts(task, isCrossDevice)
  const panels = names.map((name) => {
    const Panel = cardsByName.get(name)
    if (Panel) return <Panel key={name} />
    const chart = charts.find((chart) => chart.name === name)
    return (
      chart && (
        <LiveChart
          key={name}
          chart={chart}
          workerLines={workerLines}
          earlierRuns={comparedRuns.earlier}
        />
      )
    )
  })
  const hasWorkerLines = charts.some(
    (chart) =>
      names.includes(chart.name) &&
      chart.listLines(workerLines).some(({ rank }) => rank !== undefined),
  )
  return (
    <>
      <div className="step-panels">
        <Outcome />
        <div className="step-grid">
          {children && <div className="step-view">{children}</div>}
          {hasDiagram && <TrackingDiagram />}
          {panels}
        </div>
        <RunLegend {...comparedRuns} />
        <ChartBar workers={hasWorkerLines ? workerLines : []} />
      </div>
      {isFollowingHost && <OwnWorkerCard />}
    </>
  )
}

function TabList() {
  return (
    <Card title={lessonTexts.lessons.tabs}>
      <Tabs isDetailed />
    </Card>
  )
}
