import { expect, it } from 'vitest'
import { LessonError, parseLesson } from '../../../app/lab/lessons/schema.ts'
import { describeComposerIssue, getComposerFieldLabel } from './composed-field.ts'

it('says what is missing in the words of the composer', () => {
  const trials = [{ label: 'One' }, { label: '', config: { algorithm: { id: 'd-sum', beta: 2 } } }]
  const issuesOf = (lesson: object) => {
    try {
      parseLesson({ id: 'a', title: '', summary: 'b', ...lesson })
      return []
    } catch (error) {
      if (!(error instanceof LessonError)) throw error
      return error.issues.map(describeComposerIssue)
    }
  }
  expect(issuesOf({ steps: [] })).toEqual([
    'The lesson needs a title.',
    'Steps: Allowed: 1 to 20 steps.',
  ])
  expect(issuesOf({ title: 'A', steps: [{ title: '', text: [], trials }] })).toEqual([
    'Step 1 needs a title.',
    'Step 1 needs a text.',
    'Button 2 of step 1 needs a text.',
    'Step 1: Momentum β: Enter a number that is at least 0 and below 1.',
  ])
})

it('returns an unknown field path unchanged', () => {
  expect(['id', 'steps.0.links.0.page', 'steps.1'].map(getComposerFieldLabel)).toEqual([
    'id',
    'steps.0.links.0.page',
    'steps.1',
  ])
})
