import { expect, it } from 'vitest'
import { parseRunConfig } from '../../../engine/index.ts'
import { createShownRoom, createShownRun, createShownTab } from '../../base/state.fixture.ts'
import { listLessons } from '../lessons/library/index.ts'
import { explainTabMismatch, getRunTabs } from './run-tabs.ts'

const createRoom = (count: number) =>
  createShownRoom(Array.from({ length: count }, (_, rank) => createShownTab(String(rank), rank)))
const openedLink = {
  room: createRoom(1),
  run: null,
  simulated: false,
  lesson: null,
  runTabs: { count: 3, isRequired: true },
}

it('holds a link’s run back while there are too few tabs or too many', () => {
  expect(
    [1, 3, 4].map((count) => explainTabMismatch({ ...openedLink, room: createRoom(count) })),
  ).toEqual([
    'This link’s run needs 3 tabs, and 1 is here. Open 2 more, or simulate them.',
    null,
    'This link’s run needs 3 tabs, and 4 are here. Close 1, or simulate the run.',
  ])
})

it('holds nothing back where the link does not decide on the next run', () => {
  const guestTabs = [
    createShownTab('0', 0, { self: false }),
    createShownTab('1', 1, { self: true }),
  ]
  const changes = [
    { runTabs: getRunTabs(parseRunConfig({ workers: 3 }), false) },
    { simulated: true },
    { lesson: { lesson: listLessons()[0], step: 0, code: null } },
    { run: createShownRun(['0', '1'], 'running') },
    { room: { ...createShownRoom(guestTabs), locked: true } },
  ]
  for (const change of changes) expect(explainTabMismatch({ ...openedLink, ...change })).toBeNull()
})

it('names tabs only for a run that a link can repeat in them', () => {
  const config = parseRunConfig({ workers: 3 })
  expect(getRunTabs(config, false)).toEqual({ count: 3, isRequired: false })
  expect(getRunTabs(config, true)).toBeNull()
  expect(getRunTabs({ ...config, dataset: 'own-texts' }, false)).toBeNull()
})
