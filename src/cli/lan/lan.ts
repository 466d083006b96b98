/*
 * Finds this machine's addresses on the local network, and gets a certificate for them, for `lab
 * serve --lan`.
 */

import { hostname, type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { lanCertificateFile } from '../system/paths.ts'
import { type Certificate, loadOrCreateCertificate } from './certificate.ts'

const EVERY_INTERFACE = '0.0.0.0'
const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1']

/** What a server needs to serve the lab on the local network. */
export interface LanSetup {
  /** The address to listen on. */
  host: string
  /** The addresses of this machine, the likeliest first. There is at least one. */
  addresses: string[]
  certificate: Certificate
}

/** The local network cannot be served. */
export class LanError extends Error {
  readonly kind = 'lan'
}

/**
 * Returns the addresses and the certificate for serving the local network.
 * @param host one address of this machine to listen on, instead of all
 * @param certificateFile where the certificate is kept
 * @param ownAddresses the addresses of this machine on the local network
 * @param publicHost the name or address by which devices in other networks reach this machine; the
 * certificate then covers it too
 * @throws LanError if there is no network, or this machine does not have the address `host`
 */
export async function prepareLan(
  host = EVERY_INTERFACE,
  certificateFile = lanCertificateFile,
  ownAddresses = listLanAddresses(),
  publicHost?: string,
): Promise<LanSetup> {
  const allowedHosts = [...ownAddresses, ...LOOPBACK_HOSTS]
  if (host !== EVERY_INTERFACE && !allowedHosts.includes(host))
    throw new LanError(
      `--host got ${host}, which is no address of this computer; allowed with --lan: ${allowedHosts.join(', ')}.`,
    )
  const addresses = host === EVERY_INTERFACE ? ownAddresses : [host]
  if (addresses.length === 0)
    throw new LanError(
      '--lan: this computer is in no network (no IPv4 address but its own); connect it to one, or start without --lan.',
    )
  const names = [
    ...LOOPBACK_HOSTS,
    ...listOwnHostNames(),
    ...ownAddresses,
    ...(publicHost ? [publicHost] : []),
  ]
  return { host, addresses, certificate: await loadOrCreateCertificate(certificateFile, names) }
}

type Interfaces = NodeJS.Dict<NetworkInterfaceInfo[]>

/**
 * Network interfaces of containers, virtual machines and tunnels, which other devices on the local
 * network usually cannot reach.
 */
const VIRTUAL_INTERFACE =
  /^(docker|br-|veth|virbr|vmnet|vboxnet|vEthernet|utun|tun|tap|wg|tailscale|zt|lxc|lxd|podman|cni|flannel|bridge)/
const LINK_LOCAL = /^169\.254\./

/**
 * Returns the IPv4 addresses at which other devices of the local network may reach this machine,
 * the likeliest first.
 */
export function listLanAddresses(interfaces: Interfaces = networkInterfaces()): string[] {
  const usableAddresses = Object.entries(interfaces).flatMap(([name, addresses]) =>
    (addresses ?? [])
      .filter(
        ({ family, internal, address }) =>
          family === 'IPv4' && !internal && !LINK_LOCAL.test(address),
      )
      .map(({ address }) => ({ address, isVirtual: VIRTUAL_INTERFACE.test(name) })),
  )
  const likeliestFirst = usableAddresses.sort((a, b) => Number(a.isVirtual) - Number(b.isVirtual))
  return [...new Set(likeliestFirst.map(({ address }) => address))]
}

/**
 * Returns the names by which other devices may find this machine: its host name, and that name in
 * multicast DNS. The result is empty if the host name is not usable.
 */
export function listOwnHostNames(name = hostname().toLowerCase()): string[] {
  const isHostName = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/.test(name)
  return isHostName && name !== 'localhost' ? [name, `${name.replace(/\.local$/, '')}.local`] : []
}
