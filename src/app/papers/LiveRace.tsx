/* A button that trains a paper's rivals in this tab, and the chart in which their curves grow. */

import { Button } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { messageOf } from '../../engine/index.ts'
import { workerColor } from '../base/theme.ts'
import { hasCifar } from '../lab/lessons/edition.ts'
import { useLab } from '../lab/store.ts'
import { accuracyChart } from '../record/charts/accuracy.ts'
import { LineChartCard } from '../record/charts/drawing/LineChartCard.tsx'
import type { ChartLine } from '../record/charts/drawing/props.ts'
import type { Race, RacesByDataset } from './findings.ts'
import { trainRace } from './race.ts'
import { describeRace, listRaceRows, type RaceCurves, TARGET_KEY } from './race-results.ts'
import { paperTexts } from './texts.ts'

const words = paperTexts.race

type Phase = { kind: 'training' | 'finished' | 'stopped' } | { kind: 'failed'; message: string }

interface BegunRace {
  dataset: keyof RacesByDataset
  curves: RaceCurves
  phase: Phase
}

export function LiveRace({ label, races }: { label: string; races: RacesByDataset }) {
  const available = useLab(hasCifar) ? 'cifar10' : 'shapes10'
  const { begun, start, stop } = useRace(races)
  const isTraining = begun?.phase.kind === 'training'
  const dataset = begun?.dataset ?? available
  return (
    <>
      <div className="paper-button">
        <Button
          size="md"
          variant={isTraining ? 'default' : 'filled'}
          leftSection={isTraining ? <SquareIcon /> : <PlayIcon />}
          onClick={isTraining ? stop : () => start(available)}
        >
          {isTraining ? words.stop : label}
        </Button>
        <p className="dim">{words.settings[dataset]}</p>
      </div>
      {begun && <RaceChart race={races[dataset]} curves={begun.curves} />}
      <p role="status" className={begun?.phase.kind === 'failed' ? 'problem' : 'note'}>
        {begun && describePhase(races[dataset], begun)}
      </p>
    </>
  )
}

function describePhase(race: Race, { phase, curves }: BegunRace): string {
  if (phase.kind === 'failed') return words.failed(phase.message)
  if (phase.kind === 'finished') return describeRace(race, curves)
  return words[phase.kind]
}

/** The race ends when its component goes. */
function useRace(races: RacesByDataset) {
  const [begun, setBegun] = useState<BegunRace | null>(null)
  const ending = useRef<AbortController>(null)
  useEffect(() => () => ending.current?.abort(), [])

  function end(phase: Phase) {
    ending.current?.abort()
    setBegun((before) => before && { ...before, phase })
  }

  function start(dataset: keyof RacesByDataset) {
    const race = races[dataset]
    ending.current = new AbortController()
    const { signal } = ending.current
    setBegun({ dataset, curves: race.runs.map(() => []), phase: { kind: 'training' } })
    const showCurve = (run: number, curve: RaceCurves[number]) =>
      setBegun((before) => before && { ...before, curves: before.curves.with(run, curve) })
    trainRace(race, showCurve, signal).then(
      () => signal.aborted || end({ kind: 'finished' }),
      (error) => signal.aborted || end({ kind: 'failed', message: messageOf(error) }),
    )
  }

  return { begun, start, stop: () => end({ kind: 'stopped' }) }
}

const lossChart = {
  title: words.loss,
  help: words.lossHelp,
  format: (loss: number) => loss.toFixed(2),
}
const targetLine: ChartLine = {
  key: TARGET_KEY,
  name: words.target,
  rank: null,
  color: 'var(--dim)',
  width: 1,
  dash: '4 3',
  sparse: true,
}

function RaceChart({ race, curves }: { race: Race; curves: RaceCurves }) {
  const hasTarget = race.targetLoss !== undefined
  const lines = race.runs.map(
    ({ name }, run): ChartLine => ({
      key: String(run),
      name,
      rank: null,
      color: workerColor(run),
      width: 2.5,
      sparse: true,
    }),
  )
  return (
    <LineChartCard
      {...(hasTarget ? lossChart : { ...accuracyChart, help: words.accuracyHelp, fromZero: false })}
      rows={listRaceRows(race, curves)}
      lines={hasTarget ? [...lines, targetLine] : lines}
      xUnit={words.steps}
      xEnd={hasTarget ? undefined : race.runs[0].config.steps}
      emptyText={words.preparing}
      isStale={false}
    />
  )
}
