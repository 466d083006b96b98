import type { ShownRun } from '../base/state.ts'
import { getStageLabel } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import type { Participant } from '../record/cluster-view.ts'

export interface ParticipantStatus {
  text: string
  /** highlights a lost tab or a waiting worker; empty for everything else */
  tone: '' | 'lost' | 'waiting'
}

/**
 * Says what a worker or a tab is doing. A participant without a rank is a tab that is not in the
 * run.
 * @param waitingText names the worker that it is waiting for, if any
 */
export function describeParticipant(
  { rank, tab, lost, isJoining, simulated }: Participant,
  run: ShownRun | null,
  waitingText: string | null,
): ParticipantStatus {
  if (rank !== null && run?.phase === 'replay') return createPlainStatus(pageTexts.status.recorded)
  if (!simulated) {
    if (!tab) return { text: pageTexts.status.lost, tone: 'lost' }
    if (lost && !isJoining) return { text: pageTexts.status.out, tone: 'lost' }
    if (tab.preparing) return createPlainStatus(getStageLabel(tab.preparing.stage))
    if (isJoining) return createPlainStatus(pageTexts.status.joining)
    if (tab.busy) return createPlainStatus(pageTexts.status.busy)
    if (rank === null && tab.isOccupied) return createPlainStatus(pageTexts.status.occupied)
    if (rank === null && tab.sitsOut) return createPlainStatus(pageTexts.status.sitsOut)
  }
  if (!run || (rank === null && run.simulation)) return createPlainStatus(pageTexts.status.here)
  if (rank === null) return createPlainStatus(pageTexts.status.next)
  if (simulated && run.phase === 'preparing') return createPlainStatus(pageTexts.status.preparing)
  if (waitingText) return { text: waitingText, tone: 'waiting' }
  return createPlainStatus(phaseStatus[run.phase])
}

const createPlainStatus = (text: string): ParticipantStatus => ({ text, tone: '' })

const phaseStatus: Record<ShownRun['phase'], string> = {
  preparing: pageTexts.status.ready,
  running: pageTexts.status.training,
  paused: pageTexts.status.paused,
  finished: pageTexts.status.finished,
  stopped: pageTexts.status.stopped,
  failed: pageTexts.status.stopped,
  replay: pageTexts.status.recorded,
}
