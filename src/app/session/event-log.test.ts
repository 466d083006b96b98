import { afterEach, expect, it, vi } from 'vitest'
import { createShownRoom, createShownRun, createShownTab } from '../base/state.fixture.ts'
import { useLab } from '../lab/store.ts'
import { logPageEvents, logUncaughtErrors } from './event-log.ts'

afterEach(() => vi.unstubAllGlobals())

it('says how long the browser had stopped a hidden tab that trained', () => {
  const page = { hidden: true }
  vi.stubGlobal('document', page)
  const stop = logPageEvents()
  let nowMs = 0
  /** What the page says when its worker is heard again after this time. */
  const after = (seconds: number) => {
    nowMs += 1_000 * seconds
    useLab.setState({ notice: null })
    useLab.setState({ nowMs })
    return useLab.getState().notice?.text
  }
  useLab.setState({
    room: createShownRoom([createShownTab('a', 0)]),
    run: createShownRun(['a'], 'running'),
  })
  expect(after(600), 'the run has just begun').toBeUndefined()
  expect(after(1)).toBeUndefined()
  expect(after(720)).toMatch(/stopped it for 12.*The run goes on where it was/)
  useLab.setState({ run: createShownRun(['a', 'b'], 'running') })
  expect(after(720)).toMatch(/The others went on without it/)
  page.hidden = false
  after(1)
  expect(after(720), 'the computer slept').toBeUndefined()
  useLab.setState({ run: createShownRun(['a'], 'finished') })
  expect(after(720)).toBeUndefined()
  stop()
})

afterEach(() => {
  vi.unstubAllGlobals()
  useLab.setState(useLab.getInitialState(), true)
})

it('logs an uncaught error once, and ignores errors of browser extensions', () => {
  const window = new EventTarget()
  vi.stubGlobal('window', window)
  useLab.setState({ log: [] })
  logUncaughtErrors()
  const fail = (error: unknown) =>
    window.dispatchEvent(Object.assign(new Event('error'), { error }))
  const foreign = new Error('not ours')
  foreign.stack = 'Error: not ours\n at chrome-extension://abc/inpage.js:1'
  for (const error of [
    new Error('a listener failed'),
    new Error('a listener failed'),
    null,
    foreign,
  ])
    fail(error)
  window.dispatchEvent(
    Object.assign(new Event('unhandledrejection'), { reason: new Error('a promise failed') }),
  )
  expect(useLab.getState().log.map(({ text }) => text)).toEqual([
    'Something went wrong on this page: a listener failed',
    'Something went wrong on this page: a promise failed',
  ])
})

it('keeps running the other listeners and the caller if a store listener throws, and reports its error later', () => {
  const later: (() => void)[] = []
  vi.stubGlobal('queueMicrotask', (task: () => void) => later.push(task))
  const otherListener = vi.fn()
  const ends = [
    useLab.subscribe(() => {
      throw new Error('broken run')
    }),
    useLab.subscribe(otherListener),
  ]
  useLab.setState({ nowMs: 1 })
  expect(otherListener).toHaveBeenCalledOnce()
  expect(later[0]).toThrow('broken run')
  for (const end of ends) end()
})
