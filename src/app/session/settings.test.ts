import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { useLab } from '../lab/store.ts'
import { loadSettings } from './settings.ts'

// Test files share the store, and others may have left entries in its log.
beforeEach(() => useLab.setState(useLab.getInitialState()))
afterEach(() => {
  vi.unstubAllGlobals()
  useLab.setState(useLab.getInitialState())
})

const page = new URL('https://lab.example/below/?steps=5#room=a')

/** Answers every request with `body`, and returns the requested addresses. */
function answer(
  body: string | Uint8Array<ArrayBuffer>,
  { status = 200, type = 'application/json' } = {},
): string[] {
  const requests: string[] = []
  vi.stubGlobal('fetch', async (url: URL) => {
    requests.push(url.href)
    return new Response(body, { status, headers: { 'Content-Type': type } })
  })
  return requests
}

it('reads tabswarm.json beside the page', async () => {
  const requests = answer('{"peer":"peers.example:9000/","secure":true,"ice":["stun:a"]}')
  expect(await loadSettings(page)).toEqual({
    peer: 'peers.example:9000/',
    secure: true,
    ice: ['stun:a'],
  })
  expect(requests).toEqual(['https://lab.example/below/tabswarm.json'])
  expect(useLab.getState().log).toEqual([])
})

it('reads it as Windows editors save it', async () => {
  answer(Uint8Array.from(Buffer.from('\ufeff{\r\n  "secure": true, // https\r\n}\r\n', 'utf16le')))
  expect(await loadSettings(page)).toEqual({ secure: true })
})

it('goes on silently where there is none', async () => {
  answer('not there', { status: 404 })
  expect(await loadSettings(page)).toEqual({})
  answer('<title>Not found</title>', { type: 'text/html; charset=utf-8' })
  expect(await loadSettings(page)).toEqual({})
  vi.stubGlobal('fetch', () => Promise.reject(new TypeError('no network')))
  expect(await loadSettings(page)).toEqual({})
  expect(useLab.getState().log).toEqual([])
})

it('says what is wrong with one that cannot be used', async () => {
  answer('{"ice":["nonsense"]}')
  expect(await loadSettings(page)).toEqual({})
  expect(useLab.getState().notice?.text).toMatch(
    /^tabswarm\.json beside this page cannot be used\. ice\.0: got "nonsense"; expected stun:/,
  )
  answer('{"ice":')
  expect(await loadSettings(page)).toEqual({})
  expect(useLab.getState().notice?.text).toMatch(/cannot be used. It is no JSON: /)
})
