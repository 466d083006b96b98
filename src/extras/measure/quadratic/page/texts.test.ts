import { expect, it } from 'vitest'
import { parseExperiment, type QuadraticMethodId } from '../experiment.ts'
import { summarizeComparison } from './texts.ts'
import type { ShownCurve } from './use-curves.ts'

const experiment = parseExperiment({ steps: '10' })
const curve = (method: QuadraticMethodId, tail: number, diverged = false): ShownCurve => ({
  experiment,
  curve: {
    method,
    k: 1,
    distances: [8, ...Array.from({ length: 10 }, () => tail)],
    path: [],
    diverged,
  },
})

it('compares the final distances of GMC and DGC', () => {
  expect(summarizeComparison([curve('gmc', 0.05), curve('dgc-no-masking', 0.5)])).toBe(
    'At k = 1 GMC settles 0.05 from the optimum and DGC without masking 0.5: 10 times as far.',
  )
  expect(summarizeComparison([curve('gmc', 0.5), curve('dgc-no-masking', 0.55)])).toMatch(
    /about the same\.$/,
  )
  expect(summarizeComparison([curve('gmc', 0.5), curve('dgc-no-masking', 0.05)])).toMatch(
    /here DGC ends nearer\.$/,
  )
  expect(summarizeComparison([curve('gmc', 1e-7), curve('dgc-no-masking', 0.05)])).toMatch(
    /more than a thousand times as far\.$/,
  )
})

it('asks for both algorithms if one is missing, and reports divergence', () => {
  expect(summarizeComparison([curve('gmc', 1)])).toMatch(/^Choose GMC and DGC without masking/)
  expect(summarizeComparison([curve('gmc', 1), curve('cser', 1e9, true)])).toMatch(
    /^CSER .* diverges: try a smaller learning rate/,
  )
})
