/*
 * Plays two real runs of the main job side by side. scripts/tools/record-main-job.mts makes their
 * file.
 */

import './recording.css'
import { Button, Group, Slider } from '@mantine/core'
import { useDocumentVisibility } from '@mantine/hooks'
import { PauseIcon, PlayIcon } from 'lucide-react'
import { useEffect, useMemo, useState } from 'react'
import { formatCount, formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { accuracy } from '../../record/charts/accuracy.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import { Pull } from '../../record/pull/Pull.tsx'
import type { PullFrame } from '../../record/pull/plane.ts'
import file from './recorded-main-job.json'

export interface RecordedRun {
  command: string
  parametersSha256: string
  frames: PullFrame[]
  evaluations: { step: number; accuracy: number; megabytes: number }[]
}

const runs = file as unknown as Record<'without' | 'with', RecordedRun>
const SECONDS = 30
const sides = [
  {
    key: 'without',
    name: 'Without tracking',
    color: 'var(--warn)',
    says: 'Each worker follows its own gradient, and gossip undoes most of its step.',
  },
  {
    key: 'with',
    name: 'With gradient tracking',
    color: 'var(--accent)',
    says: 'The gradients disagree just as much, but all follow an estimate of their mean.',
  },
] as const
const lines = sides.map((side) => ({ ...side, rank: null, width: 3 }))
const { frames } = runs.with
const last = frames.length - 1
const largest = Math.max(
  ...sides.flatMap(({ key }) => runs[key].frames.map(({ sketchedDistance }) => sketchedDistance)),
)
const allRows = runs.with.evaluations.map(({ step }, i) => ({
  x: step,
  step,
  with: 100 * runs.with.evaluations[i].accuracy,
  without: 100 * runs.without.evaluations[i].accuracy,
}))

export default function Recording({ onRun }: { onRun?(): void }) {
  const [at, setAt] = useState(() =>
    matchMedia('(prefers-reduced-motion: reduce)').matches ? last : 0,
  )
  const [isPaused, setIsPaused] = useState(false)
  const isPlaying = !isPaused && at < last
  const isVisible = useDocumentVisibility() === 'visible'
  useEffect(() => {
    if (!isPlaying || !isVisible) return
    const timer = setInterval(
      () => setAt((before) => Math.min(last, before + 1)),
      (1_000 * SECONDS) / last,
    )
    return () => clearInterval(timer)
  }, [isPlaying, isVisible])
  const go = (to: number, pauses: boolean) => {
    setAt(to)
    setIsPaused(pauses)
  }
  const { step } = frames[at]
  const evaluated = allRows.findLastIndex((row) => row.step <= step)
  const rows = useMemo(() => allRows.slice(0, evaluated + 1), [evaluated])
  const place = `step ${formatCount(step)} of ${formatCount(frames[last].step)}`
  return (
    <>
      <Group gap={14}>
        <Button
          variant="default"
          w={96}
          leftSection={isPlaying ? <PauseIcon /> : <PlayIcon />}
          onClick={() => go(at % last, isPlaying)}
        >
          {isPlaying ? 'Pause' : 'Play'}
        </Button>
        <Slider
          flex="1 1 180px"
          max={last}
          value={at}
          onChange={(to) => go(to, true)}
          thumbLabel="Moment"
          thumbValueText={place}
        />
        <span className="recording-place">{place}</span>
        {onRun && <Button onClick={onRun}>Run this in your tabs</Button>}
      </Group>
      <div className="recording-runs">
        {sides.map(({ key, name, color, says }) => (
          <Card
            key={key}
            title={name}
            legend={
              <strong style={{ color }}>
                {formatPercent(runs[key].evaluations[evaluated].accuracy)} accuracy
              </strong>
            }
          >
            <Pull frame={runs[key].frames[at]} largest={largest} />
            <p className="takeaway">{says}</p>
          </Card>
        ))}
        <LineChartCard
          {...accuracy}
          help="Of the averaged model."
          rows={rows}
          lines={lines}
          xUnit="steps of the recording"
          xEnd={frames[last].step}
          empty=""
          stale={false}
        />
      </div>
      <p className="dim">
        Four simulated workers on a ring, Dirichlet α 0.1, one seed. Both runs have the same shards,
        optimizer and learning rate. Each worker sends{' '}
        {sides
          .map(({ key }) => `${runs[key].evaluations.at(-1)?.megabytes.toFixed(0)} MB ${key}`)
          .join(' and ')}{' '}
        tracking. With it, models are sent with 1 bit instead of 4, and stay no closer together.
      </p>
    </>
  )
}
