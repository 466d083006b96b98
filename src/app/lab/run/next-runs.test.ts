import { expect, it } from 'vitest'
import type { RunConfig } from '../../../engine/index.ts'
import { type Draft, resolveDraftConfig, setRunLength } from '../../../library/index.ts'
import { findOriginalRun, suggestNextRuns } from './next-runs.ts'

const draft: Draft = { recipe: 'cifar10-resnet20', model: 'cnn-tiny', workers: '3', steps: '60' }
const short = resolveDraftConfig(draft)
const planNextRuns = (original: RunConfig, shown?: RunConfig) =>
  Object.fromEntries(
    suggestNextRuns(original, shown).map(({ kind, draft }) => [kind, resolveDraftConfig(draft)]),
  )
const { full, iid, withoutTracking } = planNextRuns(short)
const finishedRun = (id: string, config: RunConfig) => ({ id, config, end: 'finished' as const })

it('finds the full run from the settings alone, also for another model than the recipe’s', () => {
  expect(full).toEqual(resolveDraftConfig(setRunLength(draft, 'full')))
})

it('offers no full run after a run without a recipe', () => {
  expect(Object.keys(planNextRuns(resolveDraftConfig({ dataset: 'cifar10' })))).toEqual(['iid'])
})

it('offers the original’s other control after a control', () => {
  expect(planNextRuns(short, iid)).toEqual({ full, withoutTracking })
  expect(withoutTracking).toMatchObject({ workers: 3, partition: short.partition })
})

it('finds the original of a control among the earlier runs that have finished', () => {
  const original = finishedRun('original', short)
  const [first, second] = [finishedRun('iid', iid), finishedRun('untracked', withoutTracking)]
  const kept = [second, first, original]
  expect(kept.map((run) => findOriginalRun(run, kept))).toEqual([original, original, undefined])
  expect(findOriginalRun(first, [original, first])).toBeUndefined()
  expect(findOriginalRun(first, [{ ...original, end: 'stopped' }])).toBeUndefined()
  const otherBatch = finishedRun('other', { ...short, batchSize: 2 })
  expect(findOriginalRun(first, [otherBatch])).toBeUndefined()
})
