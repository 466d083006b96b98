/*
 * Gives components the metrics of the run on screen, and throttles their redrawing so that the CPU
 * is left to training. The pause after a redraw is proportional to how long the redraw took.
 */

import { useEffect, useState } from 'react'
import { flushSync } from 'react-dom'
import {
  buildModel,
  getDataNouns,
  isText,
  resolveInputFormat,
  usesClientSampling,
} from '../../../engine/index.ts'
import { formatRate } from '../../base/format.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { useLab } from '../store.ts'

/**
 * How often to redraw during training. The pause is `pauseToDrawRatio` times the duration of the
 * last redraw, within the two limits. The factor is large because the browser's own rendering adds
 * about three times the duration that is measured here.
 */
const LIVE_PACE = { minPauseMs: 250, maxPauseMs: 2_000, pauseToDrawRatio: 60 }
/**
 * How often to redraw while a stored run is replayed. No training needs the CPU then, and the
 * charts must follow the slider.
 */
const REPLAY_PACE = { minPauseMs: 100, maxPauseMs: 500, pauseToDrawRatio: 5 }
/**
 * How often to redraw the example run that first-time visitors see. It plays while the page is
 * still loading, which needs most of the CPU.
 */
const EXAMPLE_PACE = { minPauseMs: 250, maxPauseMs: 1_000, pauseToDrawRatio: 20 }
/**
 * If drawing takes longer than this, it continues in the next frame, so that the page stays
 * responsive.
 */
const FRAME_BUDGET_MS = 20

interface Snapshot {
  metrics: MetricsStore
  revision: number
}

/**
 * A *revision* is a number that changes whenever a component must be redrawn. This default one
 * changes with every event.
 */
const countAllEvents = (metrics: MetricsStore) => metrics.receivedEventCount

/**
 * Returns the metrics of the run on screen, and renders the component again when their revision has
 * changed.
 */
export function useLiveMetrics(
  getRevision: (metrics: MetricsStore) => number = countAllEvents,
): Snapshot {
  const [snapshot, setSnapshot] = useState(() => takeSnapshot(getRevision))
  useEffect(() => {
    const draw = () => setSnapshot((previous) => reuseSnapshot(previous, takeSnapshot(getRevision)))
    const unsubscribe = useLab.subscribe((state, previous) => {
      if (state.metricsVersion !== previous.metricsVersion || state.metrics !== previous.metrics)
        scheduleDraw(draw)
    })
    // Metrics may have arrived between the first drawing and this subscription.
    scheduleDraw(draw)
    return () => {
      pendingDraws.delete(draw)
      unsubscribe()
    }
  }, [getRevision])
  return snapshot
}

/**
 * The redraws that are waiting. They are done together, because the browser's rendering cost
 * depends mostly on the number of frames, not on how much changes in each.
 */
const pendingDraws = new Set<() => void>()
let pauseTimer: ReturnType<typeof setTimeout> | null = null
let isFrameRequested = false
let lastDrawEndedAtMs = Number.NEGATIVE_INFINITY
let lastDrawMs = 0

function scheduleDraw(draw: () => void): void {
  pendingDraws.add(draw)
  if (pauseTimer !== null || isFrameRequested) return
  const { replay } = useLab.getState()
  const replayPace = replay?.isExample ? EXAMPLE_PACE : REPLAY_PACE
  const { minPauseMs, maxPauseMs, pauseToDrawRatio } = replay ? replayPace : LIVE_PACE
  const pauseMs = Math.min(maxPauseMs, Math.max(minPauseMs, pauseToDrawRatio * lastDrawMs))
  lastDrawMs = 0
  pauseTimer = setTimeout(drawInNextFrame, lastDrawEndedAtMs + pauseMs - performance.now())
}

/**
 * Draws all waiting panels in the next frame, so that they match what else changes on the screen
 * now.
 */
export function drawInNextFrame(): void {
  if (pauseTimer !== null) clearTimeout(pauseTimer)
  pauseTimer = null
  if (isFrameRequested) return
  isFrameRequested = true
  // In a hidden page, this waits until the page becomes visible.
  requestAnimationFrame(flushPendingDraws)
}

function flushPendingDraws(): void {
  isFrameRequested = false
  const startMs = performance.now()
  for (const draw of pendingDraws) {
    pendingDraws.delete(draw)
    flushSync(draw)
    if (performance.now() - startMs > FRAME_BUDGET_MS) break
  }
  lastDrawEndedAtMs = performance.now()
  lastDrawMs += lastDrawEndedAtMs - startMs
  if (pendingDraws.size > 0) drawInNextFrame()
}

function takeSnapshot(getRevision: (metrics: MetricsStore) => number): Snapshot {
  const { metrics } = useLab.getState()
  return { metrics, revision: getRevision(metrics) }
}

const reuseSnapshot = (previous: Snapshot, current: Snapshot) =>
  previous.metrics === current.metrics && previous.revision === current.revision
    ? previous
    : current

/**
 * Returns a function that formats the throughput of the run on screen. For text, it counts tokens,
 * because an example of such a run is a whole context window.
 */
export function useThroughputFormatter(): (examplesPerSecond: number) => string {
  const config = useLab(({ run }) => run?.config)
  if (!config) return formatRate
  if (!isText(config.dataset))
    return (perSecond) => formatRate(perSecond, getDataNouns(config.dataset).examples)
  const { imageShape, classNames } = resolveInputFormat(config)
  const { positions: tokensPerExample } = buildModel(config.model, {
    imageShape,
    classes: classNames.length,
  })
  return (examplesPerSecond) => formatRate(examplesPerSecond * tokensPerExample, 'tokens')
}

/** A run is stale if no metric has arrived for this time plus the duration of this many steps. */
const STALE_MS = 6_000
const STALE_STEPS = 4

/**
 * Returns the whole seconds since the last metric of a stale run, or null while metrics arrive as
 * expected.
 */
export function useStaleSeconds(): number | null {
  return useLab(({ run, metrics, nowMs, lastActivityAtMs }) => {
    if (run?.phase !== 'running' || lastActivityAtMs === 0) return null
    // In a cross-device run, the duration of a round is unknown until the first metric arrives.
    if (usesClientSampling(run.config) && metrics.isEmpty) return null
    const silentMs = nowMs - lastActivityAtMs
    return silentMs > STALE_MS + STALE_STEPS * findSlowestStepMs(metrics)
      ? Math.floor(silentMs / 1_000)
      : null
  })
}

/** Returns how long the slowest worker took for its last step. */
function findSlowestStepMs(metrics: MetricsStore): number {
  return Math.max(
    0,
    ...metrics
      .listWorkers()
      .map(({ steps }) =>
        steps.length > 0 ? steps.last('computeMs') + steps.last('exchangeMs') : 0,
      ),
  )
}
