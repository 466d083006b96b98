// @module-tag long

import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { skipBackoffPauses } from '../../cluster/datasets/backoff.fixture.ts'
import { downloadOne } from './download.fixture.ts'
import { describeDownload } from './download-progress.ts'
import { chooseNextMirror, type Mirror, recordTrial, shouldAbandonMirror } from './mirrors.ts'

describe('the choice of a mirror', () => {
  let nowMs: number
  let storedBytes: number
  beforeEach(() => {
    nowMs = 0
    storedBytes = 1e6
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  })
  afterEach(() => vi.restoreAllMocks())

  /** A mirror with a speed has just had its trial. */
  function mirror(bytesPerSecond?: number, { bytes = 170e6, hasRanges = true } = {}): Mirror {
    const countBytes = () => ({ missing: bytes - storedBytes, partial: storedBytes })
    const created = { countBytes, hasRanges, bytesPerSecond }
    if (bytesPerSecond !== undefined) recordTrial(created, 1_000)
    return created
  }
  const leaves = (current: Mirror, ...others: Mirror[]) =>
    shouldAbandonMirror(current, others, {
      position: storedBytes,
      awaitedBytes: current.countBytes().missing,
    })
  const busy = (retryAfterMs = 0) => ({ kind: 'wrong', reason: '429', retry: { retryAfterMs } })
  const missing = { kind: 'wrong', reason: '404' }

  it('tries another mirror only while much time is left', () => {
    expect(leaves(mirror(75e3), mirror())).toBe(true)
    expect(leaves(mirror(0), mirror())).toBe(true)
    expect(leaves(mirror(10e6), mirror())).toBe(false)
    storedBytes = 169e6
    expect(leaves(mirror(75e3), mirror())).toBe(false)
  })

  it('settles on the fastest of several slow mirrors', () => {
    const all = [mirror(75e3), mirror(200e3), mirror(0), mirror(180e3)]
    expect(chooseNextMirror(all)).toBe(all[1])
    expect(all.map((one) => leaves(one, ...all))).toEqual([true, false, true, false])
    expect(leaves(mirror(0), mirror(0))).toBe(false)
  })

  it('chooses a slower mirror whose files are small enough to finish first', () => {
    const all = [mirror(200e3), mirror(100e3, { bytes: 50e6 })]
    expect(chooseNextMirror(all)).toBe(all[1])
  })

  it('takes into account that a mirror without range requests starts over', () => {
    const all = [mirror(200e3, { hasRanges: false }), mirror(75e3)]
    expect(chooseNextMirror(all)).toBe(all[0])
    expect(leaves(all[0], mirror())).toBe(true)
    storedBytes = 150e6
    expect(chooseNextMirror(all)).toBe(all[1])
    expect(leaves(all[0], mirror())).toBe(false)
  })

  it('retries a failed mirror with growing pauses, and respects Retry-After', () => {
    const [slow, failing] = [mirror(75e3), mirror()]
    const countSecondsUntilDue = (failure) => {
      recordTrial(failing, 1_000, failure)
      const startMs = nowMs
      while (nowMs - startMs < 1e6 && !leaves(slow, failing)) nowMs += 1_000
      return (nowMs - startMs) / 1_000
    }
    const failures = [busy(), busy(), busy(300_000), missing]
    expect(failures.map(countSecondsUntilDue)).toEqual([10, 20, 300, 1_000])
  })

  it('lets hosts that send nothing time out, instead of alternating between them', () => {
    const [silent, failing] = [mirror(0), mirror()]
    recordTrial(failing, 1_000, busy())
    nowMs = 1e6
    expect(leaves(silent, failing)).toBe(false)
    recordTrial(silent, 1_000, busy())
    expect(chooseNextMirror([silent, failing])).toBeUndefined()
  })
})

it('says how long a download will take', () => {
  const detail = (bytesPerSecond: number, storedBytes = 12e6) =>
    describeDownload(
      { storedBytes, awaitedBytes: 170e6 - storedBytes, bytesPerSecond, host: 'a.example' },
      170e6,
    ).detail
  expect(detail(75e3)).toBe('35 min left, 12 of 170 MB, 75 kB/s from a.example')
  expect(detail(7.9e6)).toBe('20 s left, 12 of 170 MB, 7.9 MB/s from a.example')
  expect(detail(0)).toBe('12 of 170 MB, waiting for a.example')
  expect(detail(1e6, 170e6)).toBe('170 of 170 MB from a.example')
})

describe('a download with mirrors', () => {
  const content = randomBytes(300_000)
  const other = randomBytes(content.length)
  const sha256 = createHash('sha256').update(content).digest('hex')
  const servers: Server[] = []
  skipBackoffPauses()
  /** the mirror's number and the first byte, for each request */
  let asked: string[]
  let folder: string
  let file: string

  beforeEach(async () => {
    asked = []
    folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
    file = path.join(folder, 'a.tar.gz')
  })
  afterEach(async () => {
    for (const server of servers.splice(0)) server.close().closeAllConnections()
    await rm(folder, { recursive: true, force: true })
  })

  type Answer = (response: ServerResponse, start: number) => unknown
  const ranged =
    (bytes: Buffer, end = bytes.length): Answer =>
    (response, start) =>
      response
        .writeHead(206, { 'Content-Range': `bytes ${start}-${bytes.length - 1}/${bytes.length}` })
        .end(bytes.subarray(start, end))
  const missing: Answer = (response) => response.writeHead(404).end()

  /**
   * Without `tickMs`, no mirror is ever judged by its speed, so that a busy machine changes
   * nothing.
   */
  async function downloadFrom(answers: Answer[], options = {}): Promise<void> {
    const urls: string[] = []
    for (const [i, answer] of answers.entries()) {
      const server = createServer(({ headers }, response) => {
        const start = Number(/\d+/.exec(headers.range ?? '0'))
        asked.push(`${i} from ${start}`)
        answer(response, start)
      })
      servers.push(server)
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
      urls.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${i}`)
    }
    await downloadOne(
      { url: urls[0], mirrors: urls.slice(1), bytes: content.length, sha256, file },
      { tickMs: 1e6, ...options },
    )
    expect(await readFile(file)).toEqual(content)
    expect(await readdir(folder)).toEqual(['a.tar.gz'])
  }

  it('asks no mirror while the first address delivers', async () => {
    await downloadFrom([ranged(content), missing])
    expect(asked).toEqual(['0 from 0'])
  })

  it('abandons a mirror that has slowed down, and keeps its bytes', async () => {
    await writeFile(`${file}.part`, content.subarray(0, 1_000))
    const stops: Answer = (response, start) =>
      response.writeHead(206).write(content.subarray(start, 50_000))
    const stored: number[] = []
    await downloadFrom([stops, ranged(content)], {
      tickMs: 20,
      onProgress: ({ fraction }) => stored.push(Math.round(fraction * content.length)),
    })
    expect(stored[0]).toBeGreaterThanOrEqual(1_000)
    expect(stored).toEqual(stored.toSorted((a, b) => a - b))
    expect(asked.filter((request) => request.endsWith(' from 0'))).toEqual([])
  })

  it('returns to a slow mirror when the others fail', async () => {
    const slowAtFirst: Answer = (response, start) =>
      asked.some((request) => request.startsWith('1')) && ranged(content)(response, start)
    await downloadFrom([slowAtFirst, missing], { tickMs: 100 })
    expect(asked.at(-1)).toMatch(/^0 from/)
  })

  it('continues elsewhere after a break, also without range requests', async () => {
    await downloadFrom([ranged(content, 70_000), (response) => response.end(content)])
    expect(asked).toEqual(['0 from 0', '0 from 70000', '1 from 70000'])
  })

  it('keeps what is stored when a mirror without range requests ends before it has caught up', async () => {
    await writeFile(`${file}.part`, content.subarray(0, 200_000))
    await downloadFrom([
      (response) => response.writeHead(200).end(content.subarray(0, 100_000)),
      ranged(content),
    ])
    expect(asked).toEqual(['0 from 200000', '1 from 200000'])
  })

  it('drops only the bytes of a mirror that has another file', async () => {
    await downloadFrom([ranged(content, 70_000), ranged(other), ranged(content)])
    expect(asked).toEqual(['0 from 0', '0 from 70000', '1 from 70000', '1 from 0', '2 from 70000'])
  })

  it('replaces a wrong beginning, and does not blame the mirror that came after it', async () => {
    await downloadFrom([ranged(other, 70_000), ranged(content)])
    expect(asked).toEqual(['0 from 0', '0 from 70000', '1 from 70000', '1 from 0'])
  })

  it('reports each mirror’s failure when all fail, and keeps the partial file', async () => {
    await writeFile(`${file}.part`, content.subarray(0, 1_000))
    const failing = downloadFrom([
      missing,
      (response) => response.destroy(),
      (response) => response.writeHead(200, { 'Content-Type': 'text/html' }).end('Log in'),
      (response) => response.end('short'),
      ranged(content.subarray(1)),
      (response) => response.writeHead(206).end(Buffer.concat([other, other])),
      ranged(other),
    ])
    await expect(failing).rejects.toThrow(
      /0: HTTP 404.*; .* cannot be reached .*2: sent a web page.*3: has 5 bytes, expected 300000.*4: sent "bytes 1000-299998\/299999".*5: sent more than.*6: sha256 of/,
    )
    expect(await readdir(folder)).toEqual(['a.tar.gz.part'])
    expect(await readFile(`${file}.part`)).toEqual(content.subarray(0, 1_000))
  })
})
