/*
 * Trains the competing runs of a paper (a *race*) in threads of their own, so that they disturb
 * neither the room nor the dashboard. Nothing is stored, because the same settings give the same
 * curves again.
 */

import { findStepsToLoss, type WorkerEvent } from '../../cluster/index.ts'
import { type RunConfig, resolveStored } from '../../engine/index.ts'
import { PageWorker } from '../lab/threads/page-worker.ts'
import type { Race } from './findings.ts'

/** Few runs train at once, because each needs its own copy of the training images. */
const MAX_PARALLEL_RUNS = 2

/** An evaluation of the averaged model. */
export interface RacePoint {
  step: number
  accuracy: number
  loss: number | null
}

/**
 * Resolves when all runs are over, or the signal fires.
 * @param onCurve is called with the index of a run and its curve so far
 * @throws Error with the reason why a run has failed
 */
export async function trainRace(
  { runs, targetLoss }: Race,
  onCurve: (runIndex: number, curve: readonly RacePoint[]) => void,
  signal: AbortSignal,
): Promise<void> {
  const queue = [...runs.entries()]
  const trainQueuedRuns = async () => {
    for (let next = queue.shift(); next && !signal.aborted; next = queue.shift()) {
      const [index, { config }] = next
      const report = (curve: readonly RacePoint[]) => onCurve(index, curve)
      await trainRun(resolveStored(config).config, targetLoss, report, signal)
    }
  }
  await Promise.all(Array.from({ length: MAX_PARALLEL_RUNS }, trainQueuedRuns))
}

/** Ends after the last step, or as soon as the target loss is reached. */
async function trainRun(
  config: RunConfig,
  targetLoss: number | undefined,
  onCurve: (curve: readonly RacePoint[]) => void,
  signal: AbortSignal,
): Promise<void> {
  let thread: PageWorker | undefined
  let curve: RacePoint[] = []
  const hasEnded = () =>
    curve.at(-1)?.step === config.steps ||
    (targetLoss !== undefined && findStepsToLoss(curve, targetLoss) !== null)
  try {
    await new Promise<void>((resolve, reject) => {
      const onEvent = (event: WorkerEvent) => {
        if (event.type === 'ready') thread?.post({ type: 'go' })
        if (event.type === 'failed') reject(new Error(event.message))
        const points = readPoints(event)
        if (points.length === 0) return
        curve = [...curve, ...points]
        onCurve(curve)
        if (hasEnded()) resolve()
      }
      signal.addEventListener('abort', () => resolve())
      thread = new PageWorker({ onEvent, onDeath: (message) => reject(new Error(message)) })
      const datasetsUrl = new URL('datasets/', location.href).href
      thread.post({ type: 'simulate', run: 'paper-race', config, datasetsUrl })
    })
  } finally {
    thread?.close()
  }
}

function readPoints(event: WorkerEvent): RacePoint[] {
  if (event.type !== 'metrics') return []
  return event.events.flatMap((metric) =>
    metric.type === 'evaluation' && metric.rank === 0 && metric.averagedAccuracy !== null
      ? { step: metric.step, accuracy: metric.averagedAccuracy, loss: metric.averagedLoss }
      : [],
  )
}
