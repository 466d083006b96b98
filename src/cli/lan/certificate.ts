/*
 * Creates and keeps the self-signed TLS certificate with which the lab serves https on the local
 * network.
 */

import { X509Certificate } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import path from 'node:path'
import { generate } from 'selfsigned'
import { renameWithRetries } from '../../../setup/files.mjs'

const DAY_MS = 24 * 60 * 60 * 1000
/** Safari rejects certificates that are valid for longer than 398 days. */
const VALID_DAYS = 397
/**
 * A certificate is replaced this long before it expires, so that it does not expire during a
 * lesson.
 */
const RENEW_DAYS = 7
/** Certificates are valid from a day ago, because clocks of phones are sometimes late. */
const CLOCK_SKEW_DAYS = 1

export interface Certificate {
  /** PEM */
  key: string
  /** PEM */
  cert: string
  /** The SHA-256 in hexadecimal, as browsers show it. */
  fingerprint: string
  validUntil: Date
  /** Whether it was made just now, so that no device has accepted it yet. */
  isNew: boolean
}

/**
 * Reads the certificate in a file. If it does not cover all of these names, or expires within a
 * week, it is replaced by a new one. Only this user may read the file, because it contains the
 * private key.
 * @param names host names and IP addresses
 */
export async function loadOrCreateCertificate(
  file: string,
  names: readonly string[],
  now = new Date(),
): Promise<Certificate> {
  const storedPems = parsePems(await readFile(file, 'utf8').catch(() => ''))
  if (storedPems && coversNames(storedPems.x509, names) && isValid(storedPems.x509, now))
    return toCertificate(storedPems, false)
  const newPems = await generatePems(names, now)
  await mkdir(path.dirname(file), { recursive: true })
  // The file is renamed once it is complete, so that an interrupted start does not leave half a
  // certificate.
  const temporaryFile = `${file}.${process.pid}`
  await writeFile(temporaryFile, newPems.key + newPems.cert, { mode: 0o600 })
  await renameWithRetries(temporaryFile, file)
  return toCertificate({ ...newPems, x509: new X509Certificate(newPems.cert) }, true)
}

interface Pems {
  key: string
  cert: string
}

function toCertificate(
  { key, cert, x509 }: Pems & { x509: X509Certificate },
  isNew: boolean,
): Certificate {
  return { key, cert, fingerprint: x509.fingerprint256, validUntil: new Date(x509.validTo), isNew }
}

/** Parses a certificate and its key; returns null if the text does not contain both. */
function parsePems(text: string): (Pems & { x509: X509Certificate }) | null {
  const findPemBlock = (label: string) =>
    new RegExp(`-----BEGIN ${label}-----[^-]+-----END ${label}-----\\s*`).exec(text)?.[0]
  const key = findPemBlock('PRIVATE KEY')
  const cert = findPemBlock('CERTIFICATE')
  if (!key || !cert) return null
  try {
    return { key, cert, x509: new X509Certificate(cert) }
  } catch {
    return null
  }
}

const coversNames = (x509: X509Certificate, names: readonly string[]) =>
  names.every((name) => (isIP(name) ? x509.checkIP(name) : x509.checkHost(name)) !== undefined)

function isValid(x509: X509Certificate, now: Date): boolean {
  const validFromMs = Date.parse(x509.validFrom)
  const renewAtMs = Date.parse(x509.validTo) - RENEW_DAYS * DAY_MS
  return validFromMs <= now.getTime() && now.getTime() <= renewAtMs
}

async function generatePems(names: readonly string[], now: Date): Promise<Pems> {
  const notBeforeDate = new Date(now.getTime() - CLOCK_SKEW_DAYS * DAY_MS)
  // In X.509, the name type 7 is an IP address, and 2 is a DNS name.
  const altNames = names.map((name) =>
    isIP(name) ? { type: 7 as const, ip: name } : { type: 2 as const, value: name },
  )
  const newPems = await generate([{ name: 'commonName', value: 'Tabswarm on this network' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    notBeforeDate,
    notAfterDate: new Date(notBeforeDate.getTime() + VALID_DAYS * DAY_MS),
    extensions: [
      { name: 'basicConstraints', cA: false, critical: true },
      { name: 'keyUsage', digitalSignature: true, critical: true },
      { name: 'extKeyUsage', serverAuth: true },
      { name: 'subjectAltName', altNames },
    ],
  })
  const endWithNewline = (pem: string) => `${pem.trim()}\n`
  return { key: endWithNewline(newPems.private), cert: endWithNewline(newPems.cert) }
}
