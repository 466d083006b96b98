import { renderUnicodeCompact } from 'uqr'
import type { Certificate } from './certificate.ts'

interface Announced {
  /** the lab's addresses for other devices, the likeliest first */
  urls: readonly string[]
  /** the lab's address on this computer */
  here: string
  certificate: Pick<Certificate, 'fingerprint' | 'validUntil' | 'isNew'>
  /** port of the relay, if there is one */
  relayPort?: number
  /**
   * whether the terminal supports colors; the QR code is then white on black, even in a light
   * terminal
   */
  colors: boolean
}

/**
 * The text on the terminal for a lab on the local network: its address, a QR code for phones, and
 * how to accept the certificate.
 */
export function announcement({
  urls,
  here,
  certificate: { fingerprint, validUntil, isNew },
  relayPort,
  colors,
}: Announced): string {
  const { href, host, hostname } = new URL(urls[0])
  const others = urls.slice(1).map((url) => `  or, by another network of this computer, ${url}\n`)
  const { port } = new URL(urls[0])
  const relay = relayPort
    ? `\nDevices that cannot reach each other exchange data through this computer. Where a firewall or router stands
before it, let through TCP port ${port} and, for more speed, UDP port ${relayPort}.\n`
    : ''
  const asks = isNew
    ? 'It is new, so every device asks once'
    : 'A device that has accepted it does not ask again'
  return `Tabswarm is at ${href} for other devices (Ctrl-C stops it)
${others.join('')}  on this computer: ${here}

${code(href, colors)}

The lab made its certificate itself, so browsers warn. ${asks}:
  Chrome, Edge   Advanced, then Continue (or Proceed) to ${hostname}
  Firefox        Advanced, then Accept the Risk and Continue
  Safari (Mac)   Show Details, then visit this website
  iPhone, iPad   open http://${host}/ instead: iOS refuses such certificates for signaling; it trains without WebGPU there
The certificate is valid until ${validUntil.toISOString().slice(0, 10)}; its SHA-256 fingerprint is
  ${fingerprint}
${relay}`
}

function code(url: string, colors: boolean): string {
  const lines = renderUnicodeCompact(url, { border: 2 }).split('\n')
  return lines.map((line) => (colors ? `\x1b[97;40m${line}\x1b[0m` : line)).join('\n')
}
