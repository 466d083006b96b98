// @module-tag long

import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer, type RequestListener, request, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { skipBackoffPauses } from '../../cluster/datasets/backoff.fixture.ts'
import { downloadOne } from './download.fixture.ts'
import { diagnoseFailure } from './route.ts'

const content = randomBytes(300_000)
const sha256 = createHash('sha256').update(content).digest('hex')
const pauses = skipBackoffPauses()
let folder: string
let server: Server

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
})
afterEach(async () => {
  server?.closeAllConnections()
  server?.close()
  await rm(folder, { recursive: true, force: true })
})

async function from(listener: RequestListener) {
  server = createServer(listener)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/a.tar.gz`,
    bytes: content.length,
    sha256,
    file: path.join(folder, 'a.tar.gz'),
  }
}

it('downloads and reports progress', async () => {
  const what = await from((_request, response) => response.end(content))
  const seen: number[] = []
  await downloadOne(what, { onProgress: ({ fraction }) => seen.push(fraction) })
  expect(await readFile(what.file)).toEqual(content)
  expect(seen.at(-1)).toBe(1)
  expect(await readdir(folder)).toEqual(['a.tar.gz'])
})

it('resumes a broken download, both at once and after a pause', async () => {
  const ranges: unknown[] = []
  const what = await from((request, response) => {
    const count = ranges.push(request.headers.range)
    if (count === 1) response.writeHead(206).end(content.subarray(0, 100_000))
    else if (count === 2) response.writeHead(503).end()
    else response.writeHead(206).end(content.subarray(100_000))
  })
  await downloadOne(what)
  expect(pauses.totalMs).toBe(500)
  expect(await readFile(what.file)).toEqual(content)
  expect(ranges).toEqual(['bytes=0-', 'bytes=100000-', 'bytes=100000-'])
})

it('pauses when a connection has broken six times', async () => {
  let sent = 0
  const what = await from((_request, response) =>
    response.writeHead(206).end(content.subarray(sent, pauses.totalMs ? undefined : ++sent)),
  )
  await downloadOne(what)
  expect(sent).toBe(6)
})

it('accepts a complete partial file without a request, and replaces a wrong one', async () => {
  let requests = 0
  const what = await from((_request, response) => response.end(content, () => requests++))
  await writeFile(`${what.file}.part`, content)
  await downloadOne(what)
  expect(requests).toBe(0)
  await writeFile(`${what.file}.part`, Buffer.alloc(content.length))
  await downloadOne(what)
  expect(await readFile(what.file)).toEqual(content)
})

it('removes what has the wrong checksum', async () => {
  const what = await from((_request, response) => response.end(Buffer.alloc(content.length)))
  await expect(downloadOne(what)).rejects.toThrow(/sha256 of bytes 0 to 300000 is .*expected/)
  expect(await readdir(folder)).toEqual([])
})

it('reports a server that is unreachable or lacks the file', async () => {
  const what = await from((_request, response) =>
    response.writeHead(503, { Connection: 'close' }).end(),
  )
  await expect(downloadOne(what)).rejects.toThrow(/HTTP 503/)
  server.closeAllConnections()
  await new Promise((resolve) => server.close(resolve))
  await expect(downloadOne(what)).rejects.toThrow(
    /127\.0\.0\.1:\d+ cannot be reached \(ECONNREFUSED\)/,
  )
})

it('stops when aborted, and keeps the received bytes', async () => {
  const what = await from((_request, response) => void response.write(content.subarray(0, 50_000)))
  const controller = new AbortController()
  const onProgress = ({ fraction }) => fraction > 0 && controller.abort()
  await expect(
    downloadOne(what, { onProgress, signal: controller.signal, tickMs: 10 }),
  ).rejects.toThrow(/abort/i)
  expect(await readdir(folder)).toEqual(['a.tar.gz.part'])
})

it.each([
  ['CERT_HAS_EXPIRED', /has expired, or this computer's clock is wrong, which says 2\d{3}-/],
  ['CERT_NOT_YET_VALID', /not valid yet, or this computer's clock/],
  ['ERR_TLS_CERT_ALTNAME_INVALID', /login page/],
  ['SELF_SIGNED_CERT_IN_CHAIN', /NODE_EXTRA_CA_CERTS/],
])('explains %s, and does not try again', (code, reason) => {
  const error = new Error('fetch failed', { cause: Object.assign(new Error(), { code }) })
  expect(diagnoseFailure(error)).toEqual({
    reason: expect.stringMatching(reason),
    isTransient: false,
  })
})

describe('behind a proxy', () => {
  let proxy: Server
  let proxyHost: string
  const asked: string[] = []

  beforeEach(async () => {
    asked.length = 0
    for (const name of ['http_proxy', 'https_proxy', 'no_proxy']) {
      vi.stubEnv(name, '')
      vi.stubEnv(name.toUpperCase(), '')
    }
    // This proxy forwards http requests, but refuses tunnels, as if a password were missing.
    proxy = createServer((asking, answering) => {
      asked.push(`${asking.url} ${asking.headers.range ?? ''}`)
      asking.pipe(
        request(asking.url as string, { headers: asking.headers }, (answer) =>
          answer.pipe(answering.writeHead(answer.statusCode ?? 0, answer.headers)),
        ),
      )
    })
    proxy.on('connect', (asking, socket) => {
      asked.push(`CONNECT ${asking.url} ${asking.headers['proxy-authorization'] ?? ''}`)
      socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n')
    })
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
    proxyHost = `127.0.0.1:${(proxy.address() as AddressInfo).port}`
  })
  afterEach(() => {
    vi.unstubAllEnvs()
    proxy.closeAllConnections()
    proxy.close()
  })

  it.each(['http_proxy', 'HTTP_PROXY', 'npm_config_proxy'])(
    'uses the proxy in %s, and resumes a broken download',
    async (name) => {
      vi.stubEnv(name, `http://${proxyHost}`)
      const what = await from((asking, response) =>
        response.writeHead(206).end(content.subarray(asking.headers.range ? 100_000 : 0)),
      )
      await writeFile(`${what.file}.part`, content.subarray(0, 100_000))
      await downloadOne(what)
      expect(await readFile(what.file)).toEqual(content)
      expect(asked).toEqual([`${what.url} bytes=100000-`])
    },
  )

  it.each(['NO_PROXY', 'no_proxy', 'npm_config_noproxy'])(
    'bypasses the proxy where %s says so',
    async (name) => {
      vi.stubEnv('HTTP_PROXY', proxyHost)
      vi.stubEnv(name, 'example.org, 127.0.0.1')
      await downloadOne(await from((_request, response) => response.end(content)))
      expect(asked).toEqual([])
    },
  )

  it.each(['https_proxy', 'HTTPS_PROXY', 'http_proxy', 'npm_config_https_proxy'])(
    'tunnels https through the proxy in %s, and names it if that fails',
    async (name) => {
      vi.stubEnv(name, `http://pupil:pass%20word@${proxyHost}`)
      const what = await from(() => {})
      const { host } = new URL(what.url)
      await expect(downloadOne({ ...what, url: `https://${host}/a.tar.gz` })).rejects.toThrow(
        `${host} cannot be reached through the proxy ${proxyHost} (set by ${name}) (HTTP 407: it wants a name and a password`,
      )
      expect(asked).toEqual([
        `CONNECT ${host} Basic ${Buffer.from('pupil:pass word').toString('base64')}`,
      ])
    },
  )

  it('names a proxy variable that is not a URL', async () => {
    vi.stubEnv('HTTP_PROXY', 'socks5://me:secret@proxy.example:1080')
    await expect(downloadOne(await from(() => {}))).rejects.toThrow(
      'HTTP_PROXY: got "socks5://proxy.example:1080"; expected an address such as http://proxy.example:3128',
    )
  })
})
