/*
 * Connects to a server on the internet, through a proxy if the environment names one, and explains
 * why a request has failed.
 */

import { LabError } from '../../engine/index.ts'

/**
 * Explains why a request has failed. The error itself only says `fetch failed`, so this looks at
 * its innermost cause.
 */
export function diagnoseFailure(error: unknown): { reason: string; isTransient: boolean } {
  let cause = error as Error & { code?: unknown }
  while (cause.cause instanceof Error) cause = cause.cause
  const { code, message } = cause
  if (typeof code !== 'string') return { reason: message, isTransient: true }
  if (/CERT|SIGNATURE/.test(code))
    return { reason: `${code}: ${explainCertificateError(code, message)}`, isTransient: false }
  if (/\(407\)/.test(message))
    return {
      reason:
        'HTTP 407: it wants a name and a password, as in http://NAME:PASSWORD@proxy.example:3128',
      isTransient: false,
    }
  // For errors of undici, the library behind `fetch`, the message says more than the code.
  return { reason: code.startsWith('UND_') ? message : code, isTransient: true }
}

function explainCertificateError(code: string, message: string): string {
  const clockHint = `or this computer's clock is wrong, which says ${new Date().toISOString().slice(0, 10)}`
  if (code === 'CERT_HAS_EXPIRED') return `the host's certificate has expired, ${clockHint}`
  if (code === 'CERT_NOT_YET_VALID') return `the host's certificate is not valid yet, ${clockHint}`
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return "the certificate is that of another host, perhaps of your network's login page"
  if (/SELF_SIGNED|ISSUER|UNTRUSTED|LEAF_SIGNATURE/.test(code))
    return "Node does not know the authority that signed the certificate, perhaps your network's own; name its file in NODE_EXTRA_CA_CERTS"
  return message
}

/** A way to send requests to a server: directly, or through a proxy. */
interface Route {
  fetch(
    url: string,
    init: { headers: Record<string, string>; signal: AbortSignal },
  ): Promise<Response>
  /** Describes the proxy in messages, without its password; null if there is none. */
  proxy: string | null
}

/**
 * Environment variables that can name a proxy; the first one that is set counts. npm puts its own
 * configuration into those that begin with `npm_config_`. An empty variable counts as not set,
 * because npm sets `npm_config_noproxy` to an empty text.
 */
const proxyVariables = {
  'http:': ['http_proxy', 'HTTP_PROXY', 'npm_config_proxy'],
  'https:': [
    'https_proxy',
    'HTTPS_PROXY',
    'http_proxy',
    'HTTP_PROXY',
    'npm_config_https_proxy',
    'npm_config_proxy',
  ],
  exceptions: ['no_proxy', 'NO_PROXY', 'npm_config_noproxy'],
}

/**
 * Returns a `fetch` that uses the proxy for this URL, if there is one. The built-in `fetch` uses
 * proxies only with NODE_USE_ENV_PROXY.
 * @throws LabError `dataset` if a variable contains no valid address
 */
export async function findRouteTo(
  url: string,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<Route> {
  const { protocol, hostname, port } = new URL(url)
  const findSetVariable = (names: string[]) =>
    names.find((variableName) => environment[variableName]?.trim())
  const variableName = findSetVariable(proxyVariables[protocol as 'http:' | 'https:'])
  const noProxyList = environment[findSetVariable(proxyVariables.exceptions) ?? ''] ?? ''
  if (
    !variableName ||
    bypassesProxy(hostname, port || (protocol === 'https:' ? '443' : '80'), noProxyList)
  )
    return { fetch, proxy: null }

  const proxy = parseProxyUrl(variableName, environment[variableName] as string)
  const { ProxyAgent, fetch: undiciFetch } = (await import('undici')).default
  // Many proxies only allow tunnels to the port of https, so http requests are forwarded without
  // one.
  const dispatcher = new ProxyAgent({ uri: proxy.href, proxyTunnel: false })
  return {
    fetch: (url, init) => undiciFetch(url, { ...init, dispatcher }) as unknown as Promise<Response>,
    proxy: `the proxy ${proxy.host} (set by ${variableName})`,
  }
}

function parseProxyUrl(name: string, value: string): URL {
  const text = value.trim()
  const address = text.includes('://') ? text : `http://${text}`
  if (/^https?:/i.test(address) && URL.canParse(address)) return new URL(address)
  throw new LabError(
    'dataset',
    `${name}: got "${text.replace(/\/\/.*@/, '//')}"; expected an address such as http://proxy.example:3128`,
  )
}

/**
 * Whether a host needs no proxy. `.example`, `*.example` and `example` all stand for a host and its
 * subdomains, and a port can follow.
 */
function bypassesProxy(hostname: string, port: string, noProxyList: string): boolean {
  return noProxyList.split(/[\s,]+/).some((exception) => {
    const [, name, requiredPort = port] =
      /^(?:\*?\.)?(.+?)(?::(\d+))?$/.exec(exception.toLowerCase()) ?? []
    return (
      name !== undefined &&
      port === requiredPort &&
      (name === '*' || `.${hostname}`.endsWith(`.${name}`))
    )
  })
}
