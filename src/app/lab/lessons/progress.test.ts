import { expect, it } from 'vitest'
import { CONFIG_VERSION, parseRunConfig, type RunConfigInput } from '../../../engine/index.ts'
import { createFinishedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { computeLessonProgress } from './progress.ts'
import { parseLesson } from './schema.ts'

const lesson = parseLesson({
  version: CONFIG_VERSION,
  id: 'a-lesson',
  title: 'A lesson',
  summary: 'About something',
  config: { workers: 3 },
  steps: [
    { title: 'One', text: ['.'] },
    {
      title: 'Two',
      text: ['.'],
      trials: [
        { label: 'A', config: { alpha: 1 } },
        { label: 'B', config: { alpha: 2 } },
        { label: 'To change', config: { alpha: 4 }, isDraft: true },
      ],
    },
    { title: 'Three', text: ['.'], config: { alpha: 3 } },
  ],
})
const at = (step: number) => ({ lesson, step, code: null })
const ran = (input: RunConfigInput) => ({
  config: parseRunConfig({ workers: 3, ...input }),
  end: 'finished' as const,
  figures: { steps: 1, seconds: 1, accuracy: null, sentBytes: 0 },
})

it('knows which runs of a step have been tried, and which comes next', { tags: 'long' }, () => {
  const run = createFinishedRun('a', ran({ alpha: 2 }).config)
  expect(computeLessonProgress(at(1), true, run, [ran({})])).toEqual({
    isTriedByTrial: [false, true, false],
    nextTrial: { step: 1, trial: 0, label: 'A' },
    skippedTrial: null,
  })
  expect(
    computeLessonProgress(at(1), true, { ...run, phase: 'stopped' }, []).isTriedByTrial,
  ).toEqual([false, false, false])
  // A run under way is not done yet, but need not be started.
  expect(
    computeLessonProgress(at(1), true, { ...run, phase: 'running' }, [ran({ alpha: 1 })]),
  ).toMatchObject({
    isTriedByTrial: [true, false, false],
    nextTrial: null,
  })
})

it('finds the run that was skipped, also after a reload or with another seed', {
  tags: 'long',
}, () => {
  expect(computeLessonProgress(at(2), true, null, []).skippedTrial).toEqual({
    step: 0,
    trial: 0,
    label: 'One',
  })
  const kept = [ran({ seed: 7 }), ran({ alpha: 1 })]
  expect(computeLessonProgress(at(2), true, null, kept).skippedTrial).toEqual({
    step: 1,
    trial: 1,
    label: 'B',
  })
  const stopped = { ...ran({ alpha: 2 }), end: 'stopped' as const }
  expect(computeLessonProgress(at(2), true, null, [...kept, stopped]).skippedTrial?.label).toBe('B')
  const seen = {
    ...stopped,
    figures: { ...stopped.figures, accuracy: { mean: 0.5, worst: 0.4, averaged: null } },
  }
  expect(
    computeLessonProgress(at(2), true, null, [...kept, seen]).skippedTrial,
    'stopped early, but not in vain',
  ).toBeNull()
  expect(computeLessonProgress(at(2), true, null, [...kept, ran({ alpha: 2 })])).toEqual({
    isTriedByTrial: [false],
    nextTrial: { step: 2, trial: 0, label: 'Three' },
    skippedTrial: null,
  })
})

it('takes runs of any number of tabs in a room', () => {
  const kept = [ran({ workers: 5 })]
  expect(computeLessonProgress(at(0), true, null, kept).isTriedByTrial).toEqual([false])
  expect(computeLessonProgress(at(0), false, null, kept).isTriedByTrial).toEqual([true])
})
