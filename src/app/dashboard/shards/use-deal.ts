import { useState } from 'react'
import { hasClients, userDataOf } from '../../../engine/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { followsLesson } from '../../lab/lessons/position.ts'
import { shownControls } from '../../lab/lessons/visit.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { countSimulatedWorkers } from '../../lab/run/check-run.ts'
import {
  getPartitionChoice,
  type PlannedPartition,
  usePlannedPartition,
  usePlannedShards,
} from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import { ownRank, workersOf } from '../../record/cluster-view.ts'

/** Who has which images, in the run on screen or in the next one. */
export interface Deal {
  /** null for the next run */
  run: ShownRun | null
  /** null while the form is invalid */
  config: PlannedPartition | null
  /**
   * `shards[rank][class]` is a number of images, with a row for each client if there are any; null
   * while it is unknown
   */
  shards: number[][] | null
  /** why there are none, if that is known */
  problem: string | null
  names: string[]
  /** rank of this tab's own worker; null without one */
  own: number | null
  /** Deals the images of the next run with another α; null while the user cannot choose it. */
  deals: ((alpha: number) => void) | null
}

/** A run that is over stays on screen until the form describes other shards. */
export function useDeal(): Deal {
  const run = useLab((state) => state.run)
  const room = useLab((state) => state.room)
  const plannedWorkers = useLab(countSimulatedWorkers)
  const planned = usePlannedPartition()
  const controls = useLab(shownControls)
  const follows = useLab(followsLesson)
  const simulated = plannedWorkers !== null
  /** The run after which the user has dealt anew. */
  const [before, setBefore] = useState<string | null>(null)
  const active: boolean = isActive(run)
  const isOutdated =
    run?.phase === 'replay' ? before === run.id : planned !== null && !isSameAs(run, planned)
  const shown = run && (active || !isOutdated) ? run : null
  const config = shown ? getPartitionChoice(shown.config) : planned
  // Recordings may lack the shards, which follow from the settings. After a run they are known
  // before the first move of the slider, so that the table stays where it is.
  // Workers have the pictures of all clients, and what each client has follows from the settings.
  const isOfClients = config !== null && hasClients(config)
  const derived = usePlannedShards(active && shown?.shards && !isOfClients ? null : config)
  const deal = (alpha: number) => {
    setBefore(run?.id ?? null)
    setDraft({ ...useLab.getState().draft, alpha: String(alpha) })
  }
  const mayDeal =
    !active &&
    !follows &&
    !userDataOf(config ?? {})?.staysWithOwners &&
    config?.partition.startsWith('dirichlet') === true &&
    (controls?.includes('alpha') ?? true)
  return {
    run: shown,
    config,
    shards: isOfClients ? derived.shards : (shown?.shards ?? derived.shards),
    problem: derived.problem,
    names: shown
      ? shown.workers.map(({ name }) => name)
      : workersOf(room, null, plannedWorkers).map(({ name }) => name),
    own: ownRank({ room, run: shown, simulated }),
    deals: mayDeal ? deal : null,
  }
}

const isSameAs = (run: ShownRun | null, planned: PlannedPartition) =>
  run !== null && JSON.stringify(getPartitionChoice(run.config)) === JSON.stringify(planned)
