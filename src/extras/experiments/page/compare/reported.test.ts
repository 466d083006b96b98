// @module-tag long

import { afterAll, describe, expect, it, vi } from 'vitest'
import { encodeLinkCode } from '../../../../app/base/link-code.ts'
import { parseRunConfig } from '../../../../engine/index.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { computeRunKey } from '../../sweep/run-key.ts'
import { listNeededRuns, type RunRecord } from '../../sweep/tuning.ts'
import { formatPaperLatex } from '../../table/text.ts'
import { describeSharedConfig, describeWinner, warnOfUnequalConditions } from '../results/curves.ts'
import { createRunningSweep } from '../sweep/sweep.fixture.ts'
import { planComparison, writeComparisonSweep } from './definition.ts'
import {
  buildResultsLink,
  compareWithReported,
  MAX_CHAT_LINK_LENGTH,
  MAX_LINK_LENGTH,
  parseReportedResults,
} from './reported.ts'
import { buildPlanCurves } from './results.ts'

// Links are built while the tests are collected, which is before any hook runs.
vi.stubGlobal('location', new URL('https://lab.example/'))
afterAll(() => vi.unstubAllGlobals())

/** Runs with long curves, whose digits do not compress. */
function comparisonOf(seeds: number, path = 'alpha') {
  const text = writeComparisonSweep(parseRunConfig({ targetAccuracy: 0.99, evaluateEvery: 1 }), {
    path,
    values: ['0.1', '0.2', '0.3', '0.4'],
    seeds,
    controls: [],
  })
  const plan = planComparison(text).plan as SweepPlan
  let drawn = 0
  const noise = () => Math.abs(1e4 * Math.sin(++drawn)) % 1
  const point = (step: number) => ({
    step,
    epoch: step / 7,
    accuracy: noise(),
    loss: noise(),
    consensusDistance: noise(),
    sentBytes: 1e9 * noise(),
    seconds: noise(),
  })
  const runs = listNeededRuns(plan, new Map()).map(
    ({ key, settings, config }): RunRecord => ({
      ...createRunningSweep.runs[0],
      ...{
        key,
        settings,
        purpose: 'result',
        parametersSha256:
          computeRunKey({ ...config, steps: 1 }) + computeRunKey({ ...config, steps: 2 }),
      },
      accuracy: { averaged: noise(), mean: noise(), worst: noise() },
      curve: Array.from({ length: 1_000 }, (_, i) => point(i + 1)),
    }),
  )
  const link = buildResultsLink({ text }, runs)
  return { plan, runs, link, code: new URLSearchParams(new URL(link).hash).get('results') ?? '' }
}

const { plan, runs, link, code } = comparisonOf(3)

it('twelve long runs fit into a link, with their table, their verdict and the end of their curves', () => {
  expect(link.length).toBeLessThanOrEqual(MAX_LINK_LENGTH)
  const [sent, got] = [
    new Map(runs.map((run) => [run.key, run])),
    parseReportedResults(code, plan),
  ].map((records) => buildPlanCurves(plan, records))
  expect(got.map(({ row }) => row)).toEqual(sent.map(({ row }) => row))
  const [sentTable, gotTable] = [sent, got].map((curves) =>
    formatPaperLatex(
      curves.map(({ method }) => method),
      0.99,
    ),
  )
  expect(sentTable).toContain('Steps to 99')
  expect(gotTable).toBe(sentTable)
  expect(describeWinner(got)).toBe(String(describeWinner(sent)))
  expect(got[0].points.at(-1)?.step).toBe(1_000)
})

it('two long runs fit into a chat', () => {
  const text = new URLSearchParams(new URL(link).hash.slice(1)).values().next().value ?? ''
  expect(buildResultsLink({ text }, runs.slice(0, 2)).length).toBeLessThanOrEqual(
    MAX_CHAT_LINK_LENGTH,
  )
})

it('the largest comparison is too long for a link, but opens from its page', {
  tags: 'long',
}, () => {
  const large = comparisonOf(50)
  expect(large.link.length).toBeGreaterThan(MAX_LINK_LENGTH)
  expect(parseReportedResults(large.code, large.plan).size).toBe(200)
})

it.each([
  [/got "/, code.slice(0, 100)],
  [/unpacks to more/, encodeLinkCode(' '.repeat(3e6))],
  [/4 for version/, encodeLinkCode({ version: 4, runs: [] })],
  [/other settings/, comparisonOf(1, 'learningRate').code],
])('a link is refused with %s', (message, other) => {
  expect(() => parseReportedResults(other, plan)).toThrow(message)
})

it('a repeated run agrees only in both hash and accuracy', () => {
  const own = [
    runs[0],
    { ...runs[1], parametersSha256: '0' },
    { ...runs[2], accuracy: runs[0].accuracy },
  ]
  expect(compareWithReported(parseReportedResults(code, plan), own)).toEqual([
    'same',
    'different',
    'different',
  ])
})

describe('a link of release 0.5.0', () => {
  const text =
    'defaults: 10\nbase: { trainerVersion: 6, cropBy: 1 }\naxes: { algorithm: [d-sum, gt-muon] }'
  const oldPlan = planComparison(text).plan as SweepPlan
  const [dSum, gtMuon] = listNeededRuns(oldPlan, new Map()).map(({ key }) => key)
  const openLink = (keys: string[]) => {
    const reportedRuns = keys.map((key) => ({ ...runs[0], key, curve: [] }))
    return parseReportedResults(encodeLinkCode({ version: 1, runs: reportedRuns }), oldPlan)
  }
  const repeat = (key: string) => ({ ...runs[0], key, parametersSha256: '0' })

  it('finds its runs by their former keys, and knows that an earlier trainer has made them', () => {
    const reported = openLink([
      '38e0b7304f850b213cbaaa6c00510cd6',
      '428c476c5dec45ef6503d9b94eca9ff3',
    ])
    expect([...reported.keys()]).toEqual([gtMuon, dSum])
    expect(compareWithReported(reported, [gtMuon, dSum].map(repeat))).toEqual([
      'earlier-trainer',
      'earlier-trainer',
    ])
  })

  it('finds them by their order if a recipe has changed, but only if it has all', () => {
    expect([...openLink(['a', 'b']).keys()]).toEqual([dSum, gtMuon])
    expect(() => openLink(['b'])).toThrow(/other settings/)
  })
})

it('says what the rows have in common, and warns if their shards differ', () => {
  const [alphas, rates] = [plan, comparisonOf(1, 'learningRate').plan].map((one) =>
    buildPlanCurves(one, new Map()),
  )
  expect([alphas, rates].map(warnOfUnequalConditions)).toEqual([
    expect.stringContaining('differ in their shards,'),
    null,
  ])
  expect(
    [alphas, rates].map((curves) => describeSharedConfig(curves)?.includes('Dirichlet α: 0.5')),
  ).toEqual([false, true])
})
