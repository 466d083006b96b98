/*
 * Plays any two recorded runs of the main job side by side: where their workers pull, and their
 * accuracy against epochs and against bytes.
 */

import './recording.css'
import { Button, Group, NativeSelect, Slider } from '@mantine/core'
import { useDocumentVisibility } from '@mantine/hooks'
import { PauseIcon, PlayIcon } from 'lucide-react'
import { useEffect, useState } from 'react'
import { formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { accuracyChart } from '../../record/charts/accuracy.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import { accuracyByUploadChart } from '../../record/charts/upload-cost.ts'
import { Pull } from '../../record/pull/Pull.tsx'
import { cutRunAt, listAccuracyRows, locateFreeze, RECORDED_EPOCHS } from './playback.ts'
import file from './recorded-main-job.json'
import {
  type RecordedAlgorithm,
  type RecordedRun,
  type RecordedRunId,
  recordedPairs,
  recordedRunIds,
  recordedRuns,
} from './recorded-runs.ts'

const runs = file as unknown as Record<RecordedRunId, RecordedRun>
const PLAYING_MS = 30_000
const LAST_MOMENT = 140
const sides = [
  { key: 'first', label: 'First run', color: 'var(--warn)', dash: '7 4' },
  { key: 'second', label: 'Second run', color: 'var(--accent)', dash: undefined },
] as const
const options = recordedRunIds.map((id) => ({ value: id, label: recordedRuns[id].name }))

interface Props {
  algorithm: RecordedAlgorithm
  onRun?(): void
}

export default function Recording({ algorithm, onRun }: Props) {
  const { moment, isPlaying, toggle, pauseAt } = usePlayer()
  const [chosenIds, setChosenIds] = useState<readonly RecordedRunId[]>(recordedPairs[algorithm])
  const epoch = (RECORDED_EPOCHS * moment) / LAST_MOMENT
  const epochLabel = `epoch ${epoch.toFixed(2)} of ${RECORDED_EPOCHS}`
  const played = sides.map((side, index) => {
    const id = chosenIds[index]
    return { ...side, ...recordedRuns[id], ...cutRunAt(runs[id], epoch), id }
  })
  const allFrames = chosenIds.flatMap((id) => runs[id].frames)
  const largestDistance = Math.max(...allFrames.map(({ sketchedDistance }) => sketchedDistance))
  const allEvaluations = chosenIds.flatMap((id) => runs[id].evaluations)
  const lines = played.map((run) => ({ ...run, rank: null, width: 3, sparse: true }))
  const listFreezes = (axis: 'epochs' | 'megabytes') =>
    played.flatMap(({ id, color }) => {
      const freeze = locateFreeze(runs[id])
      return freeze ? { x: freeze[axis], color } : []
    })
  const ownName = recordedRuns[recordedPairs[algorithm][1]].name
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
          max={LAST_MOMENT}
          value={moment}
          onChange={pauseAt}
          label={null}
          thumbLabel="Moment"
          thumbValueText={epochLabel}
        />
        <span className="recording-place">{epochLabel}</span>
        {onRun && <Button onClick={onRun}>Run {ownName} in your tabs</Button>}
      </Group>
      <div className="recording-runs">
        {played.map(({ key, id, label, name, color, takeaway, frame, evaluations }, index) => {
          const latest = evaluations[evaluations.length - 1]
          return (
            <Card
              key={key}
              title={name}
              legend={
                <strong style={{ color }}>
                  {formatPercent(latest.accuracy)} accuracy, {latest.megabytes.toFixed(0)} MB
                </strong>
              }
            >
              <NativeSelect
                aria-label={label}
                mt={4}
                data={options}
                value={id}
                onChange={({ currentTarget }) =>
                  setChosenIds(chosenIds.with(index, currentTarget.value as RecordedRunId))
                }
              />
              <Pull frame={frame} largest={largestDistance} />
              <p className="takeaway">{takeaway}</p>
            </Card>
          )
        })}
        <LineChartCard
          {...accuracyChart}
          help="Of the averaged model. All but the last evaluation use a sample of the test images."
          rows={listAccuracyRows(played, 'epochs')}
          lines={lines}
          freezes={listFreezes('epochs')}
          xUnit="epochs of the recording"
          xEnd={RECORDED_EPOCHS}
          emptyText=""
          isStale={false}
        />
        <LineChartCard
          {...accuracyByUploadChart}
          rows={listAccuracyRows(played, 'megabytes')}
          lines={lines}
          freezes={listFreezes('megabytes')}
          xUnit="MB uploaded per worker"
          xEnd={Math.max(...allEvaluations.map(({ megabytes }) => megabytes))}
          emptyText=""
          isStale={false}
        />
      </div>
      <p className="dim">
        Each is one run of four simulated workers, on the same shards with Dirichlet α 0.1. Gossip
        uses a ring.
      </p>
    </>
  )
}

/** Plays from the first moment on, unless the user prefers reduced motion. */
function usePlayer() {
  const [moment, setMoment] = useState(() =>
    matchMedia('(prefers-reduced-motion: reduce)').matches ? LAST_MOMENT : 0,
  )
  const [isPaused, setIsPaused] = useState(false)
  const isPlaying = !isPaused && moment < LAST_MOMENT
  const isVisible = useDocumentVisibility() === 'visible'
  useEffect(() => {
    if (!isPlaying || !isVisible) return
    const advance = () => setMoment((before) => Math.min(LAST_MOMENT, before + 1))
    const timer = setInterval(advance, PLAYING_MS / LAST_MOMENT)
    return () => clearInterval(timer)
  }, [isPlaying, isVisible])
  return {
    moment,
    isPlaying,
    toggle() {
      if (moment === LAST_MOMENT) setMoment(0)
      setIsPaused(isPlaying)
    },
    pauseAt(chosen: number) {
      setMoment(chosen)
      setIsPaused(true)
    },
  }
}
