import { beforeEach, expect, it } from 'vitest'
import { evaluationEvent } from '../../../cluster/results/events.fixture.ts'
import { CONFIG_VERSION } from '../../../engine/index.ts'
import { createMetricsStore } from '../../record/metrics/store.fixture.ts'
import { createFinishedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { compareWithNext } from '../past-runs/compare.ts'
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

it('compares only runs that began since it was opened', () => {
  const metrics = createMetricsStore([evaluationEvent(0, 10, {})])
  compareWithNext(createFinishedRun('older'), metrics)
  useLab.setState({ run: createFinishedRun('old') })
  openLesson(lesson)
  compareWithNext(createFinishedRun('old'), metrics)
  compareWithNext(createFinishedRun('new'), metrics)
  expect(useLab.getState().earlierRuns.map(({ id }) => id)).toEqual(['new'])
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
