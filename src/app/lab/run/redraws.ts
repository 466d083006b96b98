/*
 * Throttles the redrawing of live panels. Drawing takes the CPU from training, and delays the
 * vectors that cross the page's main thread. The pause after a redraw is proportional to how long
 * the redraw took.
 */

import { flushSync } from 'react-dom'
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

/**
 * The panels that wait for the next redraw. They are drawn together, because the browser's rendering
 * cost depends mostly on the number of frames, not on how much changes in each.
 */
const waitingDraws = new Set<() => void>()
/**
 * The panels that the current redraw has not reached yet. None are added between its frames, or it
 * would never end while metrics arrive faster than they are drawn.
 */
const dueDraws = new Set<() => void>()
let pauseTimer: ReturnType<typeof setTimeout> | undefined
let nextFrame: 'none' | 'begins-redraw' | 'continues-redraw' = 'none'
let lastDrawEndedAtMs = Number.NEGATIVE_INFINITY
let lastDrawMs = 0

export function scheduleDraw(draw: () => void): void {
  if (!dueDraws.has(draw)) waitingDraws.add(draw)
  if (pauseTimer === undefined && nextFrame === 'none') beginPause()
}

export function cancelDraw(draw: () => void): void {
  waitingDraws.delete(draw)
  dueDraws.delete(draw)
}

/**
 * Draws all waiting panels in the next frame, so that they match what else changes on the screen
 * now.
 */
export function drawInNextFrame(): void {
  clearTimeout(pauseTimer)
  pauseTimer = undefined
  // In a hidden page, this waits until the page becomes visible.
  if (nextFrame === 'none') requestAnimationFrame(drawFrame)
  nextFrame = 'begins-redraw'
}

function beginPause(): void {
  const { replay } = useLab.getState()
  const replayPace = replay?.isExample ? EXAMPLE_PACE : REPLAY_PACE
  const { minPauseMs, maxPauseMs, pauseToDrawRatio } = replay ? replayPace : LIVE_PACE
  const pauseMs = Math.min(maxPauseMs, Math.max(minPauseMs, pauseToDrawRatio * lastDrawMs))
  lastDrawMs = 0
  pauseTimer = setTimeout(drawInNextFrame, lastDrawEndedAtMs + pauseMs - performance.now())
}

function drawFrame(): void {
  if (nextFrame === 'begins-redraw') {
    for (const draw of waitingDraws) dueDraws.add(draw)
    waitingDraws.clear()
  }
  nextFrame = 'continues-redraw'
  const startMs = performance.now()
  for (const draw of dueDraws) {
    dueDraws.delete(draw)
    flushSync(draw)
    if (performance.now() - startMs > FRAME_BUDGET_MS) break
  }
  lastDrawEndedAtMs = performance.now()
  lastDrawMs += lastDrawEndedAtMs - startMs
  if (dueDraws.size > 0) requestAnimationFrame(drawFrame)
  else {
    nextFrame = 'none'
    if (waitingDraws.size > 0) beginPause()
  }
}
