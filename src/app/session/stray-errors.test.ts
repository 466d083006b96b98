import { afterEach, expect, it, vi } from 'vitest'
import { useLab } from '../lab/store.ts'
import { tellStrayErrors } from './stray-errors.ts'

afterEach(() => {
  vi.unstubAllGlobals()
  useLab.setState(useLab.getInitialState(), true)
})

it('tells once what failed outside of drawing, and nothing of what extensions do', () => {
  const window = new EventTarget()
  vi.stubGlobal('window', window)
  useLab.setState({ log: [] })
  tellStrayErrors()
  const fail = (error: unknown) => window.dispatchEvent(Object.assign(new Event('error'), { error }))
  const foreign = new Error('not ours')
  foreign.stack = 'Error: not ours\n at chrome-extension://abc/inpage.js:1'
  for (const error of [new Error('a listener failed'), new Error('a listener failed'), null, foreign]) fail(error)
  window.dispatchEvent(Object.assign(new Event('unhandledrejection'), { reason: new Error('a promise failed') }))
  expect(useLab.getState().log.map(({ text }) => text)).toEqual([
    'Something went wrong on this page: a listener failed',
    'Something went wrong on this page: a promise failed',
  ])
})

it('a listener of the store that fails stops neither the others nor who has changed the state, and its error is told later', () => {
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
