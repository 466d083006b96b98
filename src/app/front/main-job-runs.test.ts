import { describe, expect, it } from 'vitest'
import { getEffectiveOptimizer, parseChoices, type RunConfig } from '../../engine/index.ts'
import { resolveDraftConfig } from '../../library/index.ts'
import { checkRunDraft } from '../lab/run/check-run.ts'
import { findOriginalRun, suggestNextRuns } from '../lab/run/next-runs.ts'
import { listLeaderboardPoints } from '../record/charts/leaderboard.ts'
import {
  createMainJobDraft,
  findMeasuredRun,
  type MainJobChoice,
  MEASURED_ALPHA,
} from './main-job-runs.ts'
import { mainJobTexts } from './texts.ts'

const first: MainJobChoice = {
  recipe: 'cifar10-resnet20',
  algorithm: 'gt-muon',
  length: 'short',
  dataset: 'cifar10',
  alpha: MEASURED_ALPHA,
}
const choices = Object.keys(mainJobTexts.models).flatMap((recipe) =>
  Object.keys(mainJobTexts.algorithms).flatMap((algorithm) =>
    ['cifar10', 'cifar100', 'shapes10'].map(
      (dataset) => ({ ...first, recipe, algorithm, dataset }) as MainJobChoice,
    ),
  ),
)
const configOf = (choice: MainJobChoice, workers = 4) =>
  checkRunDraft(createMainJobDraft(choice), workers).config as RunConfig

function listDifferences(before: RunConfig, after: RunConfig): string[] {
  const earlier = parseChoices(before)
  return Object.entries(parseChoices(after)).flatMap(([path, value]) =>
    String(earlier[path]) === String(value) ? [] : path,
  )
}

describe.each(choices)('$recipe with $algorithm on $dataset', (choice) => {
  it.each([2, 16])(
    'can start in %i tabs, and leads on to the full run and to its controls',
    { tags: 'long' },
    (workers) => {
      const short = configOf(choice, workers)
      expect(short).toMatchObject({
        dataset: choice.dataset,
        algorithm: { id: choice.algorithm },
        workers,
      })
      const [full, iid, untracked] = suggestNextRuns(short).map(({ draft }) =>
        resolveDraftConfig(draft),
      )
      const original = { id: 'original', config: short, end: 'finished' as const }
      for (const config of untracked ? [iid, untracked] : [iid])
        expect(findOriginalRun({ id: 'control', config }, [original])).toBe(original)
      expect(full).toEqual(configOf({ ...choice, length: 'full' }, workers))
      const ofDirichletDraw = ['alpha', 'dirichletGroups']
      expect(listDifferences(short, iid).filter((path) => !ofDirichletDraw.includes(path))).toEqual(
        ['partition'],
      )
      if (choice.algorithm === 'gt-muon') {
        expect(
          listDifferences(short, untracked).filter(
            (path) => !/^(optimizer|algorithm)\./.test(path),
          ),
        ).toEqual([])
        expect(untracked.algorithm.id).toBe('d-psgd')
        expect(getEffectiveOptimizer(untracked)).toEqual(getEffectiveOptimizer(short))
      } else if (choice.algorithm === 'gt-dsum')
        expect(listDifferences(short, untracked)).toEqual(['algorithm.trackingStrength'])
      else expect(untracked).toBeUndefined()
    },
  )
})

it('changes nothing but α with the slider, whose first place is the α of every recipe', () => {
  for (const choice of choices.filter(({ algorithm }) => algorithm === first.algorithm)) {
    expect(createMainJobDraft(choice)).not.toHaveProperty('alpha')
    const moved = configOf({ ...choice, alpha: 2.5 })
    expect(moved.alpha).toBe(2.5)
    expect(listDifferences(configOf(choice), moved)).toEqual(['alpha'])
  }
})

it('offers no full run after the full run', () => {
  expect(suggestNextRuns(configOf({ ...first, length: 'full' })).map(({ kind }) => kind)).toEqual([
    'iid',
    'withoutTracking',
  ])
})

it('has the demo as its short run without CIFAR', () => {
  expect(createMainJobDraft({ ...first, dataset: 'shapes10' })).toEqual({ recipe: 'demo' })
})

it('announces an accuracy only where one was measured, and says with how many workers', () => {
  expect(findMeasuredRun({ ...first, length: 'full' }, 4)?.workers).toBe(4)
  expect(findMeasuredRun(first, 3)?.workers).toBe(4)
  expect(findMeasuredRun({ ...first, alpha: 1 }, 4)).toBeUndefined()
  expect(findMeasuredRun({ ...first, recipe: 'cifar10-lora', algorithm: 'gmc' }, 4)).toBeUndefined()
})

it('shows the leaderboard only beside runs of its task', () => {
  const ofTask = configOf(first, 16)
  expect(listLeaderboardPoints(ofTask).length).toBeGreaterThan(5)
  for (const other of [
    configOf(first),
    { ...ofTask, alpha: 1 },
    configOf({ ...first, recipe: 'cifar10-lora' }, 16),
  ])
    expect(listLeaderboardPoints(other)).toEqual([])
})
