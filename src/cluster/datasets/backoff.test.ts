import { expect, it, vi } from 'vitest'
import { skipBackoffPauses } from './backoff.fixture.ts'
import { type RetryHints, readRetryHints, TransientError, withBackoff } from './backoff.ts'

const pauses = skipBackoffPauses()
const gap = (hints?: RetryHints) => new TransientError('dataset', 'no network', hints)

it('gives up within seconds if nothing has ever come', async () => {
  await expect(withBackoff(() => Promise.reject(gap()))).rejects.toThrow('no network')
  expect(pauses.totalMs).toBe(7_500)
})

it('waits for minutes once a download has begun', async () => {
  const attempt = vi
    .fn()
    .mockRejectedValueOnce(gap({ madeProgress: true }))
    .mockRejectedValue(gap())
  await expect(withBackoff(attempt)).rejects.toThrow('no network')
  expect(pauses.totalMs).toBeGreaterThan(180_000)
})

it.each([
  ['3', 3_000],
  ['86400', 30_000],
  ['Fri, 31 Dec 2100 23:59:59 GMT', 30_000],
  ['soon', 500],
])('pauses as Retry-After: %s asks, up to a limit', async (header, pauseMs) => {
  const hints =
    readRetryHints(new Response('', { status: 429, headers: { 'Retry-After': header } })) ??
    undefined
  expect(
    await withBackoff(vi.fn().mockRejectedValueOnce(gap(hints)).mockResolvedValue('file')),
  ).toBe('file')
  expect(pauses.totalMs).toBe(pauseMs)
})

it('does not retry a permanent failure, and ends a pause when it is aborted', async () => {
  expect(readRetryHints(new Response('', { status: 404 }))).toBeNull()
  await expect(withBackoff(() => Promise.reject(new Error('wrong file')))).rejects.toThrow(
    'wrong file',
  )
  expect(pauses.totalMs).toBe(0)
  await expect(
    withBackoff(() => Promise.reject(gap()), { signal: AbortSignal.abort() }),
  ).rejects.toThrow(/abort/i)
})

it('takes the caller’s pauses and its test for transient failures', async () => {
  const attempt = vi.fn().mockRejectedValue(new Error('away'))
  const options = { pausesMs: [1_000, 3_000], isTransient: ({ message }) => message === 'away' }
  await expect(withBackoff(attempt, options)).rejects.toThrow('away')
  expect([attempt.mock.calls.length, pauses.totalMs]).toEqual([3, 4_000])
  attempt.mockClear().mockRejectedValue(new Error('wrong'))
  await expect(withBackoff(attempt, options)).rejects.toThrow('wrong')
  expect(attempt).toHaveBeenCalledOnce()
})
