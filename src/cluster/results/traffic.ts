/*
 * The one definition of a run's bytes. *Upload* is what a worker sends for training: its vectors
 * (payload) and their headers (framing). It leaves out what the worker receives, and *control
 * messages*, which serve the room, the charts and evaluations. *Per worker* is the mean over all
 * workers that have taken part, so one that has left counts with what it had sent.
 */

import { type FinishedEvent, type MetricEvent, sum } from '../../engine/index.ts'

/** A report of a worker with the bytes that it has sent so far. */
export interface UploadReport {
  rank: number
  step: number
  payloadBytes: number
  framingBytes: number
}

export const countUpload = ({ payloadBytes, framingBytes }: Omit<UploadReport, 'rank' | 'step'>) =>
  payloadBytes + framingBytes

/**
 * Returns the upload per worker up to a step.
 * @param events for each worker, at least its last step or evaluation until then
 */
export function computeUploadPerWorker(
  events: readonly MetricEvent[],
  lastStep = Number.POSITIVE_INFINITY,
): number {
  const uploadByRank = new Map<number, number>()
  for (const event of events) {
    if (event.type !== 'step' && event.type !== 'evaluation') continue
    const upload = event.step <= lastStep ? countUpload(event) : 0
    uploadByRank.set(event.rank, Math.max(upload, uploadByRank.get(event.rank) ?? 0))
  }
  return sum(uploadByRank.values()) / Math.max(1, uploadByRank.size)
}

/**
 * Returns the bytes that all workers, or all clients, would have sent to a server as float32. Null
 * until a worker has finished.
 */
export const countServerBytes = (finishedEvents: readonly FinishedEvent[]): number | null =>
  finishedEvents.length === 0
    ? null
    : Float32Array.BYTES_PER_ELEMENT *
      sum(finishedEvents.map(({ serverScalars }) => serverScalars.up))
