/*
 * What workers do when the roster has changed, because one has come, gone or lost its GPU. The
 * round that was under way has been rejected with `RosterChanged`, and has changed no vector.
 * Before training goes on, all members of the new roster *settle*:
 *
 *  1. They tell each other how they came into the roster, and agree on the step to continue from.
 *  2. Workers without a current model get the mean model of those that stayed.
 *  3. All get the same whitening filters and frozen BatchNorm statistics.
 *  4. The algorithm restores its invariants, such as the sum of the gradient trackers.
 */

import { findPartnerKind } from '../algorithms/index.ts'
import type { Communicator, RoundArray } from './communicator.ts'
import { runInterruptibly } from './interruptions.ts'
import type { JoinKind } from './trainer-options.ts'
import type { TrainerParts } from './trainer-parts.ts'

/** Workers send their join kind as its index in this list. */
const joinKindsOnWire: readonly JoinKind[] = ['stayed', 'returned', 'new', 'recovered']

/** What all workers of a new roster know after they have compared their progress. */
interface Agreement {
  /**
   * How each worker came into the roster, by rank: it `stayed`, `returned` with an old state, is
   * `new`, or has `recovered` from a lost GPU.
   */
  joinKinds: JoinKind[]
  /** The workers whose models count: those that stayed, or all if nobody did. */
  stayedRanks: number[]
  step: number
  /**
   * The first rank in `stayedRanks` that has already reached `step`. This worker is the *leader*.
   */
  leadingRank: number
  /** Whether any worker has seen the evaluation at which the run stops. */
  hasReachedTarget: boolean
}

type Averaging = (arrays: RoundArray[]) => Promise<void>

/** Settles with the other workers, and begins again whenever the roster changes meanwhile. */
export async function settleInRoster(parts: TrainerParts): Promise<void> {
  await restartForSecureAggregation(parts)
  while (!parts.progress.isStopped) {
    const outcome = await runInterruptibly(parts, () => settleOnce(parts))
    if (outcome !== 'interrupted') return
  }
}

async function settleOnce(parts: TrainerParts): Promise<void> {
  const { options, progress, device, modelState, gradients, contexts, clients } = parts
  const { communicator, config } = options
  await communicator.settle(progress.step)
  const agreement = await agreeOnStep(communicator, progress)
  progress.step = Math.min(agreement.step, config.steps)
  progress.hasReachedTarget = agreement.hasReachedTarget

  const copyFromLeader = createAveraging(communicator, [agreement.leadingRank])
  // With simulated clients, all workers hold identical state. Copy one, because averaging would
  // round it.
  const averageOverStayed = clients
    ? copyFromLeader
    : createAveraging(communicator, agreement.stayedRanks)
  await handOutModel(parts, agreement, averageOverStayed)
  await modelState.onRosterChange(progress.step, copyFromLeader)
  if (progress.joinKind !== 'stayed') gradients.skipBatchesUntil(progress.step)
  if (options.restartFrom && options.mayRepeatRounds) gradients.skipToUnknownBatch(progress.step)

  const context = contexts.createForSettling(progress.step, averageOverStayed)
  clients?.forgetClientStates()
  await device.current.algorithm.onRosterChange(
    /**
     * `makeEqualOnAllWorkers` averages with `averageOverStayed`. So with simulated clients, the algorithm's
     * averages also copy from the leader.
     */
    clients ? { ...context, average: context.makeEqualOnAllWorkers } : context,
  )
  progress.joinKind = 'stayed'
}

/**
 * With secure aggregation, no worker may send again what was in an unfinished sum: the difference
 * between the two sums would reveal the lost worker's part. So all go back to their last common
 * model.
 */
async function restartForSecureAggregation({
  options,
  progress,
  device,
  modelState,
  rounds,
  losses,
}: TrainerParts): Promise<void> {
  if (!options.restartFrom || progress.joinKind === 'new') return
  const commonModel = await modelState.findLastCommonModel(progress.step, rounds.lastAveragedModel)
  device.moveTo(await options.restartFrom(commonModel))
  losses.discardPending()
  // If the others have sent their losses already, the next sum would consist of this worker's.
  losses.takeTotal()
}

async function agreeOnStep(
  communicator: Communicator,
  ownProgress: TrainerParts['progress'],
): Promise<Agreement> {
  const [joinKindCodes, steps, targetFlags] = await gatherIntegers(communicator, [
    joinKindsOnWire.indexOf(ownProgress.joinKind),
    ownProgress.step,
    Number(ownProgress.hasReachedTarget),
  ])
  const joinKinds = joinKindCodes.map((code) => joinKindsOnWire[code])
  const allRanks = [...joinKinds.keys()]
  const stayedRanks = joinKinds.includes('stayed')
    ? allRanks.filter((rank) => joinKinds[rank] === 'stayed')
    : allRanks
  // A worker that has returned may have trained on alone, so its step does not count.
  const step = Math.max(...stayedRanks.map((rank) => steps[rank]))
  const leadingRank = stayedRanks.find((rank) => steps[rank] === step) ?? 0
  const hasReachedTarget = stayedRanks.some((rank) => targetFlags[rank] === 1)
  return { joinKinds, stayedRanks, step, leadingRank, hasReachedTarget }
}

/** An all-gather, done as an average in which each worker fills only the entry of its own rank. */
export async function gatherIntegers(
  communicator: Communicator,
  ownValues: number[],
): Promise<number[][]> {
  const { rank, size } = communicator
  const arrays = ownValues.map((value): RoundArray => {
    const values = new Float32Array(size)
    values[rank] = value
    return { kind: 'evaluation', values }
  })
  await communicator.average(arrays)
  return arrays.map(({ values }) => Array.from(values, (mean) => Math.round(mean * size)))
}

/**
 * Returns a function that averages over these ranks. Secure aggregation normally refuses to average
 * very few workers. Here it may (`isPublic`), because all workers have restarted from a model that
 * they all knew.
 */
function createAveraging(communicator: Communicator, ranks: number[]): Averaging {
  const subset = ranks.length === communicator.size ? undefined : ranks
  return (arrays) => communicator.average(arrays, subset, { isPublic: true })
}

async function handOutModel(
  { options, device, clients }: TrainerParts,
  { joinKinds, stayedRanks }: Agreement,
  average: Averaging,
): Promise<void> {
  const needsModel = joinKinds.map((joinKind, rank) => {
    if (clients || joinKind === 'new') return true
    // A stale model would pull the others back, unless the workers never exchange.
    const isStale = joinKind === 'returned' && !stayedRanks.includes(rank)
    return isStale && findPartnerKind(options.config) !== 'nobody'
  })
  if (!needsModel.some(Boolean)) return

  const { algorithm, runner } = device.current
  const { parameters, state } = await device.readSnapshot()
  const arrays: RoundArray[] = [{ kind: 'model', values: parameters }]
  if (state) arrays.push({ kind: 'state', values: state })
  await average(arrays)
  if (!needsModel[options.communicator.rank]) return
  algorithm.model.write(parameters)
  if (state) runner.state?.write(state)
}
