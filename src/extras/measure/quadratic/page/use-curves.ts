/*
 * Computes and caches the curves of the quadratic experiment for its page. A curve is one
 * algorithm's distance to the optimum over the steps, for one k of top-k sparsification.
 */

import { startTransition, useEffect, useRef, useState } from 'react'
import { type Curve, listExperimentCurves, runCurve } from '../curve.ts'
import type { Experiment } from '../experiment.ts'

/**
 * A curve and its experiment. While a new experiment is computed, the old curves stay on screen.
 */
export interface ShownCurve {
  experiment: Experiment
  curve: Curve
}

/**
 * Computation starts this long after a change, so that it does not start at every position of a
 * dragged slider.
 */
const DEBOUNCE_MS = 120
const MAX_CACHED_CURVES = 100

interface CurvesState {
  shownCurves: ShownCurve[]
  isBusy: boolean
}

const getCurveName = ({ method, k }: Pick<Curve, 'method' | 'k'>) => `${method} ${k}`

/** Returns a cache key made of everything that a curve depends on. */
function getCacheKey(
  { preset, beta, learningRate, steps, seed }: Experiment,
  curve: Pick<Curve, 'method' | 'k'>,
): string {
  return JSON.stringify([preset, beta, learningRate, steps, seed, getCurveName(curve)])
}

/**
 * Returns the curves of an experiment, in the order in which it lists them. Each appears as soon as
 * it is computed.
 * @param experiment null keeps the current curves
 */
export function useCurves(experiment: Experiment | null): CurvesState {
  const cacheRef = useRef(new Map<string, ShownCurve>())
  const [state, setState] = useState<CurvesState>({ shownCurves: [], isBusy: true })
  useEffect(() => {
    if (!experiment) return
    const requestedCurves = listExperimentCurves(experiment)
    const cache = cacheRef.current
    // React renders a transition with low priority, so drawing does not block the controls.
    const publishCurves = (isBusy: boolean) =>
      startTransition(() =>
        setState(({ shownCurves }) => ({
          isBusy,
          shownCurves: requestedCurves.flatMap((curve) => {
            const staleCurve = shownCurves.find(
              (shownCurve) =>
                shownCurve.experiment.preset === experiment.preset &&
                getCurveName(shownCurve.curve) === getCurveName(curve),
            )
            return cache.get(getCacheKey(experiment, curve)) ?? staleCurve ?? []
          }),
        })),
      )
    const missingCurves = requestedCurves.filter(
      (curve) => !cache.has(getCacheKey(experiment, curve)),
    )
    publishCurves(missingCurves.length > 0)
    if (missingCurves.length === 0) return
    const controller = new AbortController()
    const compute = async () => {
      for (const [i, curve] of missingCurves.entries()) {
        const computedCurve = await runCurve(experiment, curve, controller.signal)
        if (controller.signal.aborted) return
        cache.set(getCacheKey(experiment, curve), { experiment, curve: computedCurve })
        // A Map iterates in the order of insertion, so the oldest curves are evicted first.
        for (const oldestKey of cache.keys())
          if (cache.size > MAX_CACHED_CURVES) cache.delete(oldestKey)
        publishCurves(i + 1 < missingCurves.length)
      }
    }
    const timer = setTimeout(() => {
      compute().catch((error: unknown) => {
        // An aborted computation is no error. All other errors go to the page's console.
        if (!controller.signal.aborted) reportError(error)
      })
    }, DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      controller.abort()
    }
  }, [experiment])
  return state
}
