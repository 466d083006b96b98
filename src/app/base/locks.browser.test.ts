// @module-tag long

import { afterEach, expect, it, vi } from 'vitest'
import { takeLock } from './locks.ts'

afterEach(() => void vi.restoreAllMocks())

it('grants a lock to one holder at a time, and waits for one that is about to be released', async () => {
  const release = await takeLock('one at a time')
  expect(release).not.toBeNull()
  expect(await takeLock('one at a time')).toBeNull()
  const next = takeLock('one at a time')
  release?.()
  expect(await next).not.toBeNull()
})

it('gets a free lock although the time is up before the browser answers', async () => {
  const request = navigator.locks.request.bind(navigator.locks)
  vi.spyOn(navigator.locks, 'request').mockImplementationOnce((...args) => {
    const answer = request(...args)
    // The page draws its first screen, and hears nothing meanwhile.
    const busyUntilMs = performance.now() + 1_100
    while (performance.now() < busyUntilMs);
    return answer
  })
  expect(await takeLock('on a busy device')).not.toBeNull()
  expect(await takeLock('on a busy device')).toBeNull()
})

it('gives a lock to exactly one of many that ask at once', async () => {
  const answers = await Promise.all(Array.from({ length: 128 }, () => takeLock('one of many')))
  expect(answers.filter((release) => release !== null)).toHaveLength(1)
})
