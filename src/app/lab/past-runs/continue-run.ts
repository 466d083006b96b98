/*
 * Continues a run from a checkpoint, and puts its earlier metrics back into the charts. *Extras*
 * are optional features that may supply a run's user data, and a run's *insight* is its sample
 * predictions and generated texts.
 */

import { RunRefused } from '../../../cluster/index.ts'
import { takeRunLock } from '../../base/locks.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { EMPTY_INSIGHT } from '../../record/predictions/recorded-insight.ts'
import type { InterruptedRun, LaunchRequest, RunActions } from '../action-types.ts'
import { leaveStartPage } from '../page-actions.ts'
import { useInsight } from '../predictions/insight-store.ts'
import { showMetrics } from '../run/run-on-screen.ts'
import type { SimulatedRun } from '../run/simulated-run.ts'
import { addToLog, useLab } from '../store.ts'
import { truncateMetrics, useInterruptedRun } from './interrupted.ts'
import { loadDatabase } from './open-archive.ts'
import { readRunFile } from './run-files.ts'
import { loadRecording } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

export async function continueFromFile(file: File, launch: RunActions['launch']): Promise<void> {
  const { checkpoint, metrics } = await readRunFile(file)
  const { config, workers: workerStates } = checkpoint
  // Workers can join only a run in tabs, so only tabs can continue them.
  const hasJoinedWorkers = workerStates.length > config.workers
  const simulated = !hasJoinedWorkers && (checkpoint.simulated || useLab.getState().simulated)
  const earlierEvents = metrics.events()
  await launch({ config, simulated, kind: 'continued', savedWorkers: workerStates, earlierEvents })
  leaveStartPage()
  showMetrics(metrics)
  addToLog(
    'info',
    pastRunTexts.checkpoint.opened(file.name, formatStep(config, workerStates[0].steps)),
  )
}

/**
 * Continues a stored run with simulated workers.
 */
export async function continueSimulated(
  interruptedRun: InterruptedRun,
  simulation: SimulatedRun,
  applyExtras: (request: LaunchRequest) => Promise<LaunchRequest>,
): Promise<void> {
  const { run, step } = interruptedRun
  const { metrics, insight } = await loadRecording(run)
  const { userExamples } = await applyExtras({
    config: run.config,
    simulated: true,
    kind: 'continued',
    earlierShards: run.shards,
  })
  // Every tab of this browser offers to continue the run, and the lock lets only one of them do it.
  const releaseLock = await takeRunLock(run.id)
  if (!releaseLock) {
    useInterruptedRun.setState({ interrupted: null })
    throw new RunRefused(pastRunTexts.interrupted.alreadyContinued)
  }
  try {
    if (interruptedRun.wasInTabs)
      await (await loadDatabase()).checkpoints.copyForSimulation(interruptedRun)
    simulation.continue(interruptedRun, releaseLock, userExamples)
  } catch (error) {
    releaseLock()
    throw error
  }
  useInterruptedRun.setState({ interrupted: null })
  // The steps after the checkpoint will be measured again.
  showMetrics(truncateMetrics(metrics, step))
  useInsight.setState({
    runId: run.id,
    insight: insight ?? EMPTY_INSIGHT,
    models: new Map(),
    clients: new Map(),
  })
  addToLog('info', pastRunTexts.checkpoint.opened(run.name, formatStep(run.config, step)))
}
