/*
 * The buttons that bring more workers into the room: a new tab or window, a QR code for another
 * device, and a link to copy. A "room" is a group of tabs that can train together.
 */

import { Box, Button, Group, Stack } from '@mantine/core'
import { setSimulated } from '../../lab/page-actions.ts'
import { toRoomAddressUnlessHome } from '../../lab/room/home.ts'
import { isInitialDraft } from '../../lab/run/first-settings.ts'
import { findRequiredTabCount } from '../../lab/run/run-tabs.ts'
import './add-worker.css'
import { FolderPlusIcon, LinkIcon, SmartphoneIcon } from 'lucide-react'
import { lazy, memo, Suspense, useId, useState } from 'react'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import { createInvitation, type Invitation } from '../../lab/room/invitation.ts'
import { hasWebRtc } from '../../lab/room/room-on-screen.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { type LabState, useLab } from '../../lab/store.ts'
import { type UrlState, writeUrl } from '../../lab/url-state.ts'
import { WindowButton } from './WindowButton.tsx'

/**
 * @param invitesToRoom the copied link leads into the room even if this tab simulates its workers.
 * That is needed where participants bring their own data, which simulated workers cannot.
 */
export const AddWorker = memo(function AddWorker({
  invitesToRoom = false,
}: {
  invitesToRoom?: boolean
}) {
  const roomLink = useWorkerLink()
  const isSimulated = useLab(shouldLinkToSimulation) && !invitesToRoom
  const tabCount = useLab(({ runTabs }) => (runTabs && !invitesToRoom ? runTabs.count : null))
  const linkToCopy = useRoomLink({ simulated: isSimulated, tabCount })
  const address = useLab((state) => state.signaling.address)
  const signalingHost = useLab((state) => state.signaling.serverHost)
  const [showsDevices, setShowsDevices] = useState(false)
  const devicePanelId = useId()
  const title = invitesToRoom ? swarmTexts.add.invite : swarmTexts.add.title
  return (
    <section className="add-worker" aria-label={title}>
      <Group gap={6}>
        <Box component="h3" mr={6}>
          {title}
        </Box>
        {hasWebRtc && <OpenTabButtons />}
        {hasWebRtc && (
          <Button
            variant="default"
            leftSection={<SmartphoneIcon />}
            aria-expanded={showsDevices}
            aria-controls={devicePanelId}
            onClick={() => setShowsDevices(!showsDevices)}
          >
            {swarmTexts.add.device}
          </Button>
        )}
        <CopyButton value={createInvitation(new URL(linkToCopy), address)?.url.href ?? linkToCopy}>
          {({ copied: isCopied, copy }) => (
            <Button variant="default" leftSection={<LinkIcon />} onClick={copy}>
              {isCopied ? swarmTexts.add.copied : swarmTexts.add.copy}
            </Button>
          )}
        </CopyButton>
      </Group>
      {/* Hidden while the panel for other devices is open, which has the same note. */}
      {hasWebRtc && signalingHost !== null && !showsDevices && (
        <Box component="p" className="dim small" mt={6}>
          {swarmTexts.add.through(signalingHost)}
        </Box>
      )}
      <div id={devicePanelId} hidden={!showsDevices}>
        {showsDevices && <DeviceCode roomLink={roomLink} />}
      </div>
    </section>
  )
})

/** The buttons that open one more worker in this browser, as a tab or as a window. */
export function OpenTabButtons() {
  const roomLink = useWorkerLink()
  const openWorker = (windowFeatures: string) => {
    // The new tab joins the room's runs, so this tab must not simulate the next one.
    setSimulated(false)
    window.open(roomLink, '_blank', windowFeatures)
  }
  return (
    <>
      <Button
        variant="light"
        leftSection={<FolderPlusIcon />}
        onClick={() => openWorker('noopener')}
      >
        {swarmTexts.add.tab}
      </Button>
      <WindowButton open={openWorker} />
    </>
  )
}

/**
 * Returns the link for one more worker. It names a number of tabs only if this tab waits for them,
 * because otherwise the new worker is meant to change that number.
 */
function useWorkerLink(): string {
  return useRoomLink({ simulated: false, tabCount: useLab(findRequiredTabCount) })
}

/**
 * Returns whether the copied link should open a simulated run. For a new user who has neither run
 * nor changed anything, it invites others to the room instead.
 */
const shouldLinkToSimulation = ({ simulated, draft, run }: LabState) =>
  simulated && (run !== null || !isInitialDraft(draft))

/**
 * Returns a link with the form's settings: either into this room, or to a simulated run that needs
 * no other tab.
 */
function useRoomLink({ simulated, tabCount }: Pick<UrlState, 'simulated' | 'tabCount'>): string {
  const room = useLab((state) => state.room)
  const draft = useLab((state) => state.draft)
  const roomParameters = simulated
    ? toRoomAddressUnlessHome(room)
    : { room: room.name, secret: room.secret }
  return writeUrl(new URL(location.href), {
    draft,
    simulated,
    tabCount,
    lesson: null,
    ...roomParameters,
  }).href
}

/** A QR code and an address for other devices, or the reason why they cannot reach this room. */
function DeviceCode({ roomLink }: { roomLink: string }) {
  const address = useLab((state) => state.signaling.address)
  const invitation = createInvitation(new URL(roomLink), address)
  return (
    <Stack className="small" gap={6} mt={10} align="center" ref={scrollIntoView}>
      {invitation && <QrCode text={invitation.url.href} />}
      {invitation && <a href={invitation.url.href}>{invitation.url.href}</a>}
      <DeviceNote invitation={invitation} />
    </Stack>
  )
}

/** What people with other devices need to know about an invitation, or why there is none. */
export function DeviceNote({ invitation }: { invitation: Invitation | null }) {
  const { serverHost: signalingHost, address, command } = useLab((state) => state.signaling)
  const texts = swarmTexts.add
  if (!invitation)
    return (
      <p className="small">
        {texts.onlyHere(location.host)} {texts.startLan}{' '}
        <code>{command ?? 'node scripts/start.mjs'} --lan</code>
      </p>
    )
  // The signaling server reports its `address` only if it has made its own certificate.
  const certificateNote =
    address === undefined ? null : texts.ownCertificate(invitation.url.hostname)
  let note = invitation.secure ? certificateNote : texts.plainHttp
  if (signalingHost !== null) note = `${texts.anyone} ${texts.through(signalingHost)}`
  return note && <p className="small">{note}</p>
}

const scrollIntoView = (element: HTMLElement | null) =>
  element?.scrollIntoView({ block: 'nearest' })

const LoadedQrCode = lazy(() => import('./QrCode.tsx'))

/** Draws a text as a QR code. The encoder is loaded only by those who invite a device. */
export const QrCode = ({ text }: { text: string }) => (
  <Suspense fallback={<div className="qr-code" />}>
    <LoadedQrCode text={text} />
  </Suspense>
)
