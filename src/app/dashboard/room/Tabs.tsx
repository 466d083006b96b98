/*
 * The list of a room's tabs and workers, which stands below the drawing of the swarm, and the
 * controls for fault injection.
 */

import type { SimulationState } from '../../../cluster/index.ts'
import { isOnGpu } from '../../../engine/index.ts'
import { diagnoseConnection, isExcludedByBeingOffline } from '../../base/reach.ts'
import { isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { getStageLabel } from '../../base/texts/header.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useActions } from '../../lab/actions-context.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { countSimulatedWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { lazyExport } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'
import {
  findAwaitedNeighbor,
  listParticipants,
  type Participant,
} from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { BackendLine } from './BackendLine.tsx'
import { ConnectionHelpButton } from './ConnectionHelpButton.tsx'
import { reachTexts } from './reach-texts.ts'
import { TabRow } from './TabRow.tsx'
import './cluster.css'
import { NativeSelect, Progress, Stack, UnstyledButton } from '@mantine/core'
import { memo, Suspense, useEffect, useId, useRef, useState } from 'react'

const LinkTable = lazyExport(() => import('./LinkTable.tsx'), 'LinkTable')

/** Says why this tab cannot enter the room. Renders nothing if there is no problem. */
export function RoomProblem() {
  const message = useLab(({ room, connectivity }) => {
    const connectionFinding = diagnoseConnection(connectivity.device)
    const { diagnosis, remedy } = reachTexts.findings[connectionFinding]
    // `keeps-apart` means that the browser has no WebRTC.
    const isCauseKnown =
      connectionFinding === 'local-network-denied' ||
      connectionFinding === 'keeps-apart' ||
      isExcludedByBeingOffline(connectivity.device)
    return isCauseKnown ? `${diagnosis} ${remedy}` : room.message
  })
  if (!message) return null
  return (
    <p className="problem" role="alert">
      {message} <ConnectionHelpButton isInline />
    </p>
  )
}

const MAX_BRIEF_ROWS = 4

/**
 * Lists all participants if `isDetailed` is set. Otherwise it lists only what the drawing cannot
 * show: tabs that do not train, and workers whose messages are refused.
 */
export function Tabs({ isDetailed }: { isDetailed: boolean }) {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const hasFaults = useLab(({ faults }) => faults.slowMs > 0 || faults.lossRate > 0)
  const { metrics } = useLiveMetrics()
  const simulatedWorkerCount = useLab(countSimulatedWorkers)
  const participants = listParticipants(room, run, simulatedWorkerCount).filter(
    ({ simulated }) => run || !simulated,
  )
  const workers = participants.filter(({ rank }) => rank !== null)
  const notableParticipants = participants
    .filter(({ rank, tab }) => {
      // A tab that does not train is worth listing only if it is not the only one.
      if (rank === null || tab?.busy) return room.tabs.length > 1
      return metrics.findLastRefusal(rank) !== undefined
    })
    .slice(0, MAX_BRIEF_ROWS)
  return (
    <>
      {isDetailed && run?.simulation && (
        <SimulationNote simulation={run.simulation} isReplay={run.phase === 'replay'} />
      )}
      <ul className="swarm-tiles">
        {(isDetailed ? participants : notableParticipants).map((participant) => (
          <TabRow
            key={participant.id}
            participant={participant}
            run={run}
            metrics={metrics}
            isDetailed={isDetailed}
            waitingText={describeWaiting(participant, run, metrics, workers)}
          />
        ))}
      </ul>
      <Suspense>{isDetailed && <LinkTable />}</Suspense>
      {(isDetailed || hasFaults) && !run?.simulation && !isLockedByOtherTab(room) && (
        <FaultInjection />
      )}
      {isDetailed && <ConnectionHelpButton />}
    </>
  )
}

/** Says which neighbor a worker is waiting for. Returns null if it is not waiting. */
export function describeWaiting(
  { rank, lost }: Participant,
  run: ShownRun | null,
  metrics: MetricsStore,
  workers: Participant[],
): string | null {
  if (!run || rank === null || lost) return null
  const neighbor = findAwaitedNeighbor(rank, run, metrics, workers)
  return neighbor && pageTexts.waitingFor(neighbor.name)
}

/** Shows the backend and the progress of preparation, which all simulated workers share. */
function SimulationNote({
  simulation: { backend, preparing },
  isReplay,
}: {
  simulation: SimulationState
  isReplay: boolean
}) {
  // On a GPU, the number of CPU cores does not matter.
  const cores = useLab((state) => (backend && isOnGpu(backend.name) ? null : state.coresInUse))
  return (
    <Stack gap={2} className="small">
      <p>
        {isReplay
          ? pastRunTexts.replay.simulationNote
          : swarmTexts.simulationNote(cores === null ? null : swarmTexts.cores(cores))}
      </p>
      {backend && <BackendLine backend={backend} />}
      {preparing && (
        <Progress
          size={3}
          value={100 * preparing.fraction}
          aria-label={getStageLabel(preparing.stage)}
        />
      )}
    </Stack>
  )
}

const SLOWDOWNS_MS = [0, 50, 200, 1_000]
const LOSS_RATES = [0, 0.05, 0.2, 0.5]

/**
 * Lets the user turn this tab into a straggler, or drop a share of its messages. A note about
 * active faults stays visible when the controls are collapsed.
 */
const FaultInjection = memo(function FaultInjection() {
  const { injectFaults } = useActions()
  const faults = useLab((state) => state.faults)
  const [isOpen, setIsOpen] = useState(false)
  const controlsPanelId = useId()
  const controlsPanel = useRef<HTMLDivElement>(null)
  // The button is at the end of a column, so what it opens would be below the edge of the window.
  useEffect(() => {
    if (isOpen) controlsPanel.current?.scrollIntoView({ block: 'nearest' })
  }, [isOpen])
  const hasFaults = faults.slowMs > 0 || faults.lossRate > 0
  return (
    <div className="fault-injection small">
      <UnstyledButton
        className="more"
        aria-expanded={isOpen}
        aria-controls={controlsPanelId}
        onClick={() => setIsOpen(!isOpen)}
      >
        {swarmTexts.faults.title}
      </UnstyledButton>
      {hasFaults && <p className="status waiting">{swarmTexts.faults.on}</p>}
      <Stack
        ref={controlsPanel}
        id={controlsPanelId}
        display={isOpen ? undefined : 'none'}
        gap={6}
        mt={4}
      >
        <p className="dim">{swarmTexts.faults.help}</p>
        <NativeSelect
          label={swarmTexts.faults.slow}
          value={faults.slowMs}
          data={SLOWDOWNS_MS.map((ms) => ({
            value: String(ms),
            label: swarmTexts.faults.slowBy(ms),
          }))}
          onChange={({ currentTarget }) =>
            injectFaults({ ...faults, slowMs: Number(currentTarget.value) })
          }
        />
        <NativeSelect
          label={swarmTexts.faults.loss}
          value={faults.lossRate}
          data={LOSS_RATES.map((rate) => ({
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
