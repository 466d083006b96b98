/*
 * The results and error metrics of `lab verify`, which recomputes reference cases: trajectories of
 * algorithms, and PyTorch's logits and gradients for models.
 */

import type { RunConfig } from '../../../engine/index.ts'
/** Result of one reference case, which is one line of `lab verify`. */
export type CaseResult =
  | { id: string; status: 'passed' | 'failed'; error: number; tolerance: number; detail: string }
  | { id: string; status: 'not-implemented'; detail: string }

/** One measured quantity of a case. It passes if error <= tolerance. */
export interface ErrorMeasure {
  name: string
  error: number
  tolerance: number
}

/**
 * Returns the worst measure relative to its tolerance as the result of the case. NaN never passes.
 */
export function toCaseResult(id: string, measures: ErrorMeasure[]): CaseResult {
  const computeToleranceRatio = ({ error, tolerance }: ErrorMeasure) =>
    Number.isFinite(error) ? error / tolerance : Number.POSITIVE_INFINITY
  const worst = measures.reduce((a, b) =>
    computeToleranceRatio(b) > computeToleranceRatio(a) ? b : a,
  )
  return {
    id,
    status: computeToleranceRatio(worst) <= 1 ? 'passed' : 'failed',
    error: worst.error,
    tolerance: worst.tolerance,
    detail: worst.name,
  }
}

/** Returns ||a - b|| / ||b||. */
export function computeRelativeL2Error(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let squaredDifference = 0
  let squaredNorm = 0
  for (let i = 0; i < b.length; i++) {
    squaredDifference += (a[i] - b[i]) * (a[i] - b[i])
    squaredNorm += b[i] * b[i]
  }
  return Math.sqrt(squaredDifference / squaredNorm)
}

/** Returns max |a - b| / max |b|. */
export function computeRelativeMaxError(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let maxDifference = 0
  let maxMagnitude = 0
  for (let i = 0; i < b.length; i++) {
    // Math.max passes a NaN on, so that a case with one fails.
    maxDifference = Math.max(maxDifference, Math.abs(a[i] - b[i]))
    maxMagnitude = Math.max(maxMagnitude, Math.abs(b[i]))
  }
  return maxDifference / maxMagnitude
}

/**
 * A case that the command line passes to a page: the content of a trajectory, or the address of a
 * model case's folder.
 */
export type PageCase = { kind: 'trajectory'; json: unknown } | { kind: 'model'; folder: string }

/** Functions that verify.html offers as `globalThis.verify`. */
export interface VerifyPort {
  /** Opens a backend, and resolves with its description for the user. */
  open(backend: RunConfig['backend']): Promise<string>
  run(pageCase: PageCase): Promise<CaseResult>
}
