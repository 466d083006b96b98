/*
 * Decides which shards the dashboard shows: those of the run on screen, or a preview of the next
 * run's, which are computed from the settings in the form.
 */

import { useState } from 'react'
import { findUserData, usesClientSampling } from '../../../engine/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { isFollowingHostLesson } from '../../lab/lessons/position.ts'
import { getShownControls } from '../../lab/lessons/visit.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { countSimulatedWorkers } from '../../lab/run/check-run.ts'
import {
  type PlannedPartitionSettings,
  pickPartitionSettings,
  usePlannedPartition,
  usePlannedShards,
} from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import { findOwnRank, listShownWorkers } from '../../record/cluster-view.ts'

/** The partition of the training data in the run on screen, or in the next one. */
export interface ShardView {
  /** null for the next run */
  run: ShownRun | null
  /** null while the form is invalid */
  config: PlannedPartitionSettings | null
  /**
   * `shards[rank][class]` is a number of images, with a row for each client if there are any; null
   * while it is unknown
   */
  shards: number[][] | null
  /** why there are no shards, if that is known */
  problem: string | null
  workerNames: string[]
  /** rank of this tab's own worker; null without one */
  ownRank: number | null
  /**
   * Partitions the next run's data with another Dirichlet α; null while the user cannot choose it.
   */
  setAlpha: ((alpha: number) => void) | null
}

/**
 * Returns the shards to show. A run that is over stays on screen until the form describes other
 * shards. A recording (the phase `replay`) stays until the user changes α.
 */
export function useShardView(): ShardView {
  const run = useLab((state) => state.run)
  const room = useLab((state) => state.room)
  const simulatedWorkerCount = useLab(countSimulatedWorkers)
  const plannedPartition = usePlannedPartition()
  const lessonControls = useLab(getShownControls)
  const isFollowingLesson = useLab(isFollowingHostLesson)
  const isSimulated = simulatedWorkerCount !== null
  /** The id of the run that was on screen when the user last changed α. */
  const [supersededRunId, setSupersededRunId] = useState<string | null>(null)
  const isRunActive: boolean = isActive(run)
  const isOutdated =
    run?.phase === 'replay'
      ? supersededRunId === run.id
      : plannedPartition !== null && !usesPartition(run, plannedPartition)
  const shownRun = run && (isRunActive || !isOutdated) ? run : null
  const config = shownRun ? pickPartitionSettings(shownRun.config) : plannedPartition
  const isCrossDevice = config !== null && usesClientSampling(config)
  // The shards are computed from the settings unless an active run reports them. That is needed
  // because recordings may lack them, and a cross-device run does not report those of its clients.
  // They are also computed after a run has ended, so that the table does not jump when the α slider
  // first moves.
  const derivedPartition = usePlannedShards(
    isRunActive && shownRun?.shards && !isCrossDevice ? null : config,
  )
  const setAlpha = (alpha: number) => {
    setSupersededRunId(run?.id ?? null)
    setDraft({ ...useLab.getState().draft, alpha: String(alpha) })
  }
  const canSetAlpha =
    !isRunActive &&
    !isFollowingLesson &&
    !findUserData(config ?? {})?.staysWithOwners &&
    config?.partition.startsWith('dirichlet') === true &&
    (lessonControls?.includes('alpha') ?? true)
  return {
    run: shownRun,
    config,
    shards: isCrossDevice ? derivedPartition.shards : (shownRun?.shards ?? derivedPartition.shards),
    problem: derivedPartition.problem,
    workerNames: shownRun
      ? shownRun.workers.map(({ name }) => name)
      : listShownWorkers(room, null, simulatedWorkerCount).map(({ name }) => name),
    ownRank: findOwnRank({ room, run: shownRun, simulated: isSimulated }),
    setAlpha: canSetAlpha ? setAlpha : null,
  }
}

const usesPartition = (run: ShownRun | null, plannedPartition: PlannedPartitionSettings) =>
  run !== null &&
  JSON.stringify(pickPartitionSettings(run.config)) === JSON.stringify(plannedPartition)
