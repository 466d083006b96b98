/*
 * Starts, stops and saves a prepared worker, and tells its trainer and its exchange of a new
 * roster.
 */

import {
  type RunConfig,
  type Trainer,
  type WorkerBatches,
  type WorkerState,
  warnOfWeakenedDefense,
} from '../../engine/index.ts'
import { findFallbackTopology } from './partners.ts'
import type { NumberedWorkerOptions, RunWorker, TrainingFacts } from './types.ts'
import type { WorkerExchange } from './worker-exchange.ts'

export interface PreparedWorker {
  trainer: Trainer
  facts: TrainingFacts
  /** What a checkpoint records of the data, so that it continues only on the same. */
  dataIdentity: Pick<WorkerState, 'examples' | 'datasetCopy'>
  previewExamples: ReturnType<WorkerBatches['listPreviewExamples']>
}

export function createWorkerControls(
  { config, worker, from: savedState, onEvent, onInsight, onFailure }: NumberedWorkerOptions,
  exchange: WorkerExchange,
  { trainer, facts, dataIdentity, previewExamples }: PreparedWorker,
): RunWorker {
  let isStopping = false
  let hasFinished = false
  let lastRepetition = Promise.resolve()

  async function repeatFinalEvaluation(): Promise<void> {
    // The repetition before this one may already have settled in the newest roster.
    if (isStopping || exchange.settled) return
    try {
      await trainer.repeatFinalEvaluation()
    } catch (error) {
      if (!isStopping) onFailure?.(error)
    }
  }

  return {
    facts,
    get steps() {
      return trainer.steps
    },
    async run() {
      onInsight?.({ type: 'pictures', rank: worker, ...previewExamples })
      try {
        hasFinished = await trainer.run()
      } catch (error) {
        // Stopping closes the exchange, which rejects the current round.
        if (!isStopping) throw error
      }
      return hasFinished
    },
    runUntil: (step) => trainer.runUntil(step),
    async save(part) {
      const state = await trainer.save(part)
      const isFirstPart = part === undefined || part === 0
      if (savedState?.start && isFirstPart) state.start = savedState.start
      if (dataIdentity.examples) state.examples = dataIdentity.examples
      if (dataIdentity.datasetCopy) state.datasetCopy = dataIdentity.datasetCopy
      state.heard = exchange.saveGuardState()
      return state
    },
    changeRoster(roster, reason) {
      exchange.changeRoster(roster)
      trainer.onRosterChange()
      const members = roster.members.length
      const notice = describeRosterChange(config, members, reason)
      // In metrics files, a roster is called a view.
      onEvent({
        type: 'view',
        rank: worker,
        step: trainer.steps,
        view: roster.number,
        members,
        message: notice,
      })
      // The others may still be in their final evaluation, which needs every worker.
      if (hasFinished) lastRepetition = lastRepetition.then(repeatFinalEvaluation)
    },
    stop() {
      isStopping = true
      trainer.stop()
      exchange.close()
    },
    dispose() {
      isStopping = true
      exchange.close()
      trainer.dispose()
    },
  }
}

/** Adds what the new number of workers means for the topology and for robust aggregation. */
function describeRosterChange(config: RunConfig, workers: number, reason: string): string {
  const fallback = findFallbackTopology(config, workers)
  const topologyNote =
    fallback && workers > 1
      ? `The topology does not exist for ${workers} workers, so they gossip on a ${fallback}.`
      : ''
  const robustnessNote = warnOfWeakenedDefense({
    ...config,
    workers,
    topology: fallback ?? config.topology,
  })
  return [reason, topologyNote, robustnessNote].filter(Boolean).join(' ')
}
