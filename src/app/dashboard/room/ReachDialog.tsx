import { showConnectionHelp } from '../../lab/page-actions.ts'
import './reach-dialog.css'
import { Box, Stack } from '@mantine/core'
import { formatBytes, formatNumber } from '../../base/format.ts'
import { type Finding, findingOf } from '../../base/reach.ts'
import type { PeerView } from '../../base/state.ts'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { useLab } from '../../lab/store.ts'
import { reachTexts } from './reach-words.ts'

/**
 * “Why can’t we connect?”: how this device and the others are reached, and what to do where it
 * fails.
 */
export function ReachDialog() {
  const open = useLab((state) => state.asksWhy)
  const isIn = useLab(({ room }) => room.phase !== 'connecting')
  return (
    <Dialog
      opened={open}
      onClose={() => showConnectionHelp(false)}
      title={reachTexts.title}
      centered
    >
      <Device />
      {isIn && <Others />}
      <Details />
    </Dialog>
  )
}

function Device() {
  const { name } = useLab((state) => state.room)
  const device = useLab((state) => state.reach.device)
  return (
    <Box component="section" mb={14} aria-labelledby="reach-device">
      <h3 id="reach-device">{reachTexts.self}</h3>
      <Advice finding={findingOf(device)} />
      <Box component="ul" className="reach-kinds small" my={6}>
        {(['own', 'outside', 'relay'] as const).map((kind) => (
          <li key={kind} data-found={device.addresses?.[kind]}>
            <strong>
              {device.addresses
                ? device.addresses[kind]
                  ? reachTexts.found
                  : reachTexts.missing
                : reachTexts.unknown}
            </strong>{' '}
            {reachTexts.addresses[kind]}
          </li>
        ))}
      </Box>
      <p className="dim">{reachTexts.room(name)}</p>
    </Box>
  )
}

function Others() {
  const peers = useNamedPeers()
  const device = useLab((state) => state.reach.device)
  return (
    <Box component="section" mb={14} aria-labelledby="reach-others">
      <h3 id="reach-others">{reachTexts.others}</h3>
      {peers.length === 0 && <p className="dim">{reachTexts.nobody}</p>}
      <Stack component="ul" gap={6}>
        {peers.map((peer) => (
          <li key={peer.peer} className="reach-peer">
            <strong dir="auto">{peer.name}</strong>
            {peer.way && <span className="number dim small">{speedOf(peer)}</span>}
            <Advice finding={findingOf(device, peer)} />
          </li>
        ))}
      </Stack>
    </Box>
  )
}

/** What the problem is and what to do. Screen readers announce changes. */
function Advice({ finding }: { finding: Finding }) {
  const { says, do: todo, command } = reachTexts.findings[finding]
  return (
    <p aria-live="polite">
      {says} {todo} {command && <code>{command}</code>}
    </p>
  )
}

function speedOf({ way, bytesPerSecond }: PeerView): string {
  const rate =
    bytesPerSecond < 1_000 ? reachTexts.idle : reachTexts.rate(formatBytes(bytesPerSecond))
  return way?.roundTripMs == null
    ? rate
    : `${reachTexts.roundTrip(formatNumber(way.roundTripMs))} · ${rate}`
}

interface NamedPeer extends PeerView {
  name: string
}

/** All other tabs by rank, then those that fail to enter the room. */
function useNamedPeers(): NamedPeer[] {
  const { tabs } = useLab((state) => state.room)
  const { peers } = useLab((state) => state.reach)
  const others = tabs.filter(({ self }) => !self).sort((a, b) => a.rank - b.rank)
  const strangers = peers.filter(({ peer }) => tabs.every(({ id }) => id !== peer))
  return [
    ...others.map(({ id, name }): NamedPeer => {
      const known = peers.find(({ peer }) => peer === id)
      return { ...(known ?? { peer: id, reason: null, way: null, bytesPerSecond: 0 }), name }
    }),
    ...strangers.map((stranger) => ({ ...stranger, name: reachTexts.newcomer })),
  ]
}

function Details() {
  const peers = useNamedPeers()
  const { server, addresses, reason } = useLab((state) => state.reach.device)
  const { details } = reachTexts
  const kinds =
    addresses &&
    [addresses.own && 'host', addresses.outside && 'srflx', addresses.relay && 'relay']
      .filter(Boolean)
      .join(', ')
  return (
    <details className="dim small">
      <summary>{details.title}</summary>
      <ul>
        <li>{details.server(server)}</li>
        <li>{details.addresses(kinds || '–')}</li>
        {reason && <li>{details.failed(reachTexts.self, reason)}</li>}
        {peers.map(({ peer, name, way, reason }) => (
          <li key={peer}>
            {way
              ? details.way(name, way.local, way.remote, way.protocol)
              : details.failed(name, reason ?? '–')}
          </li>
        ))}
      </ul>
    </details>
  )
}
