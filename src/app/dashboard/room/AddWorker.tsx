import { Box, Button, Group, Stack } from '@mantine/core'
import { setSimulated } from '../../lab/page-actions.ts'
import { omitHomeRoom } from '../../lab/room/home.ts'
import { isInitialDraft } from '../../lab/run/first-settings.ts'
import './add-worker.css'
import { FolderPlusIcon, LinkIcon, SmartphoneIcon } from 'lucide-react'
import { memo, useId, useMemo, useState } from 'react'
import { encode } from 'uqr'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import { createInvitation, type Invitation } from '../../lab/room/invitation.ts'
import { canReachOthers } from '../../lab/room/room-on-screen.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { type LabState, useLab } from '../../lab/store.ts'
import { writeUrl } from '../../lab/url-state.ts'
import { WindowButton } from './WindowButton.tsx'

/**
 * Ways to add workers: another tab, another device, or a link for somebody else.
 * @param others always invites to the room, because simulated workers bring no data of their own
 */
export const AddWorker = memo(function AddWorker({ others = false }: { others?: boolean }) {
  const link = useRoomLink(false)
  const isSimulated = useLab(showsSimulation) && !others
  const copied = useRoomLink(isSimulated)
  const address = useLab((state) => state.meeting.address)
  const through = useLab((state) => state.meeting.through)
  const [showsDevices, setShowsDevices] = useState(false)
  const id = useId()
  const title = others ? swarmTexts.add.invite : swarmTexts.add.title
  const openWorker = (features: string) => {
    // The new tab joins the room's runs, so this tab must not simulate the next one.
    setSimulated(false)
    window.open(link, '_blank', features)
  }
  return (
    <section className="add-worker" aria-label={title}>
      <Group gap={6}>
        <Box component="h3" mr={6}>
          {title}
        </Box>
        {canReachOthers && (
          <Button
            variant="light"
            leftSection={<FolderPlusIcon />}
            onClick={() => openWorker('noopener')}
          >
            {swarmTexts.add.tab}
          </Button>
        )}
        {canReachOthers && <WindowButton open={openWorker} />}
        {canReachOthers && (
          <Button
            variant="default"
            leftSection={<SmartphoneIcon />}
            aria-expanded={showsDevices}
            aria-controls={id}
            onClick={() => setShowsDevices(!showsDevices)}
          >
            {swarmTexts.add.device}
          </Button>
        )}
        <CopyButton value={createInvitation(new URL(copied), address)?.url.href ?? copied}>
          {({ copied: isDone, copy }) => (
            <Button variant="default" leftSection={<LinkIcon />} onClick={copy}>
              {isDone ? swarmTexts.add.copied : swarmTexts.add.copy}
            </Button>
          )}
        </CopyButton>
      </Group>
      {/* The note for other devices says the same. */}
      {canReachOthers && through !== null && !showsDevices && (
        <Box component="p" className="dim small" mt={6}>
          {swarmTexts.add.through(through)}
        </Box>
      )}
      <div id={id} hidden={!showsDevices}>
        {showsDevices && <DeviceCode link={link} />}
      </div>
    </section>
  )
})

/**
 * Whether a copied link is about simulated workers. Before the first run of a newcomer, who has
 * chosen nothing, it invites others to join.
 */
const showsSimulation = ({ simulated, draft, run }: LabState) =>
  simulated && (run !== null || !isInitialDraft(draft))

/**
 * A link with the form's settings: to this room and its tabs, or to simulated workers, for which
 * nobody has to come here.
 */
function useRoomLink(simulated: boolean): string {
  const room = useLab((state) => state.room)
  const draft = useLab((state) => state.draft)
  const place = simulated ? omitHomeRoom(room) : { room: room.name, secret: room.secret }
  return writeUrl(new URL(location.href), { draft, simulated, lesson: null, ...place }).href
}

/** A code to scan and an address for other devices, or why they cannot reach this room. */
function DeviceCode({ link }: { link: string }) {
  const address = useLab((state) => state.meeting.address)
  const invitation = createInvitation(new URL(link), address)
  return (
    <Stack className="small" gap={6} mt={10} align="center" ref={intoView}>
      {invitation && <QrCode text={invitation.url.href} />}
      {invitation && <a href={invitation.url.href}>{invitation.url.href}</a>}
      <DeviceNote invitation={invitation} />
    </Stack>
  )
}

/** What people with other devices need to know about an invitation, or why there is none. */
export function DeviceNote({ invitation }: { invitation: Invitation | null }) {
  const { through, address, command } = useLab((state) => state.meeting)
  const { add } = swarmTexts
  if (!invitation)
    return (
      <p className="small">
        {add.onlyHere(location.host)} {add.startLan}{' '}
        <code>{command ?? 'node scripts/start.mjs'} --lan</code>
      </p>
    )
  // The server names its address only if it has made its own certificate.
  const own = address === undefined ? null : add.ownCertificate(invitation.url.hostname)
  const note =
    through !== null
      ? `${add.anyone} ${add.through(through)}`
      : invitation.secure
        ? own
        : add.plainHttp
  return note && <p className="small">{note}</p>
}

const intoView = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'nearest' })

/** Width of the empty border that ISO/IEC 18004 requires, in modules. */
const QUIET_ZONE = 4

/** Draws a text as a QR code. */
export function QrCode({ text }: { text: string }) {
  const { size, path } = useMemo(() => draw(text), [text])
  return (
    <svg
      className="qr-code"
      viewBox={`0 0 ${size} ${size}`}
      shapeRendering="crispEdges"
      role="img"
      aria-label={swarmTexts.add.code(text)}
    >
      <path d={path} fill="currentColor" />
    </svg>
  )
}

function draw(text: string): { size: number; path: string } {
  const { size, data } = encode(text, { border: QUIET_ZONE })
  const squares = data.flatMap((row, y) =>
    row.flatMap((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : [])),
  )
  return { size, path: squares.join('') }
}
