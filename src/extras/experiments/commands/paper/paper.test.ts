// @module-tag long

import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { projectFolder } from '../../../../cli/system/paths.ts'
import { findNextEvaluation, parseRunConfig, stepsPerRound } from '../../../../engine/index.ts'
import { matchesRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { listPossibleCandidates } from '../../sweep/tuning.ts'
import { findFilterProblem, matchesFilter, parseRowFilter, readKnownRuns } from './chosen-runs.ts'
import { getDefaultSeedCount, listClaimScales, planClaim, type Scale } from './claim.ts'
import { claims } from './index.ts'
import { formatBenchmarkLine, listBenchmarkRows } from './published.ts'
import { combineVerdicts, evaluateClaim } from './verdict.ts'

/** Enough to plan a claim quickly. */
const SEEDS = 2

it('index.ts lists every claim of the folder', () => {
  const files = import.meta.glob<object>('./claims/*.ts', { eager: true })
  const inFolder = Object.values(files).flatMap((exports) =>
    Object.values(exports).flatMap((value) => (value?.sweeps ? [value.name] : [])),
  )
  expect(claims.map(({ name }) => name).sort()).toEqual(inFolder.sort())
})

describe.each(claims.map((claim) => [claim.name, claim] as const))('%s', (_, claim) => {
  const make = (scale: Scale) => {
    const plan = planClaim(claim, scale, SEEDS)
    const { rows } = plan
    const { speedups, comparisonResults } = evaluateClaim(claim, {
      table: rows as unknown as SweepSummary['table'],
      runs: [],
    })
    return {
      keys: listPossibleCandidates(plan).flatMap(({ trial, runs }) =>
        [trial, ...runs].map(({ key }) => key),
      ),
      rows,
      comparisons: comparisonResults.map(({ comparison }) => comparison),
      speedups: speedups.map(({ test }) => test),
      seeds: rows[0].candidates[0].runs.map(({ settings }) => settings.seed),
      published: listBenchmarkRows(claim, {
        table: rows as unknown as SweepSummary['table'],
        runs: [],
      }).map(({ published }) => published),
    }
  }
  // Planning a large claim takes seconds.
  const planned: Partial<Record<Scale, ReturnType<typeof make>>> = {}
  const made = (scale: Scale) => (planned[scale] ??= make(scale))

  it.each(listClaimScales(claim))(
    'has at scale %s exactly the rows that its comparisons and published results need, and all runs in docs/results',
    async (scale) => {
      const { keys, rows, comparisons, speedups, published, seeds } = made(scale)
      const known = await readKnownRuns(path.join(projectFolder, 'docs/results'), claim, scale)
      expect(
        known.filter(({ key, settings }) => seeds.includes(settings.seed) && !keys.includes(key)),
      ).toEqual([])
      expect(comparisons.length + speedups.length + published.length).toBeGreaterThan(0)
      const needed = [
        ...comparisons.flatMap(({ plus, minus }) => [...plus, ...minus]),
        ...speedups.flatMap(({ row, oneWorker }) => [row, oneWorker]),
        ...published.map(({ row }) => row),
      ]
      const counts = needed.map(
        (wanted) => rows.filter(({ settings }) => matchesRow(settings, wanted)).length,
      )
      expect(new Set(counts)).toEqual(new Set([1]))
    },
  )

  it('evaluates every comparison and speedup at some scale, and uses all published results', () => {
    const all = new Set(
      listClaimScales(claim).flatMap((scale) => [
        ...made(scale).comparisons,
        ...made(scale).published,
      ]),
    )
    const speedups = listClaimScales(claim).flatMap((scale) => made(scale).speedups)
    expect(new Set(speedups)).toEqual(new Set(claim.speedups))
    for (const expectation of [...claim.comparisons, ...(claim.benchmark?.rows ?? [])])
      expect(all).toContain(expectation)
  })
})

type Run = SweepSummary['runs'][number]

/** Runs with these accuracies, for the seeds 1, 2, ...; null stands for training that diverged. */
const runsOf = (
  algorithm: string,
  accuracies: (number | null)[],
  purpose: Run['purpose'] = 'result',
) =>
  accuracies.map((averaged, i) => ({
    purpose,
    settings: { algorithm, seed: i + 1 },
    status: averaged === null ? 'failed' : 'finished',
    diverged: averaged === null,
    accuracy: averaged === null ? null : { averaged, mean: 0, worst: 0 },
    curve: [{ step: 10, localAccuracy: Number(averaged) / 2 }],
  })) as unknown as Run[]

function comparing(
  ours: Run[],
  range: { minPoints?: number; maxPoints?: number; localModelsAt?: number },
) {
  const runs = [...ours, ...runsOf('dgc', [0.5, 0.6, 0.4]), ...runsOf('dgc', [0.9], 'trial')]
  const table = ['gmc', 'dgc'].map((algorithm) => ({
    settings: { algorithm },
  })) as unknown as SweepSummary['table']
  const comparison = {
    statement: '',
    plus: [{ algorithm: 'gmc' }],
    minus: [{ algorithm: 'dgc' }],
    ...range,
  }
  return evaluateClaim({ ...claims[0], comparisons: [comparison] }, { table, runs })
    .comparisonResults[0]
}

describe('a comparison', () => {
  // Differences of 2, 3 and 4 points: 3 +- 4.3027 / sqrt(3), though the accuracies themselves are
  // 10 points apart.
  const ahead = runsOf('gmc', [0.52, 0.63, 0.44])

  it('pairs the runs by seed', () => {
    const { difference, seeds } = comparing(ahead, { minPoints: 0 })
    expect(seeds).toBe(3)
    expect(difference?.mean).toBeCloseTo(3, 9)
    expect(difference?.interval?.[0]).toBeCloseTo(3 - 2.48414, 4)
    expect(difference?.interval?.[1]).toBeCloseTo(3 + 2.48414, 4)
  })

  it.each([
    [{ minPoints: 0 }, 'holds'],
    [{ minPoints: 1 }, 'not decided'],
    [{ minPoints: 6 }, 'does not hold'],
    [{ minPoints: -6, maxPoints: 6 }, 'holds'],
    [{ minPoints: -5, maxPoints: 5 }, 'not decided'],
    [{ minPoints: -0.5, maxPoints: 0.5 }, 'does not hold'],
  ])('expected to be %j: %s', (range, verdict) => {
    expect(comparing(ahead, range).verdict).toBe(verdict)
  })

  it('leaves out seeds that one side lacks, and decides nothing with one', () => {
    expect(comparing(ahead.slice(1), { minPoints: 0 })).toMatchObject({ seeds: 2 })
    expect(comparing(ahead.slice(2), { minPoints: 0 })).toMatchObject({
      seeds: 1,
      verdict: 'not decided',
    })
    expect(comparing([], { minPoints: 0 })).toMatchObject({
      seeds: 0,
      difference: null,
      verdict: 'not decided',
    })
  })

  it('compares the local models at a step, if the curves have it', () => {
    expect(comparing(ahead, { localModelsAt: 10 }).difference?.mean).toBeCloseTo(1.5, 9)
    expect(comparing(ahead, { localModelsAt: 12 }).seeds).toBe(0)
  })

  it('scores a diverged model at chance level', () => {
    expect(
      comparing(runsOf('gmc', [null, null, null]), { minPoints: 0 }).difference?.mean,
    ).toBeCloseTo(-40, 9)
  })
})

describe('--only', () => {
  const niidBench = claims.find(({ name }) => name === 'niid-bench') ?? expect.fail()
  const { rows } = planClaim(niidBench, 'full', 1)

  it('chooses rows by their settings, whose runs keep their keys', () => {
    const only = parseRowFilter('algorithm=fedavg, classesPerWorker=2')
    expect(findFilterProblem(only, rows)).toBeNull()
    const plan = planClaim(niidBench, 'full', 1, (settings) =>
      matchesFilter(settings, only) ? 1 : 0,
    )
    expect(plan.rows).toEqual(
      rows.filter(
        ({ settings }) => settings.algorithm === 'fedavg' && settings.classesPerWorker === 2,
      ),
    )
    expect(plan.rows).toHaveLength(1)
    const either = parseRowFilter('algorithm=scaffold,partition=iid,algorithm=fednova')
    expect(
      rows
        .filter(({ settings }) => matchesFilter(settings, either))
        .map(({ settings }) => settings.algorithm),
    ).toEqual(['scaffold', 'fednova'])
  })

  it.each([
    ['algoritm=fedavg', /^got "algoritm"; allowed: partition, .* Did you mean algorithm\?$/],
    [
      'algorithm=fedavgm',
      /^got "algorithm=fedavgm"; allowed: fedavg, fedprox, scaffold, fednova\. Did you mean fedavg\?$/,
    ],
    ['partition=iid,classesPerWorker=2', /^no row has all of these settings$/],
  ])('says what is wrong with %s', (text, message) => {
    expect(findFilterProblem(parseRowFilter(text), rows)).toMatch(message)
  })
})

it('is listed beside published results, with its seeds and its time', () => {
  const runs = runsOf('fedavg', [0.7, 0.72, null]).map((run) => ({ ...run, seconds: 1_800 }))
  const row = { title: 'IID', row: { algorithm: 'fedavg' }, accuracy: '71.7 %' }
  const claim = {
    ...claims[0],
    benchmark: { rows: [row, { ...row, row: { algorithm: 'scaffold' } }], differences: '' },
  }
  const results = {
    table: [{ settings: { algorithm: 'fedavg' } }] as unknown as SweepSummary['table'],
    runs,
  }
  expect(listBenchmarkRows(claim, results).map(formatBenchmarkLine)).toEqual([
    'IID: 71.0 % [58.3, 83.7]; 1 diverged (3 seeds) after 30 minutes; published: 71.7 %',
  ])
  const late = { ...runs[2], reached: 0.6 }
  expect(listBenchmarkRows(claim, { ...results, runs: [late] }).map(formatBenchmarkLine)).toEqual([
    'IID: 60.0 %, then it diverged (1 seed) after 30 minutes; published: 71.7 %',
  ])
  expect(listBenchmarkRows(claim, { ...results, runs: [] }).map(formatBenchmarkLine)).toEqual([
    'IID: no runs yet; published: 71.7 %',
  ])
})

it('a claim holds when all of its comparisons do', () => {
  expect(combineVerdicts(['holds', 'holds'])).toBe('holds')
  expect(combineVerdicts(['holds', 'not decided'])).toBe('not decided')
  expect(combineVerdicts(['holds', 'not decided', 'does not hold'])).toBe('does not hold')
  expect(combineVerdicts([])).toBe('not decided')
})

it('a fixed design has its own seeds, and gets further ones only on request', () => {
  const claim = claims.find(({ name }) => name === 'gmc-resnet20') ?? expect.fail()
  expect(getDefaultSeedCount(claim, 'night')).toBe(4)
  const [{ candidates }] = planClaim(claim, 'night', 6).rows
  expect(candidates[0].runs.map(({ config }) => config.seed)).toEqual([42, 1, 2, 3, 4, 5])
})

it('the full runs of UMP train as on the start page, and test local models right after gossip', () => {
  const claim = claims.find(({ name }) => name === 'ump') ?? expect.fail()
  const [{ candidates }] = planClaim(claim, 'night', 1).rows
  const { config } = candidates[0].runs[0]
  const { evaluateEvery, evaluateAveraged, ownModelTests, backend } = config
  const measuring = { evaluateEvery, evaluateAveraged, ownModelTests, backend }
  const onStartPage = parseRunConfig({ recipe: 'cifar10-resnet20', algorithm: { id: 'gt-dsum' } })
  expect(config).toEqual({ ...onStartPage, ...measuring, preferInt16: config.preferInt16 })
  const lastGossip = config.steps - (config.steps % stepsPerRound(config))
  expect(findNextEvaluation(config, lastGossip - 1)).toBe(lastGossip)
  expect(claim.comparisons[1].localModelsAt).toBe(lastGossip)
})
