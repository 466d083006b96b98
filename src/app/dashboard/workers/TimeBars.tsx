/*
 * The card that shows where each worker's time goes: a stacked bar of its mean time per step, split
 * into computing, encoding, sending and waiting. A note below names the bottleneck of the run.
 */

import { Group, Tooltip } from '@mantine/core'
import { useEffect, useState } from 'react'
import { describeBottleneck, type RunPace } from '../../../cluster/index.ts'
import { countImagesPerStep, getProgressUnit } from '../../../engine/index.ts'
import { formatNumber, formatPercent } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLiveMetrics, useThroughputFormatter } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { runInThread } from '../../lab/threads/job-thread.ts'
import { findOwnRank } from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import {
  averageStepTimes,
  readWaitedMsByRank,
  type StepTimes,
  type TimePart,
  timeParts,
} from '../../record/metrics/step-times.ts'
import { explainMissingData } from '../charts/LiveChart.tsx'
import { WorkerName } from '../room/WorkerName.tsx'
import { workerTexts as texts } from './texts.ts'
import './time-parts.css'

/** Number of recent steps that are averaged. */
const RECENT_STEP_COUNT = 20

interface TimeRow {
  rank: number
  name: string
  times: StepTimes
  /** null until it can be measured */
  imagesPerSecond: number | null
}

export function TimeBars() {
  const run = useLab((state) => state.run)
  const ownRank = useLab(findOwnRank)
  const emptyReason = useLab(explainMissingData)
  const { metrics } = useLiveMetrics()
  const rows = run ? listTimeRows(run, metrics) : []
  const longestMs = Math.max(...rows.map(({ times }) => times.totalMs))
  // Only old recordings have the part 'exchange', which is the total of encoding, sending and
  // waiting.
  const shownParts = timeParts.filter(
    (part) => part !== 'exchange' || rows.some(({ times }) => times.parts.exchange > 0),
  )
  return (
    <Card
      title={texts.times}
      gap={8}
      unit={
        run && rows.length > 0
          ? texts.timesUnit(
              Math.max(...rows.map(({ times }) => times.stepCount)),
              getProgressUnit(run.config),
            )
          : undefined
      }
      help={texts.timesHelp}
      empty={rows.length === 0 && emptyReason}
      legend={
        rows.length > 0 && (
          <Group className="small" gap="2px 12px">
            {shownParts.map((part) => (
              <span key={part}>
                <i className="time-part" data-part={part} aria-hidden="true" /> {texts.parts[part]}
              </span>
            ))}
          </Group>
        )
      }
    >
      <ul className="time-bars" aria-label={texts.times}>
        {rows.map((row) => (
          <TimeBar
            key={row.rank}
            row={row}
            isSelf={row.rank === ownRank}
            parts={shownParts}
            longestMs={longestMs}
          />
        ))}
      </ul>
      {run?.simulation && rows.length > 1 ? (
        <p className="dim small">{texts.sharedCpu}</p>
      ) : (
        <BottleneckNote />
      )}
    </Card>
  )
}

function listTimeRows({ workers, config }: ShownRun, metrics: MetricsStore): TimeRow[] {
  return workers.flatMap(({ name }, rank) => {
    const worker = metrics.workers.get(rank)
    const times = worker && averageStepTimes(worker, RECENT_STEP_COUNT)
    if (!times) return []
    const imagesPerSecond = worker.measureImagesPerSecond(countImagesPerStep(config, worker.rank))
    return [{ rank, name, times, imagesPerSecond }]
  })
}

interface TimeBarProps {
  row: TimeRow
  isSelf: boolean
  parts: readonly TimePart[]
  /** the longest time of all workers, which takes the full width */
  longestMs: number
}

function TimeBar({
  row: { rank, name, times, imagesPerSecond },
  isSelf,
  parts,
  longestMs,
}: TimeBarProps) {
  const formatRate = useThroughputFormatter()
  return (
    <li>
      <span className="cut" style={{ maxWidth: 160 }}>
        <WorkerName rank={rank} name={name} isSelf={isSelf} />
      </span>
      <Tooltip
        label={<TimeBreakdown times={times} />}
        events={{ hover: true, focus: true, touch: true }}
        withArrow
      >
        <div
          className="time-bar"
          // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard focus shows its numbers
          tabIndex={0}
          role="img"
          aria-label={`${name}: ${describeTimes(times)}`}
        >
          {parts.map((part) => (
            <i
              key={part}
              className="time-part"
              data-part={part}
              style={{ width: `${(100 * times.parts[part]) / longestMs}%` }}
              aria-hidden="true"
            />
          ))}
        </div>
      </Tooltip>
      <span className="number">{texts.ms(formatNumber(times.totalMs))}</span>
      <span className="number dim">
        {imagesPerSecond === null ? '' : formatRate(imagesPerSecond)}
      </span>
    </li>
  )
}

const formatPart = (part: TimePart, { parts, totalMs }: StepTimes) =>
  texts.part(texts.parts[part], formatNumber(parts[part]), formatPercent(parts[part] / totalMs))

const listRecordedParts = ({ parts }: StepTimes) =>
  timeParts.filter((part) => part !== 'exchange' || parts.exchange > 0)

const describeTimes = (times: StepTimes) =>
  listRecordedParts(times)
    .map((part) => formatPart(part, times))
    .join(', ')

function TimeBreakdown({ times }: { times: StepTimes }) {
  return listRecordedParts(times).map((part) => <div key={part}>{formatPart(part, times)}</div>)
}

/** Estimates start after this many steps, because the first ones take longer. */
const MIN_STEPS_FOR_ESTIMATE = 4

/**
 * Names the bottleneck of a run in tabs, and what would help most. The analysis runs in a thread,
 * and is repeated whenever the number of steps has doubled.
 */
function BottleneckNote() {
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics()
  const [text, setText] = useState('')
  const completedSteps = Math.min(...metrics.listWorkers().map(({ step }) => step))
  const stepDoublingCount =
    completedSteps < MIN_STEPS_FOR_ESTIMATE ? 0 : Math.floor(Math.log2(completedSteps))
  // biome-ignore lint/correctness/useExhaustiveDependencies: the bottleneck is not updated at every step
  useEffect(() => {
    if (!run || stepDoublingCount === 0) return
    const abortController = new AbortController()
    const getWorkerName = (rank: number) => run.workers[rank]?.name ?? pageTexts.worker(rank)
    runInThread((jobs) => jobs.findLimit(measurePace(run, metrics)), abortController.signal).then(
      (bottleneck) => setText(bottleneck ? describeBottleneck(bottleneck, getWorkerName) : ''),
      () => setText(''),
    )
    return () => abortController.abort()
  }, [run?.id, metrics, stepDoublingCount])
  return stepDoublingCount > 0 && text && <p className="small">{text}</p>
}

/** Collects the measured times from which the bottleneck is found. */
function measurePace(run: ShownRun, metrics: MetricsStore): RunPace {
  const { links, room } = useLab.getState()
  const ownTabId = room.tabs.find((tab) => tab.self)?.id
  const otherWorkers = run.workers.filter(({ id, lost }) => !lost && id !== ownTabId)
  const isOneBrowser = otherWorkers.every(({ id }) =>
    links.some(({ peer, isInSameBrowserRun }) => peer === id && isInSameBrowserRun),
  )
  const workers = metrics.listWorkers().flatMap((worker) => {
    const times = run.workers[worker.rank]?.lost
      ? null
      : averageStepTimes(worker, RECENT_STEP_COUNT)
    if (!times) return []
    const { compute, encode, send, wait, exchange } = times.parts
    const waits = [...readWaitedMsByRank(worker)].map(([rank, ms]) => ({ rank, ms }))
    return [
      {
        rank: worker.rank,
        busyMs: compute + encode,
        exchangeMs: send + wait + exchange,
        waitedFor: waits,
      },
    ]
  })
  return {
    config: run.config,
    workers,
    oneBrowser: isOneBrowser ? { cores: navigator.hardwareConcurrency } : undefined,
  }
}
