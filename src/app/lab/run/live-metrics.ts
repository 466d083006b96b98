/*
 * Gives components the metrics of the run on screen, and throttles their redrawing so that the CPU
 * is left to training. The pause after a redraw is proportional to how long the redraw took.
 */

import { useEffect, useState } from 'react'
import { flushSync } from 'react-dom'
import {
  buildModel,
  getDataNouns,
  hasClients,
  isText,
  resolveInputFormat,
} from '../../../engine/index.ts'
import { formatRate } from '../../base/format.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { useLab } from '../store.ts'

/**
 * The pace during training. The browser's own rendering takes about three times as long again as
 * the drawing that is measured here.
 */
const LIVE_PACE = { minPauseMs: 250, maxPauseMs: 2_000, pausePerDrawingMs: 60 }
/**
 * A recording has the CPU to itself, and must follow the slider. Slow devices draw it less often,
 * so that the page still answers.
 */
const REPLAY_PACE = { minPauseMs: 100, maxPauseMs: 500, pausePerDrawingMs: 5 }
/**
 * The example for first visitors plays while the page is still opening, so it leaves most of the
 * time to that.
 */
const EXAMPLE_PACE = { minPauseMs: 250, maxPauseMs: 1_000, pausePerDrawingMs: 20 }
/**
 * If drawing takes longer than this, it continues in the next frame, so that the page stays
 * responsive.
 */
const FRAME_BUDGET_MS = 20

interface Snapshot {
  metrics: MetricsStore
  revision: number
}

/** The default revision, which changes with every event. */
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
    const draw = () => setSnapshot((before) => reuseSnapshot(before, takeSnapshot(getRevision)))
    const unsubscribe = useLab.subscribe((state, before) => {
      if (state.metricsVersion !== before.metricsVersion || state.metrics !== before.metrics)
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
 * Panels that need drawing. They are drawn together, because the browser's own work depends on the
 * number of frames, hardly on what changes in them.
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
  const { minPauseMs, maxPauseMs, pausePerDrawingMs } = replay ? replayPace : LIVE_PACE
  const pauseMs = Math.min(maxPauseMs, Math.max(minPauseMs, pausePerDrawingMs * lastDrawMs))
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

const reuseSnapshot = (before: Snapshot, current: Snapshot) =>
  before.metrics === current.metrics && before.revision === current.revision ? before : current

/**
 * Returns a function that formats the throughput of the run on screen. For text, it counts tokens,
 * because an example of such a run is a whole context window.
 */
export function useThroughputFormatter(): (imagesPerSecond: number) => string {
  const config = useLab(({ run }) => run?.config)
  if (!config) return formatRate
  if (!isText(config.dataset))
    return (perSecond) => formatRate(perSecond, getDataNouns(config.dataset).examples)
  const { imageShape, classNames } = resolveInputFormat(config)
  const { positions } = buildModel(config.model, { imageShape, classes: classNames.length })
  return (imagesPerSecond) => formatRate(imagesPerSecond * positions, 'tokens')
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
    // Nobody knows yet how long a round of its clients takes.
    if (hasClients(run.config) && metrics.isEmpty) return null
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
