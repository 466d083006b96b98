/* The objects with which a `Trainer` works, and that it shares with the files that assist it. */

import { LabError } from '../base/errors.ts'
import { explainDivergence } from '../protection/attacks.ts'
import { findDifferentialPrivacy } from '../protection/privacy.ts'
import { getProgressUnit } from '../settings/fields/clients.ts'
import { BatchGradients } from './batch-gradients.ts'
import { ClientRounds } from './client-rounds.ts'
import { Counters, type Totals } from './counters.ts'
import { PendingLosses } from './losses.ts'
import { ModelState } from './model-state.ts'
import { RecoverableDevice } from './recoverable-device.ts'
import { MetricReporter } from './reports.ts'
import { RoundRunner } from './round-runner.ts'
import { StepContexts, type StepParts } from './step-contexts.ts'
import type { JoinKind, TrainerOptions } from './trainer-options.ts'

export interface TrainerParts extends StepParts {
  progress: {
    /** The number of gradient steps so far, which is also the index of the next one. */
    step: number
    /** Whether the worker has stayed in the run, has returned to it, or is new. */
    joinKind: JoinKind
    isStopped: boolean
    /** Set once a run that stops at its target accuracy has it. */
    hasReachedTarget: boolean
  }
  contexts: StepContexts
  reporter: MetricReporter
  /** Null unless the run simulates clients. */
  clients: ClientRounds | null
}

export function createTrainerParts(options: TrainerOptions): TrainerParts {
  const { savedState, joinsAs = 'stayed' } = options
  // `restartFrom` is given only with secure aggregation, which alone restarts workers from an
  // earlier model.
  const hasSecureAggregation = options.restartFrom !== null
  // A worker that returns to a run has trained its model alone. A secure sum with few others would
  // reveal that model, so the worker drops it and joins as a new one.
  const joinKind = hasSecureAggregation && joinsAs === 'returned' ? 'new' : joinsAs
  const progress = {
    step: savedState?.steps ?? 0,
    joinKind,
    isStopped: false,
    hasReachedTarget: false,
  }

  const device = new RecoverableDevice(options.device, options.recovery)
  const counters = new Counters(options.communicator, findEarlierTotals(options))
  const losses = createPendingLosses(options, device)
  const modelState = new ModelState(options, device)
  const gradients = new BatchGradients(options, device, losses)
  const rounds = new RoundRunner(options, device, losses)
  if (savedState && hasSecureAggregation && joinKind === 'stayed')
    rounds.lastAveragedModel = {
      parameters: savedState.algorithm.vectors.model,
      state: savedState.modelState,
    }

  const stepParts = { options, device, counters, losses, modelState, gradients, rounds }
  const contexts = new StepContexts(stepParts)
  const clients = options.clients
    ? new ClientRounds(stepParts, options.clients, contexts, () => progress.isStopped)
    : null
  return {
    ...stepParts,
    progress,
    contexts,
    clients,
    reporter: new MetricReporter(options, counters),
  }
}

/**
 * Returns the counts from which a restored worker continues. It may have gone on sending after its
 * state was saved, so `sentBefore`, which the room's host has recorded, wins if it is higher.
 */
function findEarlierTotals({ savedState, sentBefore }: TrainerOptions): Totals | undefined {
  const savedTotals = savedState?.totals
  if (!sentBefore || sentBefore.payloadBytes <= (savedTotals?.sent.payload ?? 0)) return savedTotals
  const sent = {
    payload: sentBefore.payloadBytes,
    framing: sentBefore.framingBytes,
    control: savedTotals?.sent.control ?? 0,
    byKind: sentBefore.payloadByKind,
  }
  return {
    seconds: 0,
    otherMs: 0,
    serverScalars: { up: 0, down: 0 },
    waitedForMs: {},
    ...savedTotals,
    sent,
  }
}

function createPendingLosses(
  { worker, config }: TrainerOptions,
  device: RecoverableDevice,
): PendingLosses {
  return new PendingLosses({
    async readLoss() {
      const loss = await device.current.runner.loss()
      // With differential privacy the loss must stay secret. Even ending the run on a loss that is
      // not finite would reveal something.
      return findDifferentialPrivacy(config) ? 0 : loss
    },
    createDivergenceError(step, loss) {
      const symptom =
        loss === undefined
          ? `the model of worker ${worker} has values that are not finite`
          : `the loss of worker ${worker} is ${loss}`
      return new LabError(
        'diverged',
        `${symptom} at ${getProgressUnit(config)} ${step}: ${explainDivergence(config)}`,
      )
    },
  })
}
