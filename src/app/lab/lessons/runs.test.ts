import { expect, it } from 'vitest'
import { CONFIG_VERSION, parseRunConfig, type RunConfigInput } from '../../../engine/index.ts'
import { createFinishedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { computeLessonProgress } from './progress.ts'
import { listLessonRuns } from './runs.ts'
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
    { title: 'One again', text: ['.'] },
  ],
})
const stored = (id: string, input: RunConfigInput, end = 'finished', simulated = true) => ({
  id,
  config: parseRunConfig({ workers: 3, ...input }),
  end,
  simulated,
  message: '',
})

/** Returns the ids of the runs that the lesson shows, by their letters. */
function letter(storedRuns, { ownRuns = storedRuns, shownRun = null, of = lesson } = {}) {
  const runIds = ownRuns.map(({ id, step = 0 }) => ({ id, step }))
  const runs = listLessonRuns(of, runIds, shownRun, storedRuns)
  return Object.fromEntries(runs.map(({ id, letterIndex }) => ['ABCDEFGH'[letterIndex], id]))
}

function progressAt(step: number, storedRuns) {
  const runIds = storedRuns.map(({ id }) => ({ id, step: 0 }))
  const progress = computeLessonProgress(
    { lesson, step },
    listLessonRuns(lesson, runIds, null, storedRuns),
  )
  const { isTriedByTrial, nextTrial, skippedTrial, incompleteTrial } = progress
  return [isTriedByTrial, nextTrial?.label, skippedTrial?.label, incompleteTrial?.label]
}

it('gives a run the letter of its trial, in whatever order the trials are run', () => {
  expect(letter([stored('three', { alpha: 3 }), stored('one', {})])).toEqual({
    A: 'one',
    E: 'three',
  })
})

it('keeps the letters after Start, Stop and Start', () => {
  const runs = [stored('stopped', {}, 'stopped'), stored('one', {}), stored('two', { alpha: 1 })]
  expect(letter(runs)).toEqual({ A: 'one', B: 'two' })
  expect(letter([...runs, stored('stopped again', {}, 'stopped')])).toEqual({ A: 'one', B: 'two' })
})

it('gives edited settings and further seeds the letters after those of the trials', () => {
  const runs = [stored('edited', { alpha: 9 }), stored('one', {}), stored('seed', { seed: 7 })]
  expect(letter(runs)).toEqual({ A: 'seed', F: 'edited', G: 'one' })
})

it('shows neither other stored runs nor deleted ones', () => {
  expect(letter([stored('other', {})], { ownRuns: [{ id: 'deleted' }] })).toEqual({})
})

it('lets a run that trains again replace the stored one', () => {
  const first = stored('first', {})
  const shownRun = { ...createFinishedRun('second', first.config), phase: 'running' }
  expect(letter([first], { ownRuns: [first, shownRun], shownRun })).toEqual({ A: 'second' })
})

it('takes runs of any number of tabs, but only simulations with the lesson’s workers', () => {
  expect(letter([stored('tabs', { workers: 5 }, 'finished', false)])).toEqual({ A: 'tabs' })
  expect(letter([stored('simulated', { workers: 5 })])).toEqual({ F: 'simulated' })
})

it('tells equal settings apart by their step in a lesson that needs real tabs', () => {
  const runs = [0, 3].map((step) => ({ ...stored(`step ${step}`, {}, 'finished', false), step }))
  expect(letter(runs, { of: { ...lesson, simulated: false } })).toEqual({
    A: 'step 0',
    F: 'step 3',
  })
})

it('knows which trials are done, which comes next, and which was skipped', () => {
  const [one, a, b] = [stored('one', {}), stored('a', { alpha: 1 }), stored('b', { alpha: 2 })]
  expect(progressAt(1, [one, b])).toEqual([[false, true, false], 'A', undefined, 'A'])
  expect(progressAt(2, [one, a])).toEqual([[false], 'Three', 'B', 'B'])
  const rest = [one, a, stored('three', { alpha: 3 })]
  expect(progressAt(3, [...rest, b])).toEqual([[true], undefined, undefined, undefined])
  expect(progressAt(3, [...rest, { ...b, end: 'stopped' }])).toEqual([
    [true],
    undefined,
    undefined,
    'B',
  ])
})
