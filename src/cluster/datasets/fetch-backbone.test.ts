import { createHash } from 'node:crypto'
import { afterEach, expect, it, vi } from 'vitest'
import { backbone } from '../../engine/index.ts'
import { skipBackoffPauses } from './backoff.fixture.ts'
import {
  BACKBONE_PENDING_STATUS,
  BACKBONE_PROGRESS_HEADER,
  fetchBackbone,
} from './fetch-backbone.ts'

skipBackoffPauses()

const LAB = 'https://static.example/lab/datasets/'

afterEach(() => void vi.restoreAllMocks())

/** A static lab without the file, and a hub that answers so. */
const hubAnswers = (answer: (range: string | null) => Response) =>
  vi
    .spyOn(globalThis, 'fetch')
    .mockImplementation(async (address, request) =>
      address === backbone.published.url
        ? answer(new Headers(request?.headers).get('Range'))
        : new Response('', { status: 404 }),
    )

it.each([
  [429, 'HTTP 429: it is busy or limits downloads; try again in a few minutes'],
  [403, 'HTTP 403: a firewall or proxy may block it'],
  [200, 'a web page came instead: a firewall or proxy may block it'],
  [404, 'is neither at'],
])('says what a web page with status %i from the hub means', async (status, message) => {
  hubAnswers(() => new Response('<p>No', { status, headers: { 'Content-Type': 'text/html' } }))
  await expect(fetchBackbone(LAB)).rejects.toThrow(message)
})

/** Sends some bytes, and then breaks unless they are the last. */
function sending(bytes: Uint8Array, status: number, isLast: boolean): Response {
  const pieces = [bytes]
  const body = new ReadableStream({
    pull(to) {
      if (pieces.length > 0) to.enqueue(pieces.pop())
      else if (isLast) to.close()
      else to.error(new Error('connection reset'))
    },
  })
  return new Response(body, { status })
}

const file = Uint8Array.from({ length: 30 }, (_, i) => i)
/** The file is not the published one, so its refusal shows which bytes have been put together. */
const whole = `the sha256 of its 30 bytes is ${createHash('sha256').update(file).digest('hex')}`

it('continues a download where it broke', async () => {
  const ranges: (string | null)[] = []
  hubAnswers((range) => {
    ranges.push(range)
    const start = Number(range?.match(/\d+/)?.[0] ?? 0)
    return sending(file.subarray(start, start + 10), range ? 206 : 200, start === 20)
  })
  await expect(fetchBackbone(LAB)).rejects.toThrow(whole)
  expect(ranges).toEqual([null, 'bytes=10-', 'bytes=20-'])
})

it('begins again with a server that has no range requests, and gives up if it gets no further', async () => {
  hubAnswers((range) => sending(range ? file : file.subarray(0, 10), 200, range !== null))
  await expect(fetchBackbone(LAB)).rejects.toThrow(whole)
  hubAnswers(() => sending(file.subarray(0, 10), 200, false))
  await expect(fetchBackbone(LAB)).rejects.toThrow('from huggingface.co (connection reset)')
})

it('waits for as long as the lab’s server is downloading, and shows its progress', async () => {
  let asked = 0
  vi.spyOn(globalThis, 'fetch').mockImplementation(async () =>
    ++asked <= 20
      ? new Response('', {
          status: BACKBONE_PENDING_STATUS,
          headers: { [BACKBONE_PROGRESS_HEADER]: String(asked / 20) },
        })
      : new Response(file),
  )
  const onBytes = vi.fn()
  await expect(fetchBackbone(LAB, onBytes)).rejects.toThrow(whole)
  expect(onBytes).toHaveBeenNthCalledWith(20, backbone.published.bytes, backbone.published.bytes)
})
