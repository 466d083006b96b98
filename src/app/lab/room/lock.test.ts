import { expect, it } from 'vitest'
import { noFaults } from '../../../cluster/index.ts'
import { createShownRoom, createShownTab } from '../../base/state.fixture.ts'
import { createActions } from '../actions.ts'
import { useLab } from '../store.ts'
import { forbidFaultsInLockedRoom, rememberLock, updateLessonLock } from './lock.ts'

it('a lesson locks the room until it ends, unless somebody has locked or unlocked it', () => {
  const lesson = { id: 'x', code: null, step: 0, trial: 0 }
  const free = createShownRoom([])
  const taught = { ...free, lesson, locked: true }
  expect(updateLessonLock(lesson, free)).toBe(true)
  expect(updateLessonLock({ ...lesson, step: 1 }, taught)).toBeNull()
  expect(updateLessonLock(null, taught)).toBe(false)
  expect(updateLessonLock(null, taught), 'only once').toBeNull()

  expect(updateLessonLock(lesson, { ...free, locked: true }), 'locked before').toBeNull()
  expect(updateLessonLock(null, taught)).toBeNull()

  for (const locked of [false, true]) {
    expect(updateLessonLock(lesson, free)).toBe(true)
    rememberLock(locked, taught)
    expect(updateLessonLock(null, { ...taught, locked }), 'changed in between').toBeNull()
  }
})

it('clears the injected faults of a pupil in a locked room', () => {
  const posted: unknown[] = []
  const actions = createActions(
    {} as never,
    {} as never,
    { post: (command) => void posted.push(command) },
    async () => null,
  )
  useLab.setState({
    room: {
      ...createShownRoom([
        createShownTab('a', 0, { self: false }),
        createShownTab('b', 1, { self: true }),
      ]),
      locked: true,
    },
  })
  forbidFaultsInLockedRoom(actions)
  actions.injectFaults({ ...noFaults, slowMs: 500 })
  expect(posted.at(-1)).toEqual({ type: 'faults', faults: noFaults })
})
