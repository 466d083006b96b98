import { startTransition, useEffect, useRef, useState } from 'react'
import { type Curve, curvesOf, runCurve } from '../curve.ts'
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
const SETTLE_MS = 120
const MAX_KEPT = 100

const nameOf = ({ method, k }: Pick<Curve, 'method' | 'k'>) => `${method} ${k}`

/** A key made of everything that a curve depends on. */
function keyOf(
  { preset, beta, learningRate, steps, seed }: Experiment,
  curve: Pick<Curve, 'method' | 'k'>,
): string {
  return JSON.stringify([preset, beta, learningRate, steps, seed, nameOf(curve)])
}

/**
 * The curves of an experiment, in its order, as soon as each is computed.
 * @param experiment null keeps the curves that are there
 */
export function useCurves(experiment: Experiment | null): { shown: ShownCurve[]; busy: boolean } {
  const kept = useRef(new Map<string, ShownCurve>())
  const [state, setState] = useState<{ shown: ShownCurve[]; busy: boolean }>({
    shown: [],
    busy: true,
  })
  useEffect(() => {
    if (!experiment) return
    const wanted = curvesOf(experiment)
    const keep = kept.current
    // A transition lets drawing give way to the controls, as computing does.
    const show = (busy: boolean) =>
      startTransition(() =>
        setState(({ shown }) => ({
          busy,
          shown: wanted.flatMap((curve) => {
            const old = shown.find(
              (other) =>
                other.experiment.preset === experiment.preset &&
                nameOf(other.curve) === nameOf(curve),
            )
            return keep.get(keyOf(experiment, curve)) ?? old ?? []
          }),
        })),
      )
    const missing = wanted.filter((curve) => !keep.has(keyOf(experiment, curve)))
    show(missing.length > 0)
    if (missing.length === 0) return
    const controller = new AbortController()
    const compute = async () => {
      for (const [i, curve] of missing.entries()) {
        const run = await runCurve(experiment, curve, controller.signal)
        if (controller.signal.aborted) return
        keep.set(keyOf(experiment, curve), { experiment, curve: run })
        for (const oldest of keep.keys()) if (keep.size > MAX_KEPT) keep.delete(oldest)
        show(i + 1 < missing.length)
      }
    }
    const timer = setTimeout(() => {
      compute().catch((error: unknown) => {
        // Abandoned computations are no errors. All other errors go to the page's console.
        if (!controller.signal.aborted) reportError(error)
      })
    }, SETTLE_MS)
    return () => {
      clearTimeout(timer)
      controller.abort()
    }
  }, [experiment])
  return state
}
