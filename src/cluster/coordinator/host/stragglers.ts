/*
 * With `batchSizes: by-speed`, workers measure their speed while they prepare. If some are slow,
 * the host lists all batches, and they prepare again.
 */

import type { PeerId } from '../../../p2p/index.ts'
import { type RunStatus, readAbout } from '../plan.ts'
import { chooseBatchSizesBySpeed } from './straggler-batches.ts'

/** Asks the workers of a new run to measure, unless all may be on one computer. */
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

/** @param stepMs what each worker has measured. Returns null if the batches stay equal. */
export function shrinkSlowBatches(
  status: RunStatus,
  stepMs: (number | undefined)[],
): Partial<RunStatus> | null {
  const { computers, roster, workers } = status
  if (!computers || !stepMs.every((ms) => ms !== undefined)) return null
  const measured = computers.map((computer, worker) => ({ computer, stepMs: stepMs[worker] }))
  const batchSizes = chooseBatchSizesBySpeed(status.config.batchSize, measured)
  if (batchSizes === null) return null
  const config = { ...status.config, batchSizes, batchSizesMeasured: true }
  const slow = batchSizes
    .split(',')
    .flatMap((size, worker) =>
      Number(size) < config.batchSize ? `${size} for ${workers[worker].name}` : [],
    )
  const message = `Slow devices get smaller batches than ${config.batchSize}: ${slow.slice(0, 8).join(', ')}${slow.length > 8 ? ', and others' : ''}.`
  return { config, computers: undefined, roster: { ...roster, number: roster.number + 1 }, message }
}
