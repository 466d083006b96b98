import type { SimulationState } from '../../../cluster/index.ts'
import { isOnGpu } from '../../../engine/index.ts'
import { findingOf, isKeptOutOffline } from '../../base/reach.ts'
import { isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { stageText } from '../../base/texts/header.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useActions } from '../../lab/actions-context.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { countSimulatedWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { type Participant, participants, waitingFor } from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { BackendLine } from './BackendLine.tsx'
import { LinkTable } from './LinkTable.tsx'
import { reachTexts } from './reach-words.ts'
import { TabRow } from './TabRow.tsx'
import { WhyButton } from './WhyButton.tsx'
import './cluster.css'
import { NativeSelect, Progress, Stack, UnstyledButton } from '@mantine/core'
import { memo, useEffect, useId, useRef, useState } from 'react'

/** Why the room is not open, if it is not. */
export function RoomProblem() {
  const message = useLab(({ room, reach }) => {
    const finding = findingOf(reach.device)
    const { says, do: todo } = reachTexts.findings[finding]
    const isCauseKnown =
      finding === 'local-network-denied' ||
      finding === 'keeps-apart' ||
      isKeptOutOffline(reach.device)
    return isCauseKnown ? `${says} ${todo}` : room.message
  })
  if (!message) return null
  return (
    <p className="problem" role="alert">
      {message} <WhyButton plain />
    </p>
  )
}

const MAX_UNASKED = 4

/**
 * The details of the swarm. Unasked, it lists only what the drawing cannot show: tabs that do not
 * train, and workers whose messages are refused.
 */
export function Tabs({ isDetailed }: { isDetailed: boolean }) {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const hasFaults = useLab(({ faults }) => faults.slowMs > 0 || faults.lossRate > 0)
  const { metrics } = useLiveMetrics()
  const all = participants(room, run, useLab(countSimulatedWorkers)).filter(
    ({ simulated }) => run || !simulated,
  )
  const workers = all.filter(({ rank }) => rank !== null)
  const unusual = all
    .filter(({ rank, tab }) =>
      rank === null || tab?.busy ? room.tabs.length > 1 : metrics.findLastRefusal(rank),
    )
    .slice(0, MAX_UNASKED)
  return (
    <>
      {isDetailed && run?.simulation && (
        <SimulationNote simulation={run.simulation} recorded={run.phase === 'replay'} />
      )}
      <ul className="swarm-tiles">
        {(isDetailed ? all : unusual).map((participant) => (
          <TabRow
            key={participant.id}
            participant={participant}
            run={run}
            metrics={metrics}
            detailed={isDetailed}
            waiting={waitingText(participant, run, metrics, workers)}
          />
        ))}
      </ul>
      {isDetailed && <LinkTable />}
      {(isDetailed || hasFaults) && !run?.simulation && !isLockedByOtherTab(room) && (
        <FaultInjection />
      )}
      {isDetailed && <WhyButton />}
    </>
  )
}

export function waitingText(
  { rank, lost }: Participant,
  run: ShownRun | null,
  metrics: MetricsStore,
  workers: Participant[],
): string | null {
  if (!run || rank === null || lost) return null
  const other = waitingFor(rank, run, metrics, workers)
  return other && pageTexts.waitingFor(other.name)
}

/** What all simulated workers of the run or recording on screen have in common. */
function SimulationNote({
  simulation: { backend, preparing },
  recorded,
}: {
  simulation: SimulationState
  recorded: boolean
}) {
  // A GPU does the work of all cores.
  const cores = useLab((state) => (backend && isOnGpu(backend.name) ? null : state.coresInUse))
  return (
    <Stack gap={2} className="small">
      <p>
        {recorded
          ? pastRunTexts.replay.simulationNote
          : swarmTexts.simulationNote(cores === null ? null : swarmTexts.cores(cores))}
      </p>
      {backend && <BackendLine backend={backend} />}
      {preparing && (
        <Progress
          size={3}
          value={100 * preparing.fraction}
          aria-label={stageText(preparing.stage)}
        />
      )}
    </Stack>
  )
}

const slowdowns = [0, 50, 200, 1_000]
const lossRates = [0, 0.05, 0.2, 0.5]

/**
 * Makes this tab slow or lets its messages get lost, on demand. A note about it stays visible when
 * the choices are folded away.
 */
const FaultInjection = memo(function FaultInjection() {
  const { injectFaults } = useActions()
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
      <UnstyledButton
        className="more"
        aria-expanded={open}
        aria-controls={id}
        onClick={() => setOpen(!open)}
      >
        {swarmTexts.faults.title}
      </UnstyledButton>
      {isOn && <p className="status waiting">{swarmTexts.faults.on}</p>}
      <Stack ref={choices} id={id} display={open ? undefined : 'none'} gap={6} mt={4}>
        <p className="dim">{swarmTexts.faults.help}</p>
        <NativeSelect
          label={swarmTexts.faults.slow}
          value={faults.slowMs}
          data={slowdowns.map((ms) => ({ value: String(ms), label: swarmTexts.faults.slowBy(ms) }))}
          onChange={({ currentTarget }) =>
            injectFaults({ ...faults, slowMs: Number(currentTarget.value) })
          }
        />
        <NativeSelect
          label={swarmTexts.faults.loss}
          value={faults.lossRate}
          data={lossRates.map((rate) => ({
            value: String(rate),
            label: swarmTexts.faults.lossRate(rate),
          }))}
          onChange={({ currentTarget }) =>
            injectFaults({ ...faults, lossRate: Number(currentTarget.value) })
          }
        />
      </Stack>
    </div>
  )
})
