import { expect, it } from 'vitest'
import { type IceRoute, UNREACHABLE_REASONS } from '../../p2p/index.ts'
import { reachTexts } from '../dashboard/room/reach-texts.ts'
import {
  type DeviceFacts,
  diagnoseConnection,
  type IceCandidateKinds,
  isExcludedByBeingOffline,
  type PeerFacts,
} from './reach.ts'

const addresses: IceCandidateKinds = {
  hasLocal: true,
  hasPublic: true,
  hasRelayed: true,
  isRelayLoginRefused: false,
}
const well: DeviceFacts = {
  server: 'connected',
  reason: null,
  otherTabCount: 2,
  hasRelay: true,
  online: true,
  localNetworkDenied: false,
  isLocalhostUrl: false,
  addresses,
}
const addressesWith = (change: Partial<IceCandidateKinds>) => ({ ...addresses, ...change })
const nowhere = addressesWith({ hasLocal: false, hasPublic: false, hasRelayed: false })
const way: IceRoute = { local: 'host', remote: 'host', protocol: 'udp', roundTripMs: 1 }
const unreached = (reason: string): PeerFacts => ({ reason, route: null })

it('finds nothing wrong with a device that others can reach', () => {
  expect(diagnoseConnection(well)).toBe('reachable')
  expect(diagnoseConnection({ ...well, addresses: null })).toBe('checking')
  expect(diagnoseConnection({ ...well, server: 'connecting' })).toBe('checking')
})

it.each<[string, Partial<DeviceFacts>]>([
  ['keeps-apart', { server: 'no WebRTC', addresses: null }],
  ['no-server', { server: 'lost' }],
  ['local-network-denied', { server: 'lost', localNetworkDenied: true }],
  // If the server can be reached, the permission does not matter.
  ['reachable', { localNetworkDenied: true }],
  ['offline', { server: 'lost', addresses: nowhere }],
  ['offline', { online: false, hasRelay: false, addresses: nowhere }],
  // This is known before anybody asks for the addresses.
  ['offline', { online: false, addresses: null, reason: UNREACHABLE_REASONS.noRoute }],
  ['hides-addresses', { hasRelay: false, addresses: nowhere }],
  ['hides-addresses', { hasRelay: false, addresses: nowhere, reason: UNREACHABLE_REASONS.noRoute }],
  // A server outside sees the address of the router, which may not forward connections to this
  // device.
  [
    'hides-addresses',
    {
      hasRelay: false,
      addresses: addressesWith({ hasLocal: false, hasRelayed: false }),
      reason: UNREACHABLE_REASONS.noRoute,
    },
  ],
  [
    'own-network-only',
    { hasRelay: false, addresses: addressesWith({ hasPublic: false, hasRelayed: false }) },
  ],
  ['relay-refused', { addresses: addressesWith({ hasRelayed: false, isRelayLoginRefused: true }) }],
  ['relay-out-of-reach', { addresses: addressesWith({ hasRelayed: false }) }],
  ['alone', { otherTabCount: 0 }],
  ['only-here', { isLocalhostUrl: true }],
  ['older-here', { reason: UNREACHABLE_REASONS.selfIsOutdated }],
  ['older-there', { reason: UNREACHABLE_REASONS.peerIsOutdated }],
  ['other-secret', { reason: UNREACHABLE_REASONS.wrongSecret }],
  [
    'needs-relay',
    {
      reason: UNREACHABLE_REASONS.noRoute,
      hasRelay: false,
      addresses: addressesWith({ hasRelayed: false }),
    },
  ],
  ['blocked', { reason: UNREACHABLE_REASONS.noRoute }],
  ['no-answer', { reason: UNREACHABLE_REASONS.noAnswer }],
])('diagnoses why this device cannot join: %s', (finding, facts) => {
  expect(diagnoseConnection({ ...well, ...facts })).toBe(finding)
})

it('complains of a missing network only if this tab cannot join', () => {
  const offline = { ...well, online: false, addresses: nowhere }
  expect(isExcludedByBeingOffline(offline)).toBe(false)
  expect(isExcludedByBeingOffline({ ...offline, reason: UNREACHABLE_REASONS.noRoute })).toBe(true)
})

it('says of each tab how it is reached, or why not', () => {
  expect(diagnoseConnection(well, { reason: null, route: way })).toBe('direct')
  // Either side may be using the relay.
  for (const side of ['local', 'remote'])
    expect(diagnoseConnection(well, { reason: null, route: { ...way, [side]: 'relay' } })).toBe(
      'relayed',
    )
  expect(diagnoseConnection(well, { reason: null, route: null })).toBe('trying')
  expect(diagnoseConnection(well, unreached(UNREACHABLE_REASONS.noAnswer))).toBe('no-answer')
  expect(diagnoseConnection(well, unreached('it shows no sign of life'))).toBe('no-answer')
  expect(diagnoseConnection(well, unreached(UNREACHABLE_REASONS.noRoute))).toBe('blocked')
  expect(diagnoseConnection(well, unreached(UNREACHABLE_REASONS.peerIsOutdated))).toBe(
    'older-there',
  )
})

it('reports a relay problem only for connections that need the relay', () => {
  const refused = {
    ...well,
    addresses: addressesWith({ hasRelayed: false, isRelayLoginRefused: true }),
  }
  expect(diagnoseConnection(refused, unreached(UNREACHABLE_REASONS.noRoute))).toBe('relay-refused')
  expect(diagnoseConnection(refused, unreached(UNREACHABLE_REASONS.noAnswer))).toBe('no-answer')
  expect(diagnoseConnection(refused, { reason: null, route: way })).toBe('direct')
  const without = { ...well, hasRelay: false, addresses: addressesWith({ hasRelayed: false }) }
  expect(
    diagnoseConnection({ ...without, addresses: nowhere }, unreached(UNREACHABLE_REASONS.noRoute)),
  ).toBe('hides-addresses')
  expect(diagnoseConnection(without, unreached(UNREACHABLE_REASONS.noRoute))).toBe('needs-relay')
})

it('explains each diagnosis without networking jargon', () => {
  const said = Object.values(reachTexts.findings).flatMap((finding) => Object.values(finding))
  // but for the names of settings, in quotes
  expect(said.join(' ').replace(/“.*?”/g, '')).not.toMatch(
    /\b(NAT|ICE|STUN|TURN|candidate|WebRTC|UDP|TCP|signaling|peer)\b/,
  )
})
