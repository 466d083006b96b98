/*
 * Starts, stops and saves a prepared worker. It also tells the worker's trainer and exchange of a
 * new *roster*, the list of the workers that train now.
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
  /** What a checkpoint records of the data, so that it cannot be continued on other data. */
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
  let lastRepeatedEvaluation = Promise.resolve()

  async function repeatFinalEvaluation(): Promise<void> {
    // An earlier call may already have evaluated with the newest roster. The exchange is then
    // `settled`: it has agreed with the other workers on that roster.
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
      // `start` is the run's initial model, which every later checkpoint must have too.
      if (savedState?.start && isFirstPart) state.start = savedState.start
      if (dataIdentity.examples) state.examples = dataIdentity.examples
      if (dataIdentity.datasetCopy) state.datasetCopy = dataIdentity.datasetCopy
      /** The usual norms of received vectors, by which implausible ones are detected. */
      state.heard = exchange.saveGuardState()
      return state
    },
    changeRoster(roster, reason) {
      exchange.changeRoster(roster)
      trainer.onRosterChange()
      const memberCount = roster.members.length
      const notice = describeRosterChange(config, memberCount, reason)
      // In metrics files, a roster is called a view.
      onEvent({
        type: 'view',
        rank: worker,
        step: trainer.steps,
        view: roster.number,
        members: memberCount,
        message: notice,
      })
      // The others may still be in their final evaluation, which needs every worker.
      if (hasFinished) lastRepeatedEvaluation = lastRepeatedEvaluation.then(repeatFinalEvaluation)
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
function describeRosterChange(config: RunConfig, workerCount: number, reason: string): string {
  const fallback = findFallbackTopology(config, workerCount)
  const topologyNote =
    fallback && workerCount > 1
      ? `The topology does not exist for ${workerCount} workers, so they gossip on a ${fallback}.`
      : ''
  const robustnessNote = warnOfWeakenedDefense({
    ...config,
    workers: workerCount,
    topology: fallback ?? config.topology,
  })
  return [reason, topologyNote, robustnessNote].filter(Boolean).join(' ')
}
