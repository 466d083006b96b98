import type { PeerId, Roster } from '../../p2p/index.ts'
import type { About, RoomPlan, RunStatus } from './plan.ts'
import type { RunState } from './run.ts'

/** An immutable snapshot of what this page knows about the runs of its room. */
export interface CoordinatorState extends Omit<RoomPlan, 'run'> {
  /** The run under way, or the last one; null without one. */
  run: RunState | null
  /** The workers that train now; null without a run. */
  roster: Roster | null
  /** True if this page trains in the run; otherwise it only watches. */
  participates: boolean
  /** The workers pause, or will pause, before this gradient step; null for no pause. */
  pauseAtStep: number | null
  /** What each tab in the room reports about itself. */
  tabs: ReadonlyMap<PeerId, About>
}

/** Turns the host's status of a run into the form that simulated runs have too. */
export function toRunState({
  run,
  config,
  phase,
  workers,
  roster,
  coming: invitedTabs,
  message,
  facts,
}: RunStatus): RunState {
  return {
    id: run,
    config,
    phase,
    workers: workers.map(({ id, name }) => ({
      id,
      name,
      lost: !roster.members.includes(id),
      coming: invitedTabs.some((tab) => tab.id === id),
    })),
    shards: facts?.shards ?? null,
    parameters: facts?.parameters ?? null,
    message,
    simulation: null,
  }
}
