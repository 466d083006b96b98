/*
 * Plays two recorded CIFAR-10 runs side by side: the drawing of their workers' gradients and update
 * directions, and their accuracy against epochs and against bytes.
 */

import './recording.css'
import { Button, Group, NativeSelect, Slider } from '@mantine/core'
import { useDocumentVisibility } from '@mantine/hooks'
import { PauseIcon, PlayIcon } from 'lucide-react'
import { useEffect, useState } from 'react'
import type { ChartAxis, LineChart } from '../../../library/index.ts'
import { formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { accuracyChart } from '../../record/charts/accuracy.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import { accuracyByUploadChart } from '../../record/charts/upload-cost.ts'
import { createFreezeMark } from '../../record/past-runs/run-chart.ts'
import { Pull } from '../../record/pull/Pull.tsx'
import { cutRunAt, locateFreeze, RECORDED_EPOCHS } from './playback.ts'
import recordingsJson from './recorded-main-job.json'
import {
  type RecordedAlgorithm,
  type RecordedRun,
  type RecordedRunId,
  recordedPairs,
  recordedRunIds,
  recordedRuns,
} from './recorded-runs.ts'

const recordings = recordingsJson as unknown as Record<RecordedRunId, RecordedRun>
const PLAYBACK_DURATION_MS = 30_000
/** Playback advances in this many equal ticks, from tick 0. */
const LAST_TICK = 140
const sides = [
  { key: 'first', label: 'First run', color: 'var(--warn)', dash: '7 4' },
  { key: 'second', label: 'Second run', color: 'var(--accent)', dash: undefined },
] as const
const runOptions = recordedRunIds.map((id) => ({ value: id, label: recordedRuns[id].name }))

interface Props {
  algorithm: RecordedAlgorithm
  onRun?(): void
}

export default function Recording({ algorithm, onRun }: Props) {
  const { tick, isPlaying, toggle, pauseAt } = usePlayer()
  const [chosenIds, setChosenIds] = useState<readonly RecordedRunId[]>(recordedPairs[algorithm])
  const epoch = (RECORDED_EPOCHS * tick) / LAST_TICK
  const epochLabel = `epoch ${epoch.toFixed(2)} of ${RECORDED_EPOCHS}`
  const playedRuns = sides.map((side, index) => {
    const id = chosenIds[index]
    return { ...side, ...recordedRuns[id], ...cutRunAt(recordings[id], epoch), id }
  })
  // A frame is one moment of the drawing of gradients and directions, which `Pull` renders.
  const allFrames = chosenIds.flatMap((id) => recordings[id].frames)
  const largestDistance = Math.max(...allFrames.map(({ sketchedDistance }) => sketchedDistance))
  const allEvaluations = chosenIds.flatMap((id) => recordings[id].evaluations)
  const describeChart = (title: string, axis: 'epochs' | 'megabytes', x: ChartAxis): LineChart => ({
    title,
    x,
    y: accuracyChart.y,
    lines: playedRuns.map(({ name, color, dash, evaluations }) => ({
      name,
      color,
      dash,
      width: 3,
      points: evaluations.map((one) => ({ x: one[axis], y: 100 * one.accuracy, step: one.step })),
    })),
    marks: playedRuns.flatMap(({ id, color }) => {
      const freeze = locateFreeze(recordings[id])
      return freeze ? createFreezeMark(freeze[axis], color) : []
    }),
  })
  const [firstSeed, secondSeed] = chosenIds.map((id) => recordings[id].seed)
  const [_comparisonRunId, algorithmRunId] = recordedPairs[algorithm]
  const algorithmName = recordedRuns[algorithmRunId].name
  return (
    <>
      <Group gap={14}>
        <Button
          variant="default"
          w={96}
          leftSection={isPlaying ? <PauseIcon /> : <PlayIcon />}
          onClick={toggle}
        >
          {isPlaying ? 'Pause' : 'Play'}
        </Button>
        <Slider
          flex="1 1 180px"
          max={LAST_TICK}
          value={tick}
          onChange={pauseAt}
          label={null}
          thumbLabel="Moment"
          thumbValueText={epochLabel}
        />
        <span className="recording-place">{epochLabel}</span>
        {onRun && <Button onClick={onRun}>Run {algorithmName} in your tabs</Button>}
      </Group>
      <div className="recording-runs">
        {playedRuns.map(({ key, id, label, name, color, takeaway, frame, evaluations }, index) => {
          const latestEvaluation = evaluations[evaluations.length - 1]
          return (
            <Card
              key={key}
              title={name}
              legend={
                <strong style={{ color }}>
                  {formatPercent(latestEvaluation.accuracy)} accuracy,{' '}
                  {latestEvaluation.megabytes.toFixed(0)} MB
                </strong>
              }
            >
              <NativeSelect
                aria-label={label}
                mt={4}
                data={runOptions}
                value={id}
                onChange={({ currentTarget }) =>
                  setChosenIds(chosenIds.with(index, currentTarget.value as RecordedRunId))
                }
              />
              <Pull frame={frame} maxDistance={largestDistance} />
              <p className="takeaway">{takeaway}</p>
            </Card>
          )
        })}
        <LineChartCard
          chart={describeChart(accuracyChart.title, 'epochs', {
            label: 'epochs of the recording',
            end: RECORDED_EPOCHS,
          })}
          help="Of the averaged model. All but the last evaluation use a sample of the test images."
        />
        <LineChartCard
          chart={describeChart(accuracyByUploadChart.title, 'megabytes', {
            label: 'MB uploaded per worker',
            log: true,
            end: Math.max(...allEvaluations.map(({ megabytes }) => megabytes)),
          })}
          help={accuracyByUploadChart.help}
        />
      </div>
      <p className="dim">
        Each is one run of four simulated workers, with Dirichlet α 0.1. Gossip uses a ring.{' '}
        {firstSeed === secondSeed
          ? 'Both have the same shards.'
          : `These two have other shards (seeds ${firstSeed} and ${secondSeed}), which alone can change the accuracy by several points.`}
      </p>
    </>
  )
}

/** Plays from the start, unless the user prefers reduced motion. Then it stands at the end. */
function usePlayer() {
  const [tick, setTick] = useState(() =>
    matchMedia('(prefers-reduced-motion: reduce)').matches ? LAST_TICK : 0,
  )
  const [isPaused, setIsPaused] = useState(false)
  const isPlaying = !isPaused && tick < LAST_TICK
  const isVisible = useDocumentVisibility() === 'visible'
  useEffect(() => {
    if (!isPlaying || !isVisible) return
    const advance = () => setTick((previousTick) => Math.min(LAST_TICK, previousTick + 1))
    const timer = setInterval(advance, PLAYBACK_DURATION_MS / LAST_TICK)
    return () => clearInterval(timer)
  }, [isPlaying, isVisible])
  return {
    tick,
    isPlaying,
    toggle() {
      if (tick === LAST_TICK) setTick(0)
      setIsPaused(isPlaying)
    },
    pauseAt(chosenTick: number) {
      setTick(chosenTick)
      setIsPaused(true)
    },
  }
}
