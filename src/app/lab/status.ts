import type { ShownRun } from '../base/state.ts'
import { stageText } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import type { Participant } from '../record/cluster-view.ts'

export interface Status {
  text: string
  /** highlights a lost tab or a waiting worker; empty for everything else */
  tone: '' | 'lost' | 'waiting'
}

/**
 * What a worker or a tab is doing.
 * @param waiting text that names the worker it is waiting for, if any
 */
export function describeParticipant(
  { rank, tab, lost, coming, simulated }: Participant,
  run: ShownRun | null,
  waiting: string | null,
): Status {
  if (rank !== null && run?.phase === 'replay') return createPlainStatus(pageTexts.status.recorded)
  if (!simulated) {
    if (!tab) return { text: pageTexts.status.lost, tone: 'lost' }
    if (lost && !coming) return { text: pageTexts.status.out, tone: 'lost' }
    if (tab.preparing) return createPlainStatus(stageText(tab.preparing.stage))
    if (coming) return createPlainStatus(pageTexts.status.coming)
    if (tab.busy) return createPlainStatus(pageTexts.status.busy)
    if (rank === null && tab.isOccupied) return createPlainStatus(pageTexts.status.occupied)
    if (rank === null && tab.sitsOut) return createPlainStatus(pageTexts.status.sitsOut)
  }
  if (!run || (rank === null && run.simulation)) return createPlainStatus(pageTexts.status.here)
  if (rank === null) return createPlainStatus(pageTexts.status.next)
  if (simulated && run.phase === 'preparing') return createPlainStatus(pageTexts.status.preparing)
  if (waiting) return { text: waiting, tone: 'waiting' }
  return createPlainStatus(phaseStatus[run.phase])
}

const createPlainStatus = (text: string): Status => ({ text, tone: '' })

const phaseStatus: Record<ShownRun['phase'], string> = {
  preparing: pageTexts.status.ready,
  running: pageTexts.status.training,
  paused: pageTexts.status.paused,
  finished: pageTexts.status.finished,
  stopped: pageTexts.status.stopped,
  failed: pageTexts.status.stopped,
  replay: pageTexts.status.recorded,
}
