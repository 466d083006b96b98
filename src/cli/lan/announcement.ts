import { renderUnicodeCompact } from 'uqr'
import type { Certificate } from './certificate.ts'

interface LanAnnouncement {
  /** The invitations to this computer's room for other devices, the likeliest first. */
  urls: readonly string[]
  /** The lab's URL on this computer. */
  localUrl: string
  certificate: Pick<Certificate, 'fingerprint' | 'validUntil' | 'isNew'>
  /** The port of the TURN relay, if there is one. */
  relayPort?: number
  /**
   * Whether the terminal supports colors. The QR code is then white on black, even in a light
   * terminal.
   */
  hasColors: boolean
}

/**
 * Returns what the terminal shows for a lab on the local network: its URL, a QR code for phones,
 * and how to accept the certificate.
 */
export function formatLanAnnouncement({
  urls,
  localUrl,
  certificate: { fingerprint, validUntil, isNew },
  relayPort,
  hasColors,
}: LanAnnouncement): string {
  const { href, host, hostname, hash } = new URL(urls[0])
  const otherUrlLines = urls
    .slice(1)
    .map((url) => `  or, by another network of this computer, ${url}\n`)
  const { port } = new URL(urls[0])
  const relayText = relayPort
    ? `\nDevices that cannot reach each other exchange data through this computer. Where a firewall or router stands
before it, let through TCP port ${port} and, for more speed, UDP port ${relayPort}.\n`
    : ''
  const repeatedWarningText = isNew
    ? 'It is new, so every device asks once'
    : 'A device that has accepted it does not ask again'
  return `Tabswarm is at ${href} for other devices (Ctrl-C stops it)
${otherUrlLines.join('')}  on this computer: ${localUrl}
This address and its QR code invite into your room. Without the part from #, a visitor gets a room of their own.

${renderQrCode(href, hasColors)}

The lab made its certificate itself, so browsers warn. ${repeatedWarningText}:
  Chrome, Edge   Advanced, then Continue (or Proceed) to ${hostname}
  Firefox        Advanced, then Accept the Risk and Continue
  Safari (Mac)   Show Details, then visit this website
  iPhone, iPad   open http://${host}/${hash} instead: iOS refuses such certificates for signaling; it trains without WebGPU there
The certificate is valid until ${validUntil.toISOString().slice(0, 10)}; its SHA-256 fingerprint is
  ${fingerprint}
${relayText}`
}

function renderQrCode(url: string, hasColors: boolean): string {
  const lines = renderUnicodeCompact(url, { border: 2 }).split('\n')
  return lines.map((line) => (hasColors ? `\x1b[97;40m${line}\x1b[0m` : line)).join('\n')
}
