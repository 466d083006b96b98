import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { TransientError } from '../../cluster/index.ts'
import { LabError } from '../../engine/index.ts'
import { downloadFromBestSource } from './download-files.ts'
import { SourceSelector } from './source-selector.ts'

describe('the choice of a source', () => {
  let nowMs: number
  let choice: SourceSelector<string>
  const busy = (retryAfterMs = 0) => new TransientError('dataset', 'HTTP 429', { retryAfterMs })
  beforeEach(() => {
    nowMs = 0
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
    choice = new SourceSelector(['hub', 'official'], (name) => (name === 'hub' ? 100 : 300), 1_000)
  })
  afterEach(() => vi.restoreAllMocks())

  it('chooses the source that would finish first, judging by its missing bytes', () => {
    choice.recordTrial('hub', { bytesPerSecond: 1 })
    expect(choice.chooseNext()).toBe('official')
    choice.recordTrial('official', { bytesPerSecond: 2 })
    expect(choice.chooseNext()).toBe('hub')
    expect(choice.estimateOthers('hub', true)).toEqual([150])
  })

  it('retries a failed source with growing pauses, and respects Retry-After', () => {
    const countSecondsUntilDue = (failure: LabError) => {
      choice.recordTrial('hub', { failure })
      const startMs = nowMs
      while (nowMs - startMs < 1e6 && choice.estimateOthers('official', true)[0]) nowMs += 1_000
      return (nowMs - startMs) / 1_000
    }
    const failures = [busy(), busy(), busy(300_000), new LabError('dataset', 'HTTP 404')]
    expect(failures.map(countSecondsUntilDue)).toEqual([10, 20, 300, 1_000])
  })

  it('lets hosts that send nothing time out, instead of alternating between them', () => {
    expect(choice.estimateOthers('hub', false)).toEqual([undefined])
    choice.recordTrial('official', { failure: busy() })
    nowMs = 1e6
    expect(choice.estimateOthers('hub', false)).toEqual([Number.POSITIVE_INFINITY])
    choice.recordTrial('hub', { failure: busy() })
    expect(choice.chooseNext()).toBeUndefined()
  })
})

describe('a download with two sources', () => {
  const contents = { hub: randomBytes(200_000), official: randomBytes(300_000) }
  type Name = keyof typeof contents
  type Answer = (response: ServerResponse, rest: Buffer) => unknown
  let server: Server
  let folder: string
  let asked: Name[]

  beforeEach(async () => {
    asked = []
    folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
  })
  afterEach(async () => {
    server.close().closeAllConnections()
    await rm(folder, { recursive: true })
  })

  const fast: Answer = (response, rest) => response.writeHead(206).end(rest)
  /** It would take longer than a test may. */
  const slow: Answer = (response, rest) => {
    response.writeHead(206)
    let sent = 0
    const timer = setInterval(() => response.write(rest.subarray(sent, ++sent)), 5)
    response.on('close', () => clearInterval(timer))
  }

  /** Resolves with the name of the source that was used. */
  async function downloadFrom(answers: Record<Name, Answer>): Promise<Name> {
    server = createServer(({ url = '', headers }, response) => {
      const name = url.slice(1) as Name
      asked.push(name)
      answers[name](response, contents[name].subarray(Number(/\d+/.exec(headers.range ?? '0'))))
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const sources = (['hub', 'official'] as const).map((name) => ({
      folder,
      files: [
        {
          fileName: name,
          url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${name}`,
          bytes: contents[name].length,
          sha256: createHash('sha256').update(contents[name]).digest('hex'),
        },
      ],
      async use() {
        expect(contents[name].equals(await readFile(path.join(folder, name)))).toBe(true)
        return name
      },
    }))
    const used = await downloadFromBestSource({ sources, findResult: async () => null, tickMs: 10 })
    expect(await readdir(folder)).toEqual([])
    return used
  }

  it('abandons a slow source for a fast one', async () => {
    expect(await downloadFrom({ hub: slow, official: fast })).toBe('official')
  })

  it('returns from a slow source to the first after its HTTP 429', async () => {
    const busyOnce: Answer = (response, rest) =>
      asked.includes('official') ? fast(response, rest) : response.writeHead(429).end()
    expect(await downloadFrom({ hub: busyOnce, official: slow })).toBe('hub')
  })

  it('continues with the slow source if the other fails', async () => {
    const hub: Answer = (response, rest) =>
      (asked.includes('official') ? fast : slow)(response, rest)
    expect(await downloadFrom({ hub, official: (response) => response.writeHead(404).end() })).toBe(
      'hub',
    )
  })
})
