import { expect, it } from 'vitest'
import { stepEvent } from '../../cluster/results/events.fixture.ts'
import { createShownRun } from '../base/state.fixture.ts'
import { findHiddenSlowdown } from './hidden-tabs.ts'
import { createMetricsStore } from './metrics/store.fixture.ts'

type Worker = [computeMs: number, state: 'visible' | 'hidden', browser?: 'other']

function slowdownOf(workers: Worker[], steps = 20) {
  const tabs = workers.map(([, state, browser], rank) => ({
    id: `tab-${rank}`,
    self: rank === 0,
    browser: browser ?? ('this' as const),
    hidden: state === 'hidden',
    backend: null,
  }))
  const events = workers.flatMap(([computeMs], rank) =>
    Array.from({ length: steps }, (_, step) => stepEvent(rank, step + 1, { computeMs })),
  )
  const ids = tabs.map(({ id }) => id)
  return findHiddenSlowdown(createShownRun(ids, 'running'), tabs, createMetricsStore(events))
}

const visible: Worker = [100, 'visible']

it('says how much slower the hidden tabs of this browser are', () => {
  expect(slowdownOf([visible, [270, 'hidden'], [300, 'hidden']])).toBe(2.7)
})

it.each<[string, Worker[], number?]>([
  ['a small difference', [visible, [150, 'hidden']]],
  ['a slow tab beside a fast hidden one', [visible, [300, 'hidden'], [100, 'hidden']]],
  ['a slow device', [visible, [300, 'hidden', 'other']]],
  ['a slow tab in sight', [visible, [300, 'visible']]],
  ['the first steps', [visible, [300, 'hidden']], 19],
])('does not blame hiding for %s', (_, workers, steps) => {
  expect(slowdownOf(workers, steps)).toBeNull()
})
