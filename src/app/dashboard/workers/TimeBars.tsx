import { Group, Tooltip } from '@mantine/core'
import { useEffect, useState } from 'react'
import { limitText, type RunPace } from '../../../cluster/index.ts'
import { countImagesPerStep, getProgressUnit } from '../../../engine/index.ts'
import { formatNumber, formatPercent } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLiveMetrics, useRateText } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { inThread } from '../../lab/threads/job-thread.ts'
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
import { workerTexts as words } from './texts.ts'
import './time-parts.css'

/** Number of recent steps that are averaged. */
const WINDOW = 20

interface TimeRow {
  rank: number
  name: string
  times: StepTimes
  /** images per second; null until it can be measured */
  rate: number | null
}

/** How each worker has spent the time of its last steps, and how fast it is. */
export function TimeBars() {
  const run = useLab((state) => state.run)
  const own = useLab(findOwnRank)
  const empty = useLab(explainMissingData)
  const { metrics } = useLiveMetrics()
  const rows: TimeRow[] = run
    ? run.workers.flatMap(({ name }, rank) => {
        const worker = metrics.workers.get(rank)
        const times = worker && averageStepTimes(worker, WINDOW)
        return times
          ? [
              {
                rank,
                name,
                times,
                rate: worker.measureImagesPerSecond(countImagesPerStep(run.config, worker.rank)),
              },
            ]
          : []
      })
    : []
  const longestMs = Math.max(...rows.map(({ times }) => times.totalMs))
  const shown = timeParts.filter(
    (part) => part !== 'exchange' || rows.some(({ times }) => times.parts.exchange > 0),
  )
  return (
    <Card
      title={words.times}
      gap={8}
      unit={
        run && rows.length > 0
          ? words.timesUnit(
              Math.max(...rows.map(({ times }) => times.stepCount)),
              getProgressUnit(run.config),
            )
          : undefined
      }
      help={words.timesHelp}
      empty={rows.length === 0 && empty}
      legend={
        rows.length > 0 && (
          <Group className="small" gap="2px 12px">
            {shown.map((part) => (
              <span key={part}>
                <i className="time-part" data-part={part} aria-hidden="true" /> {words.parts[part]}
              </span>
            ))}
          </Group>
        )
      }
    >
      <ul className="time-bars" aria-label={words.times}>
        {rows.map((row) => (
          <TimeBar
            key={row.rank}
            row={row}
            self={row.rank === own}
            parts={shown}
            longestMs={longestMs}
          />
        ))}
      </ul>
      {run?.simulation && rows.length > 1 ? (
        <p className="dim small">{words.sharedCpu}</p>
      ) : (
        <LimitNote />
      )}
    </Card>
  )
}

interface TimeBarProps {
  row: TimeRow
  self: boolean
  parts: readonly TimePart[]
  /** the longest time of all workers, which takes the full width */
  longestMs: number
}

function TimeBar({ row: { rank, name, times, rate }, self, parts, longestMs }: TimeBarProps) {
  const rateText = useRateText()
  return (
    <li>
      <span className="cut" style={{ maxWidth: 160 }}>
        <WorkerName rank={rank} name={name} isSelf={self} />
      </span>
      <Tooltip
        label={<Parts times={times} />}
        events={{ hover: true, focus: true, touch: true }}
        withArrow
      >
        <div
          className="time-bar"
          // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard focus shows its numbers
          tabIndex={0}
          role="img"
          aria-label={`${name}: ${sentenceOf(times)}`}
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
      <span className="number">{words.ms(formatNumber(times.totalMs))}</span>
      <span className="number dim">{rate === null ? '' : rateText(rate)}</span>
    </li>
  )
}

const partText = (part: TimePart, { parts, totalMs }: StepTimes) =>
  words.part(words.parts[part], formatNumber(parts[part]), formatPercent(parts[part] / totalMs))

const partsOf = ({ parts }: StepTimes) =>
  timeParts.filter((part) => part !== 'exchange' || parts.exchange > 0)

const sentenceOf = (times: StepTimes) =>
  partsOf(times)
    .map((part) => partText(part, times))
    .join(', ')

function Parts({ times }: { times: StepTimes }) {
  return partsOf(times).map((part) => <div key={part}>{partText(part, times)}</div>)
}

/** Estimates start after this many steps, because the first ones take longer. */
const FIRST_STEPS = 4

/**
 * What limits the speed of a run in tabs, and what would help most. Updated whenever the number of
 * steps has doubled.
 */
function LimitNote() {
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics()
  const [text, setText] = useState('')
  const done = Math.min(...metrics.listWorkers().map(({ step }) => step))
  const doublings = done < FIRST_STEPS ? 0 : Math.floor(Math.log2(done))
  // biome-ignore lint/correctness/useExhaustiveDependencies: the limit is not updated at every step
  useEffect(() => {
    if (!run || doublings === 0) return
    const outdated = new AbortController()
    const nameOf = (rank: number) => run.workers[rank]?.name ?? pageTexts.worker(rank)
    inThread((jobs) => jobs.findLimit(paceOf(run, metrics)), outdated.signal).then(
      (limit) => setText(limit ? limitText(limit, nameOf) : ''),
      () => setText(''),
    )
    return () => outdated.abort()
  }, [run?.id, metrics, doublings])
  return doublings > 0 && text && <p className="small">{text}</p>
}

function paceOf(run: ShownRun, metrics: MetricsStore): RunPace {
  const { links, room } = useLab.getState()
  const others = run.workers.filter(
    ({ id, lost }) => !lost && room.tabs.every((tab) => !tab.self || tab.id !== id),
  )
  const isOneBrowser = others.every(({ id }) => links.some(({ peer, near }) => peer === id && near))
  const workers = metrics.listWorkers().flatMap((worker) => {
    const times = run.workers[worker.rank]?.lost ? null : averageStepTimes(worker, WINDOW)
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
