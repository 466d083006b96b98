import createDebug from 'debug'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { addDebugChannels, logIgnored, takeDebugChannels } from './debug-log.ts'

const namespacesBefore = createDebug.namespaces ?? ''
let written: string
beforeEach(() => {
  written = ''
  createDebug.enable('')
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    written += text
    return true
  })
})
afterEach(() => {
  createDebug.enable(namespacesBefore)
  vi.restoreAllMocks()
})

it('writes an error with its causes, only to a channel that is on', () => {
  const error = new Error('the disk is 100%occupied', { cause: new TypeError('no space') })
  logIgnored('storage', 'saving')(error)
  createDebug.enable('tabswarm:*,-tabswarm:room')
  logIgnored('room', 'leaving')(error)
  expect(written).toBe('')
  logIgnored('storage', 'saving')(error)
  expect(written).toMatch(
    /tabswarm:storage.*saving failed: Error: the disk is 100%occupied\n.*debug-log.test.ts.*caused by TypeError: no space/s,
  )
})

it.each([
  ['page.goto: timeout at http://127.0.0.1:5173/#room=HIDDEN&secret=HIDDEN', '127.0.0.1:5173/#…'],
  ['no answer from "https://lab.example/?ice=turn:me:HIDDEN@relay.example"', 'lab.example/?…"'],
  ['postgres://me:HIDDEN@db.example/runs refuses', 'postgres://…@db.example/runs refuses'],
  ['got #secret=HIDDEN, or %23secret%3DHIDDEN', 'got #secret=…'],
  ['{"secret": "HIDDEN"} is cut short', '{"secret": "…"} is cut short'],
])('hides the secrets in %s', (message, shown) => {
  createDebug.enable('tabswarm:*')
  logIgnored('room', 'joining')(new Error(message, { cause: message }))
  expect(written).toContain(shown)
  expect(written).not.toContain('HIDDEN')
})

it('passes the enabled channels to a thread through its name', () => {
  expect(takeDebugChannels(addDebugChannels('jobs core'))).toBe('jobs core')
  createDebug.enable('tabswarm:run tabswarm:data')
  const name = addDebugChannels('jobs core')
  createDebug.enable('')
  expect(takeDebugChannels(name)).toBe('jobs core')
  logIgnored('data', 'reading')('too late')
  expect(written).toContain('reading failed: too late')
})
