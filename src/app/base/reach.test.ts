import { expect, it } from 'vitest'
import { type IceRoute, UNREACHABLE_REASONS } from '../../p2p/index.ts'
import { reachTexts } from '../dashboard/room/reach-texts.ts'
import {
  type DeviceFacts,
  findingOf,
  isKeptOutOffline,
  type OwnAddresses,
  type PeerFacts,
} from './reach.ts'

const addresses: OwnAddresses = { own: true, outside: true, relay: true, refused: false }
const well: DeviceFacts = {
  server: 'connected',
  reason: null,
  others: 2,
  hasRelay: true,
  online: true,
  localNetworkDenied: false,
  onlyHere: false,
  addresses,
}
const addressesWith = (change: Partial<OwnAddresses>) => ({ ...addresses, ...change })
const nowhere = addressesWith({ own: false, outside: false, relay: false })
const way: IceRoute = { local: 'host', remote: 'host', protocol: 'udp', roundTripMs: 1 }
const unreached = (reason: string): PeerFacts => ({ reason, way: null })

it('finds nothing wrong with a device that others can reach', () => {
  expect(findingOf(well)).toBe('reachable')
  expect(findingOf({ ...well, addresses: null })).toBe('checking')
  expect(findingOf({ ...well, server: 'connecting' })).toBe('checking')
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
      addresses: addressesWith({ own: false, relay: false }),
      reason: UNREACHABLE_REASONS.noRoute,
    },
  ],
  [
    'own-network-only',
    { hasRelay: false, addresses: addressesWith({ outside: false, relay: false }) },
  ],
  ['relay-refused', { addresses: addressesWith({ relay: false, refused: true }) }],
  ['relay-out-of-reach', { addresses: addressesWith({ relay: false }) }],
  ['alone', { others: 0 }],
  ['only-here', { onlyHere: true }],
  ['older-here', { reason: UNREACHABLE_REASONS.selfIsOutdated }],
  ['older-there', { reason: UNREACHABLE_REASONS.peerIsOutdated }],
  ['other-secret', { reason: UNREACHABLE_REASONS.wrongSecret }],
  [
    'needs-relay',
    {
      reason: UNREACHABLE_REASONS.noRoute,
      hasRelay: false,
      addresses: addressesWith({ relay: false }),
    },
  ],
  ['blocked', { reason: UNREACHABLE_REASONS.noRoute }],
  ['no-answer', { reason: UNREACHABLE_REASONS.noAnswer }],
])('finds what keeps this device out: %s', (finding, facts) => {
  expect(findingOf({ ...well, ...facts })).toBe(finding)
})

it('complains of a missing network only if this tab cannot join', () => {
  const offline = { ...well, online: false, addresses: nowhere }
  expect(isKeptOutOffline(offline)).toBe(false)
  expect(isKeptOutOffline({ ...offline, reason: UNREACHABLE_REASONS.noRoute })).toBe(true)
})

it('says of each tab how it is reached, or why not', () => {
  expect(findingOf(well, { reason: null, way })).toBe('direct')
  // Either side may be using the relay.
  for (const side of ['local', 'remote'])
    expect(findingOf(well, { reason: null, way: { ...way, [side]: 'relay' } })).toBe('relayed')
  expect(findingOf(well, { reason: null, way: null })).toBe('trying')
  expect(findingOf(well, unreached(UNREACHABLE_REASONS.noAnswer))).toBe('no-answer')
  expect(findingOf(well, unreached('it shows no sign of life'))).toBe('no-answer')
  expect(findingOf(well, unreached(UNREACHABLE_REASONS.noRoute))).toBe('blocked')
  expect(findingOf(well, unreached(UNREACHABLE_REASONS.peerIsOutdated))).toBe('older-there')
})

it('blames the relay only for what it is needed for', () => {
  const refused = { ...well, addresses: addressesWith({ relay: false, refused: true }) }
  expect(findingOf(refused, unreached(UNREACHABLE_REASONS.noRoute))).toBe('relay-refused')
  expect(findingOf(refused, unreached(UNREACHABLE_REASONS.noAnswer))).toBe('no-answer')
  expect(findingOf(refused, { reason: null, way })).toBe('direct')
  const without = { ...well, hasRelay: false, addresses: addressesWith({ relay: false }) }
  expect(
    findingOf({ ...without, addresses: nowhere }, unreached(UNREACHABLE_REASONS.noRoute)),
  ).toBe('hides-addresses')
  expect(findingOf(without, unreached(UNREACHABLE_REASONS.noRoute))).toBe('needs-relay')
})

it('speaks to people who have never heard of any of this', () => {
  const said = Object.values(reachTexts.findings).flatMap((finding) => Object.values(finding))
  // but for the names of settings, in quotes
  expect(said.join(' ').replace(/“.*?”/g, '')).not.toMatch(
    /\b(NAT|ICE|STUN|TURN|candidate|WebRTC|UDP|TCP|signaling|peer)\b/,
  )
})
