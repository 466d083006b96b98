import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { useScreenSleep } from '../base/phone.ts'
import { createShownRoom, createShownRun, createShownTab } from '../base/state.fixture.ts'
import { useLab } from '../lab/store.ts'
import { keepScreenOn } from './screen-lock.ts'

afterEach(() => {
  stop()
  vi.unstubAllGlobals()
})

let page: EventTarget & { hidden: boolean }
/** Locks that this page has now. */
let locks: number
let stop = () => {}
beforeEach(() => {
  page = Object.assign(new EventTarget(), { hidden: false })
  locks = 0
  useScreenSleep.setState({ mayGoDark: 'no' })
  useLab.setState({ run: null })
  vi.stubGlobal('document', page)
})

/** @param refuses whether the browser refuses a lock now */
function stubLocks(refuses = () => false) {
  const request = vi.fn(async () => {
    if (refuses()) throw new DOMException('Permission was denied', 'NotAllowedError')
    locks++
    return { release: async () => void locks-- }
  })
  vi.stubGlobal('navigator', { wakeLock: { request } })
  return request
}

const settled = () => new Promise((done) => setTimeout(done))

async function locksWith(...run: Parameters<typeof createShownRun>): Promise<number> {
  useLab.setState({ room: createShownRoom([createShownTab('a', 0)]), run: createShownRun(...run) })
  await settled()
  return locks
}

it('any device keeps its screen on while it trains, and asks again when its page returns', async () => {
  const request = stubLocks()
  const show = async (hidden: boolean) => {
    page.hidden = hidden
    page.dispatchEvent(new Event('visibilitychange'))
    await settled()
  }

  stop = keepScreenOn()
  expect(await locksWith(['b'], 'running'), 'it only watches').toBe(0)
  expect(await locksWith(['a', 'b'], 'preparing')).toBe(1)
  expect(await locksWith(['a', 'b'], 'running')).toBe(1)
  await show(true)
  await show(false)
  expect([locks, request.mock.calls.length]).toEqual([1, 2])
  expect(await locksWith(['a', 'b'], 'paused')).toBe(0)
  expect(
    await locksWith(['worker-0'], 'running', { simulation: { backend: null, preparing: null } }),
  ).toBe(1)
  expect(await locksWith(['a'], 'finished')).toBe(0)
})

it('asks again at the next tap where Safari refuses, because somebody else has started the run', async () => {
  // WebKit's rule (WakeLock.cpp): without a tap a moment ago it refuses, until a request on this
  // page has succeeded.
  let isTapped = false
  let hasSucceeded = false
  stubLocks(() => {
    hasSucceeded ||= isTapped
    return !hasSucceeded
  })
  const tap = async () => {
    isTapped = true
    page.dispatchEvent(new Event('touchend'))
    await settled()
    isTapped = false
  }

  stop = keepScreenOn()
  await tap()
  expect(await locksWith(['a', 'b'], 'running')).toBe(0)
  expect(useScreenSleep.getState().mayGoDark).toBe('until tapped')
  await tap()
  expect([locks, useScreenSleep.getState().mayGoDark]).toEqual([1, 'no'])
  expect(await locksWith(['a', 'b'], 'paused')).toBe(0)
  expect(await locksWith(['a', 'b'], 'running'), 'without another tap').toBe(1)
})

it('says so if a phone refuses even after a tap', async () => {
  const request = stubLocks(() => true)
  stop = keepScreenOn()
  await locksWith(['a'], 'running')
  for (let taps = 0; taps < 3; taps++) {
    page.dispatchEvent(new Event('touchend'))
    await settled()
  }
  expect([locks, request.mock.calls.length, useScreenSleep.getState().mayGoDark]).toEqual([
    0,
    2,
    'yes',
  ])
})
