import { Group } from '@mantine/core'
import type { SimulationState } from '../../../cluster/index.ts'
import { isAttacker, isOnGpu } from '../../../engine/index.ts'
import { findingOf } from '../../base/reach.ts'
import { isSteered, type ShownRun } from '../../base/state.ts'
import { headerTexts, stageText } from '../../base/texts/header.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useActions } from '../../lab/actions.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { simulatedWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { type Participant, participants, waitingFor } from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { AddWorker } from './AddWorker.tsx'
import { BackendLine } from './BackendLine.tsx'
import { LockButton } from './LockButton.tsx'
import { reachTexts } from './reach-words.ts'
import { TabRow } from './TabRow.tsx'
import { WhyButton } from './WhyButton.tsx'
import './cluster.css'
import { NativeSelect, Progress, Stack, UnstyledButton } from '@mantine/core'
import { memo, useEffect, useId, useRef, useState } from 'react'

/** More simulated workers than these are only listed on request. */
const MAX_SIMULATED_TILES = 8

/** The strip below the main charts: a tile for each worker or tab, and the ways to add more. */
export function Cluster() {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const message = useLab(({ room, reach }) => {
    const finding = findingOf(reach.device)
    const { says, do: todo } = reachTexts.findings[finding]
    return finding === 'local-network-denied' || finding === 'keeps-apart' ? `${says} ${todo}` : room.message
  })
  const { metrics } = useLiveMetrics()
  // Whether a worker is waiting depends on the time.
  useLab((state) => state.nowMs)
  const planned = useLab(simulatedWorkers)
  const steered = isSteered(room)
  const all = participants(room, run, planned).filter(({ simulated }) => run || !simulated)
  const workers = all.filter(({ rank }) => rank !== null)
  const [expanded, setExpanded] = useState(false)
  const standsOut = (rank: number) => run && (isAttacker(run.config, rank) || metrics.refusalOf(rank))
  const shown = all.filter(
    ({ simulated, rank }) =>
      expanded ||
      (simulated ? workers.length <= MAX_SIMULATED_TILES : !run?.simulation || room.tabs.length > 1) ||
      (rank !== null && standsOut(rank)),
  )
  return (
    <Card
      title={swarmTexts.title}
      help={swarmTexts.cardHelp.swarm}
      unit={`${headerTexts.tabCount(room.tabs.length)} · ${headerTexts.inRoom(room.name)}`}
      className="swarm-strip"
      legend={
        <Group gap={14}>
          {!message && <WhyButton />}
          <UnstyledButton className="more" aria-expanded={expanded} onClick={() => setExpanded(!expanded)}>
            {swarmTexts.details}
          </UnstyledButton>
          <LockButton />
        </Group>
      }
    >
      {message && (
        <p className="problem" role="alert">
          {message} <WhyButton plain />
        </p>
      )}
      {run?.simulation && <SimulationNote simulation={run.simulation} recorded={run.phase === 'replay'} />}
      <ul className="swarm-tiles">
        {shown.map((participant) => (
          <TabRow
            key={participant.id}
            participant={participant}
            run={run}
            metrics={metrics}
            detailed={expanded}
            waiting={waitingText(participant, run, metrics, workers)}
          />
        ))}
      </ul>
      <Group justify="space-between" align="baseline" gap="0 12px">
        <AddWorker />
        {!run?.simulation && !steered && <FaultInjection />}
      </Group>
    </Card>
  )
}

function waitingText({ rank, lost }: Participant, run: ShownRun | null, metrics: MetricsStore, workers: Participant[]): string | null {
  if (!run || rank === null || lost) return null
  const other = waitingFor(rank, run, metrics, workers)
  return other && pageTexts.waitingFor(other.name)
}

/** What all simulated workers of the run or recording on screen have in common. */
function SimulationNote({ simulation: { backend, preparing }, recorded }: { simulation: SimulationState; recorded: boolean }) {
  // A GPU does the work of all cores.
  const cores = useLab((state) => (backend && isOnGpu(backend.name) ? null : state.coresInUse))
  return (
    <Stack gap={2} className="small">
      <p>{recorded ? pastRunTexts.replay.simulationNote : swarmTexts.simulationNote(cores === null ? null : swarmTexts.cores(cores))}</p>
      {backend && <BackendLine backend={backend} />}
      {preparing && <Progress size={3} value={100 * preparing.fraction} aria-label={stageText(preparing.stage)} />}
    </Stack>
  )
}

const slowdowns = [0, 50, 200, 1_000]
const lossRates = [0, 0.05, 0.2, 0.5]

/** Makes this tab slow or lets its messages get lost, on demand. A note about it stays visible when the choices are folded away. */
const FaultInjection = memo(function FaultInjection() {
  const { misbehave } = useActions()
  const faults = useLab((state) => state.faults)
  const [open, setOpen] = useState(false)
  const id = useId()
  const choices = useRef<HTMLDivElement>(null)
  // The button is at the end of a column, so what it opens would be below the edge of the window.
  useEffect(() => {
    if (open) choices.current?.scrollIntoView({ block: 'nearest' })
  }, [open])
  const isOn = faults.slowMs > 0 || faults.lossRate > 0
  return (
    <div className="fault-injection small">
      <UnstyledButton className="more" aria-expanded={open} aria-controls={id} onClick={() => setOpen(!open)}>
        {swarmTexts.faults.title}
      </UnstyledButton>
      {isOn && <p className="status waiting">{swarmTexts.faults.on}</p>}
      <Stack ref={choices} id={id} display={open ? undefined : 'none'} gap={6} mt={4}>
        <p className="dim">{swarmTexts.faults.help}</p>
        <NativeSelect
          label={swarmTexts.faults.slow}
          value={faults.slowMs}
          data={slowdowns.map((ms) => ({ value: String(ms), label: swarmTexts.faults.slowBy(ms) }))}
          onChange={({ currentTarget }) => misbehave({ ...faults, slowMs: Number(currentTarget.value) })}
        />
        <NativeSelect
          label={swarmTexts.faults.loss}
          value={faults.lossRate}
          data={lossRates.map((rate) => ({ value: String(rate), label: swarmTexts.faults.lossRate(rate) }))}
          onChange={({ currentTarget }) => misbehave({ ...faults, lossRate: Number(currentTarget.value) })}
        />
      </Stack>
    </div>
  )
})
