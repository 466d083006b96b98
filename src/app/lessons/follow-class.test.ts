import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { ShownLesson } from '../../cluster/index.ts'
import { createShownTab } from '../base/state.fixture.ts'
import { encodeLesson } from '../lab/lessons/code.ts'
import { listLessons } from '../lab/lessons/library/index.ts'
import { enterStep, leaveLesson, openLesson } from '../lab/lessons/visit.ts'
import { useLab } from '../lab/store.ts'
import { goToHostLesson, syncClassLesson } from './follow-class.ts'

const [lesson] = listLessons()
const showLesson = vi.fn<(shown: ShownLesson | null) => void>((shown) => hear(shown))

/** What the room says arrives in the store. */
const hear = (shown: ShownLesson | null) =>
  useLab.setState(({ room }) => ({ room: { ...room, lesson: shown } }))

let stop = () => {}
const enter = (isHost: boolean) => {
  const tabs = [createShownTab('a', 0, { self: isHost }), createShownTab('b', 1, { self: !isHost })]
  useLab.setState(({ room }) => ({ room: { ...room, tabs } }))
  stop = syncClassLesson(showLesson)
}

beforeEach(() => {
  useLab.setState(useLab.getInitialState(), true)
  showLesson.mockClear()
})
afterEach(() => stop())

it('follows the host from step to step, with its settings, and out of the lesson', () => {
  enter(false)
  hear({ id: lesson.id, code: null, step: 0, trial: 0 })
  expect(useLab.getState()).toMatchObject({
    lesson: { lesson: { id: lesson.id }, step: 0 },
    simulated: false,
  })
  const withTrials = lesson.steps.findIndex(({ trials }) => trials.length > 1)
  hear({ id: lesson.id, code: null, step: withTrials, trial: 0 })
  const { draft } = useLab.getState()
  hear({ id: lesson.id, code: null, step: withTrials, trial: 1 })
  expect(useLab.getState().lesson?.step).toBe(withTrials)
  expect(useLab.getState().draft).not.toEqual(draft)
  leaveLesson()
  expect(showLesson, 'whoever leaves, leaves alone').not.toHaveBeenCalled()
  goToHostLesson({ id: lesson.id, code: null, step: withTrials, trial: 1 })
  expect(useLab.getState().lesson?.step).toBe(withTrials)
  hear(null)
  expect(useLab.getState().lesson).toBeNull()
})

it('opens a lesson that the host has written, and says when it knows none of that name', () => {
  enter(false)
  const code = encodeLesson({
    id: 'mine',
    title: 'Mine',
    summary: 'Short.',
    steps: [{ title: 'One', text: ['Look.'] }],
  })
  hear({ id: 'mine', code, step: 0, trial: 0 })
  expect(useLab.getState().lesson?.lesson.title).toBe('Mine')
  hear({ id: 'of-the-future', code: null, step: 0, trial: 0 })
  expect(useLab.getState().notice?.text).toContain('Reload this page')
})

it('as host, tells the others where the lesson is, once it is shown to all', () => {
  enter(true)
  openLesson(lesson)
  expect(showLesson).not.toHaveBeenCalled()
  hear({ id: lesson.id, code: null, step: 0, trial: 0 })
  expect(useLab.getState().simulated).toBe(false)
  enterStep({ lesson, step: 1, code: null })
  expect(showLesson).toHaveBeenLastCalledWith({ id: lesson.id, code: null, step: 1, trial: 0 })
  leaveLesson()
  expect(showLesson).toHaveBeenLastCalledWith(null)
})
