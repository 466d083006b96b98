/*
 * With `batchSizes: by-speed`, workers measure their speed while they prepare. If some are slow,
 * the host sets a batch size for each worker. It then gives the *roster*, the list of the workers,
 * a new number, which makes them prepare again.
 */

import type { PeerId } from '../../../p2p/index.ts'
import { type RunStatus, readAbout } from '../plan.ts'
import { chooseBatchSizesBySpeed } from './straggler-batches.ts'

const MAX_NAMED_WORKERS = 8

/**
 * Asks the workers of a new run to measure their speed, by listing their `computers` in the status.
 * It does not if they may all be on one computer, or continue from saved states.
 */
export function requestSpeedMeasurement(
  status: RunStatus,
  tabs: readonly { id: PeerId; about: unknown }[],
): RunStatus {
  if (status.config.batchSizes !== 'by-speed' || status.restored) return status
  const computers = status.workers.map(({ id }) => {
    const { isLocal, browser, computer } = readAbout(tabs.find((tab) => tab.id === id)?.about)
    return isLocal ? 'local' : (browser ?? computer ?? 'headless')
  })
  return new Set(computers).size > 1 ? { ...status, computers } : status
}

/**
 * Returns the change that gives slow workers smaller batches, or null if the batches stay equal.
 * @param stepMs the time of a step on each worker
 */
export function shrinkSlowBatches(
  status: RunStatus,
  stepMs: (number | undefined)[],
): Partial<RunStatus> | null {
  const { computers, roster, workers } = status
  if (!computers || !stepMs.every((ms) => ms !== undefined)) return null
  const measurements = computers.map((computer, worker) => ({ computer, stepMs: stepMs[worker] }))
  const batchSizes = chooseBatchSizesBySpeed(status.config.batchSize, measurements)
  if (batchSizes === null) return null
  const config = { ...status.config, batchSizes, batchSizesMeasured: true }
  const smallerBatchTexts = batchSizes
    .split(',')
    .flatMap((size, worker) =>
      Number(size) < config.batchSize ? `${size} for ${workers[worker].name}` : [],
    )
  const message = `Slow devices get smaller batches than ${config.batchSize}: ${smallerBatchTexts.slice(0, MAX_NAMED_WORKERS).join(', ')}${smallerBatchTexts.length > MAX_NAMED_WORKERS ? ', and others' : ''}.`
  return { config, computers: undefined, roster: { ...roster, number: roster.number + 1 }, message }
}
