import { hostname, type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { lanCertificateFile } from '../system/paths.ts'
import { type Certificate, lanCertificate } from './certificate.ts'

const EVERY_INTERFACE = '0.0.0.0'
const HERE = ['localhost', '127.0.0.1', '::1']

/** What a server needs to serve the lab on the local network. */
export interface Lan {
  /** the address to listen on */
  host: string
  /** addresses of this machine, the likeliest first; at least one */
  addresses: string[]
  certificate: Certificate
}

/** The local network cannot be served. */
export class LanError extends Error {
  readonly kind = 'lan'
}

/**
 * @param host one address of this machine to listen on, instead of all
 * @param elsewhere name or address by which devices in other networks reach this machine; the
 * certificate then covers it too
 * @param file where the certificate is kept
 * @param own addresses of this machine on the local network
 * @throws LanError if there is no network, or this machine does not have the address `host`
 */
export async function openLan(
  host = EVERY_INTERFACE,
  file = lanCertificateFile,
  own = lanAddresses(),
  elsewhere?: string,
): Promise<Lan> {
  const allowed = [...own, ...HERE]
  if (host !== EVERY_INTERFACE && !allowed.includes(host))
    throw new LanError(
      `--host got ${host}, which is no address of this computer; allowed with --lan: ${allowed.join(', ')}.`,
    )
  const addresses = host === EVERY_INTERFACE ? own : [host]
  if (addresses.length === 0)
    throw new LanError(
      '--lan: this computer is in no network (no IPv4 address but its own); connect it to one, or start without --lan.',
    )
  const names = [...HERE, ...ownNames(), ...own, ...(elsewhere ? [elsewhere] : [])]
  return { host, addresses, certificate: await lanCertificate(file, names) }
}

type Interfaces = NodeJS.Dict<NetworkInterfaceInfo[]>

/**
 * Network interfaces of containers, virtual machines and tunnels, which other devices on the local
 * network usually cannot reach.
 */
const VIRTUAL =
  /^(docker|br-|veth|virbr|vmnet|vboxnet|vEthernet|utun|tun|tap|wg|tailscale|zt|lxc|lxd|podman|cni|flannel|bridge)/
const LINK_LOCAL = /^169\.254\./

/**
 * IPv4 addresses at which other devices of the local network may reach this machine, the likeliest
 * first.
 */
export function lanAddresses(interfaces: Interfaces = networkInterfaces()): string[] {
  const usable = Object.entries(interfaces).flatMap(([name, addresses]) =>
    (addresses ?? [])
      .filter(
        ({ family, internal, address }) =>
          family === 'IPv4' && !internal && !LINK_LOCAL.test(address),
      )
      .map(({ address }) => ({ address, virtual: VIRTUAL.test(name) })),
  )
  const likeliestFirst = usable.sort((a, b) => Number(a.virtual) - Number(b.virtual))
  return [...new Set(likeliestFirst.map(({ address }) => address))]
}

/**
 * Names by which other devices may find this machine: its host name, and that name in multicast
 * DNS. Empty if the host name is not usable.
 */
export function ownNames(name = hostname().toLowerCase()): string[] {
  const isHostName = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/.test(name)
  return isHostName && name !== 'localhost' ? [name, `${name.replace(/\.local$/, '')}.local`] : []
}
