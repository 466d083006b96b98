/*
 * The dialog “Why can’t we connect?”. It diagnoses the WebRTC connectivity of this device and of
 * the link to each other tab, and says what to do where it fails. A "finding" is one such
 * diagnosis.
 */

import { showConnectionHelp } from '../../lab/page-actions.ts'
import './reach-dialog.css'
import { Box, Stack } from '@mantine/core'
import { formatBytes, formatNumber } from '../../base/format.ts'
import { type ConnectionDiagnosis, diagnoseConnection } from '../../base/reach.ts'
import type { PeerView } from '../../base/state.ts'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { useLab } from '../../lab/store.ts'
import { reachTexts } from './reach-texts.ts'

export function ReachDialog() {
  const isOpen = useLab((state) => state.isConnectionHelpOpen)
  const isInRoom = useLab(({ room }) => room.phase !== 'connecting')
  return (
    <Dialog
      opened={isOpen}
      onClose={() => showConnectionHelp(false)}
      title={reachTexts.title}
      centered
    >
      <ThisDevice />
      {isInRoom && <OtherTabs />}
      <TechnicalDetails />
    </Dialog>
  )
}

function ThisDevice() {
  const { name: roomName } = useLab((state) => state.room)
  const device = useLab((state) => state.connectivity.device)
  const describeAvailability = (kind: keyof typeof reachTexts.addresses) => {
    if (!device.addresses) return reachTexts.unknown
    return device.addresses[kind] ? reachTexts.found : reachTexts.missing
  }
  return (
    <Box component="section" mb={14} aria-labelledby="reach-device">
      <h3 id="reach-device">{reachTexts.self}</h3>
      <Advice finding={diagnoseConnection(device)} />
      <Box component="ul" className="reach-kinds small" my={6}>
        {(['hasLocal', 'hasPublic', 'hasRelayed'] as const).map((kind) => (
          <li key={kind} data-found={device.addresses?.[kind]}>
            <strong>{describeAvailability(kind)}</strong> {reachTexts.addresses[kind]}
          </li>
        ))}
      </Box>
      <p className="dim">{reachTexts.room(roomName)}</p>
    </Box>
  )
}

function OtherTabs() {
  const peers = useNamedPeers()
  const device = useLab((state) => state.connectivity.device)
  return (
    <Box component="section" mb={14} aria-labelledby="reach-others">
      <h3 id="reach-others">{reachTexts.others}</h3>
      {peers.length === 0 && <p className="dim">{reachTexts.nobody}</p>}
      <Stack component="ul" gap={6}>
        {peers.map((peer) => (
          <li key={peer.peer} className="reach-peer">
            <strong dir="auto">{peer.name}</strong>
            {peer.route && <span className="number dim small">{formatLinkSpeed(peer)}</span>}
            <Advice finding={diagnoseConnection(device, peer)} />
          </li>
        ))}
      </Stack>
    </Box>
  )
}

/** States a finding and its remedy. Screen readers announce changes. */
function Advice({ finding }: { finding: ConnectionDiagnosis }) {
  const { diagnosis, remedy, command } = reachTexts.findings[finding]
  return (
    <p aria-live="polite">
      {diagnosis} {remedy} {command && <code>{command}</code>}
    </p>
  )
}

const MIN_ACTIVE_BYTES_PER_SECOND = 1_000

function formatLinkSpeed({ route, bytesPerSecond }: PeerView): string {
  const rate =
    bytesPerSecond < MIN_ACTIVE_BYTES_PER_SECOND
      ? reachTexts.idle
      : reachTexts.rate(formatBytes(bytesPerSecond))
  return route?.roundTripMs == null
    ? rate
    : `${reachTexts.roundTrip(formatNumber(route.roundTripMs))} · ${rate}`
}

interface NamedPeer extends PeerView {
  name: string
}

/** Returns the other tabs of the room by rank, followed by peers that fail to enter it. */
function useNamedPeers(): NamedPeer[] {
  const { tabs } = useLab((state) => state.room)
  const { peers } = useLab((state) => state.connectivity)
  const otherTabs = tabs.filter(({ self }) => !self).sort((a, b) => a.rank - b.rank)
  const outsidePeers = peers.filter(({ peer }) => tabs.every(({ id }) => id !== peer))
  return [
    ...otherTabs.map(({ id, name }): NamedPeer => {
      const peerView = peers.find(({ peer }) => peer === id)
      return { ...(peerView ?? { peer: id, reason: null, route: null, bytesPerSecond: 0 }), name }
    }),
    ...outsidePeers.map((outsidePeer) => ({ ...outsidePeer, name: reachTexts.newcomer })),
  ]
}

function TechnicalDetails() {
  const peers = useNamedPeers()
  const { server, addresses, reason } = useLab((state) => state.connectivity.device)
  const { details } = reachTexts
  const candidateTypes =
    addresses &&
    [addresses.hasLocal && 'host', addresses.hasPublic && 'srflx', addresses.hasRelayed && 'relay']
      .filter(Boolean)
      .join(', ')
  return (
    <details className="dim small">
      <summary>{details.title}</summary>
      <ul>
        <li>{details.server(server)}</li>
        <li>{details.addresses(candidateTypes || '–')}</li>
        {reason && <li>{details.failed(reachTexts.self, reason)}</li>}
        {peers.map(({ peer, name, route, reason }) => (
          <li key={peer}>
            {route
              ? details.route(name, route.local, route.remote, route.protocol)
              : details.failed(name, reason ?? '–')}
          </li>
        ))}
      </ul>
    </details>
  )
}
