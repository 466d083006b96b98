import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { downloadFromBestSource } from './download-files.ts'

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
