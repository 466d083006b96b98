import { beforeEach, expect, it } from 'vitest'
import { CONFIG_VERSION } from '../../../engine/index.ts'
import { useLab } from '../store.ts'
import { parseLesson } from './schema.ts'
import {
  chooseTrial,
  enterStep,
  findChosenTrial,
  getShownControls,
  leaveLesson,
  openLesson,
} from './visit.ts'

const lesson = parseLesson({
  version: CONFIG_VERSION,
  id: 'a-lesson',
  title: 'A lesson',
  summary: 'About something',
  config: { workers: 3 },
  controls: ['alpha'],
  steps: [
    { title: 'One', text: ['.'], axis: 'megabytes' },
    {
      title: 'Two',
      text: ['.'],
      trials: [
        { label: 'A', config: { alpha: 1 } },
        { label: 'B', config: { alpha: 2 } },
      ],
    },
  ],
})
const second = { lesson, step: 1, code: null }

beforeEach(() => useLab.setState(useLab.getInitialState()))

it('puts the lab in the state of the step, and leaves it there', () => {
  openLesson(lesson)
  expect(useLab.getState()).toMatchObject({
    simulated: true,
    xAxis: 'megabytes',
    draft: { workers: '3' },
  })
  expect(getShownControls(useLab.getState())).toEqual(['alpha'])
  enterStep(second)
  expect(useLab.getState()).toMatchObject({
    xAxis: 'megabytes',
    draft: { workers: '3', alpha: '1' },
  })
  chooseTrial(second, 1)
  leaveLesson()
  expect(useLab.getState()).toMatchObject({ lesson: null, draft: { workers: '3', alpha: '2' } })
  expect(getShownControls(useLab.getState())).toBeNull()
})

it('finds the trial whose settings are in the form', () => {
  enterStep(second)
  expect(findChosenTrial(second, useLab.getState())).toBe(0)
  chooseTrial(second, 1)
  expect(findChosenTrial(second, useLab.getState())).toBe(1)
  expect(findChosenTrial(second, { ...useLab.getState(), simulated: false })).toBe(-1)
  useLab.setState(({ draft }) => ({ draft: { ...draft, alpha: '7' } }))
  expect(findChosenTrial(second, useLab.getState())).toBe(-1)
})
