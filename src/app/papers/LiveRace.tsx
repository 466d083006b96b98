/*
 * A *race* trains, in this tab, the runs that a paper compares. This file has the button that
 * starts a race, and the chart in which the runs' curves grow.
 */

import { Button } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { getErrorMessage } from '../../engine/index.ts'
import { isCifarAvailable } from '../lab/lessons/edition.ts'
import { useLab } from '../lab/store.ts'
import { LineChartCard } from '../record/charts/drawing/LineChartCard.tsx'
import type { Race, RacesByDataset } from './findings.ts'
import { trainRace } from './race.ts'
import { describeRace, describeRaceChart, type RaceCurves } from './race-results.ts'
import { paperTexts } from './texts.ts'

const texts = paperTexts.race

type Phase = { kind: 'training' | 'finished' | 'stopped' } | { kind: 'failed'; message: string }

interface StartedRace {
  dataset: keyof RacesByDataset
  curves: RaceCurves
  phase: Phase
}

export function LiveRace({ label, races }: { label: string; races: RacesByDataset }) {
  const availableDataset = useLab(isCifarAvailable) ? 'cifar10' : 'shapes10'
  const { startedRace, start, stop } = useRace(races)
  const isTraining = startedRace?.phase.kind === 'training'
  const dataset = startedRace?.dataset ?? availableDataset
  return (
    <>
      <div className="paper-button">
        <Button
          size="md"
          variant={isTraining ? 'default' : 'filled'}
          leftSection={isTraining ? <SquareIcon /> : <PlayIcon />}
          onClick={isTraining ? stop : () => start(availableDataset)}
        >
          {isTraining ? texts.stop : label}
        </Button>
        <p className="dim">{texts.settings[dataset]}</p>
      </div>
      {startedRace && <RaceChart race={races[dataset]} curves={startedRace.curves} />}
      <p role="status" className={startedRace?.phase.kind === 'failed' ? 'problem' : 'note'}>
        {startedRace && describePhase(races[dataset], startedRace)}
      </p>
    </>
  )
}

function describePhase(race: Race, { phase, curves }: StartedRace): string {
  if (phase.kind === 'failed') return texts.failed(phase.message)
  if (phase.kind === 'finished') return describeRace(race, curves)
  return texts[phase.kind]
}

/** Holds the state of a race, and aborts it when the component unmounts. */
function useRace(races: RacesByDataset) {
  const [startedRace, setStartedRace] = useState<StartedRace | null>(null)
  const abortController = useRef<AbortController>(null)
  useEffect(() => () => abortController.current?.abort(), [])

  function endRace(phase: Phase) {
    abortController.current?.abort()
    setStartedRace((previous) => previous && { ...previous, phase })
  }

  function start(dataset: keyof RacesByDataset) {
    const race = races[dataset]
    abortController.current = new AbortController()
    const { signal } = abortController.current
    setStartedRace({ dataset, curves: race.runs.map(() => []), phase: { kind: 'training' } })
    const showCurve = (runIndex: number, curve: RaceCurves[number]) =>
      setStartedRace(
        (previous) => previous && { ...previous, curves: previous.curves.with(runIndex, curve) },
      )
    trainRace(race, showCurve, signal).then(
      () => {
        if (!signal.aborted) endRace({ kind: 'finished' })
      },
      (error) => {
        if (!signal.aborted) endRace({ kind: 'failed', message: getErrorMessage(error) })
      },
    )
  }

  return { startedRace, start, stop: () => endRace({ kind: 'stopped' }) }
}

const RaceChart = ({ race, curves }: { race: Race; curves: RaceCurves }) => (
  <LineChartCard
    chart={describeRaceChart(race, curves)}
    help={race.targetLoss === undefined ? texts.accuracyHelp : texts.lossHelp}
    emptyText={texts.preparing}
  />
)
