import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, open, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { LabError } from '../../engine/index.ts'
import { isAlive } from './store.ts'

export interface Download {
  url: string
  /** size of the whole file */
  bytes: number
  sha256: string
  /** where it is stored; unfinished downloads are in `<file>.part` */
  file: string
}

const STALL_TIMEOUT_MS = 30_000

/**
 * Downloads a file of known size and checksum. An interrupted download is continued.
 * @param onProgress called with the number of bytes so far
 * @throws LabError `dataset` when the server cannot be reached, stalls, or sends something else
 */
export async function download(what: Download, onProgress: (bytes: number) => void, signal?: AbortSignal): Promise<void> {
  await mkdir(path.dirname(what.file), { recursive: true })
  await withLock(`${what.file}.lock`, what.url, async () => {
    const part = `${what.file}.part`
    await fetchInto(part, what, onProgress, signal)
    const sha256 = await sha256OfFile(part, signal)
    if (sha256 !== what.sha256) {
      await rm(part, { force: true })
      throw new LabError(
        'dataset',
        `${what.url}: sha256 of bytes 0 to ${what.bytes} is ${sha256}, expected ${what.sha256}; the download was removed, try again.`,
      )
    }
    await rename(part, what.file)
  })
}

async function fetchInto(part: string, what: Download, onProgress: (bytes: number) => void, signal?: AbortSignal): Promise<void> {
  let have = await sizeOf(part)
  if (have > what.bytes) {
    await rm(part)
    have = 0
  }
  if (have === what.bytes) return
  const route = await routeTo(what.url)
  const through = route.proxy ? ` through ${route.proxy}` : ''
  const stall = new AbortController()
  const either = signal ? AbortSignal.any([signal, stall.signal]) : stall.signal
  let timer = setTimeout(() => stall.abort(), STALL_TIMEOUT_MS)
  let received = have
  try {
    const response = await route.fetch(what.url, { headers: have ? { Range: `bytes=${have}-` } : {}, signal: either })
    if (response.status !== 200 && response.status !== 206)
      throw new LabError('dataset', `${what.url}: HTTP ${response.status} ${response.statusText}${through}.`)
    if (response.status === 200) received = 0
    const file = await open(part, received === 0 ? 'w' : 'a')
    try {
      for await (const chunk of response.body as unknown as AsyncIterable<Uint8Array>) {
        clearTimeout(timer)
        timer = setTimeout(() => stall.abort(), STALL_TIMEOUT_MS)
        received += chunk.length
        if (received > what.bytes) throw new LabError('dataset', `${what.url}: sent more than the expected ${what.bytes} bytes.`)
        await file.write(chunk)
        onProgress(received)
      }
    } finally {
      await file.close()
    }
    if (received !== what.bytes)
      throw new LabError('dataset', `${what.url}: broke off at byte ${received} of ${what.bytes}; the next try goes on from there.`)
  } catch (error) {
    if (error instanceof LabError || signal?.aborted) {
      // If the server has sent too much, it is another file, and the download cannot be continued.
      if (received > what.bytes) await rm(part, { force: true })
      throw error
    }
    const host = new URL(what.url).host
    const reason = stall.signal.aborted ? `nothing came for ${STALL_TIMEOUT_MS / 1000} s` : causeOf(error)
    throw new LabError(
      'dataset',
      received > 0
        ? `the download from ${host}${through} broke off at byte ${received} (${reason})`
        : `${host} cannot be reached${through} (${reason})`,
      { cause: error },
    )
  } finally {
    clearTimeout(timer)
  }
}

/** Lets only one process at a time write a download. The lock file contains its process id. */
async function withLock(lock: string, url: string, action: () => Promise<void>): Promise<void> {
  try {
    await writeFile(lock, String(process.pid), { flag: 'wx' })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    const holder = Number(await readFile(lock, 'utf8').catch(() => ''))
    if (holder > 0 && isAlive(holder)) throw new LabError('dataset', `process ${holder} is already downloading ${url}; wait for it.`)
    await writeFile(lock, String(process.pid))
  }
  try {
    await action()
  } finally {
    await rm(lock, { force: true })
  }
}

async function sha256OfFile(file: string, signal?: AbortSignal): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(file, { signal })) hash.update(chunk)
  return hash.digest('hex')
}

const sizeOf = (file: string) =>
  stat(file).then(
    (info) => info.size,
    () => 0,
  )

/** The message of the innermost cause, because the error itself only says `fetch failed`. */
function causeOf(error: unknown): string {
  let cause = error as Error & { code?: unknown }
  while (cause.cause instanceof Error) cause = cause.cause
  const { code, message } = cause
  if (typeof code !== 'string') return message
  if (/CERT|SIGNATURE/.test(code))
    return `${code}: Node does not know the authority that signed the certificate, perhaps your network's own; name its file in NODE_EXTRA_CA_CERTS`
  if (message.includes('407')) return 'HTTP 407: it wants a name and a password, as in http://NAME:PASSWORD@proxy.example:3128'
  // For errors of undici, the library behind `fetch`, the message says more than the code.
  return code.startsWith('UND_') ? message : code
}

/** The way to a server on the internet: directly, or through a proxy. */
interface Route {
  fetch(url: string, init: { headers: Record<string, string>; signal: AbortSignal }): Promise<Response>
  /** describes the proxy in messages, without its password; null if there is none */
  proxy: string | null
}

/**
 * Environment variables that can name a proxy; the first one that is set counts. npm puts its own configuration into those that begin with
 * `npm_config_`. An empty variable counts as not set, because npm sets `npm_config_noproxy` to an empty text.
 */
const variables = {
  'http:': ['http_proxy', 'HTTP_PROXY', 'npm_config_proxy'],
  'https:': ['https_proxy', 'HTTPS_PROXY', 'http_proxy', 'HTTP_PROXY', 'npm_config_https_proxy', 'npm_config_proxy'],
  exceptions: ['no_proxy', 'NO_PROXY', 'npm_config_noproxy'],
}

/**
 * Finds the way to a server. This is needed because `fetch` ignores proxies in Node 20, and uses them in Node 24 only with NODE_USE_ENV_PROXY.
 * @throws LabError `dataset` if a variable contains no valid address
 */
async function routeTo(url: string, environment: NodeJS.ProcessEnv = process.env): Promise<Route> {
  const { protocol, hostname, port } = new URL(url)
  const firstSet = (names: string[]) => names.find((name) => environment[name]?.trim())
  const name = firstSet(variables[protocol as 'http:' | 'https:'])
  const exceptions = environment[firstSet(variables.exceptions) ?? ''] ?? ''
  if (!name || isException(hostname, port || (protocol === 'https:' ? '443' : '80'), exceptions)) return { fetch, proxy: null }

  const proxy = addressOf(name, environment[name] as string)
  const { ProxyAgent, fetch: fetchThrough } = (await import('undici')).default
  // Many proxies only allow tunnels to the port of https, so http requests are forwarded without one.
  const dispatcher = new ProxyAgent({ uri: proxy.href, proxyTunnel: false })
  return {
    fetch: (url, init) => fetchThrough(url, { ...init, dispatcher }) as unknown as Promise<Response>,
    proxy: `the proxy ${proxy.host} (set by ${name})`,
  }
}

function addressOf(name: string, value: string): URL {
  const text = value.trim()
  const address = text.includes('://') ? text : `http://${text}`
  if (/^https?:/i.test(address) && URL.canParse(address)) return new URL(address)
  throw new LabError('dataset', `${name}: got "${text.replace(/\/\/.*@/, '//')}"; expected an address such as http://proxy.example:3128`)
}

/** Whether a host needs no proxy. `.example`, `*.example` and `example` all stand for a host and its subdomains, and a port can follow. */
function isException(hostname: string, port: string, exceptions: string): boolean {
  return exceptions.split(/[\s,]+/).some((exception) => {
    const [, name, onlyPort = port] = /^(?:\*?\.)?(.+?)(?::(\d+))?$/.exec(exception.toLowerCase()) ?? []
    return name !== undefined && port === onlyPort && (name === '*' || `.${hostname}`.endsWith(`.${name}`))
  })
}
