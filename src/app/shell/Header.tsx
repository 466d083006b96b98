import { useDebouncedState } from '@mantine/hooks'
import { paperIds } from '../base/papers.ts'
import { siteLinks } from '../base/site.ts'
import { isLockedByOtherTab } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { Logo } from '../base/widgets/Logo.tsx'
import { SchemeButton } from '../base/widgets/SchemeButton.tsx'
import { SiteNav } from '../base/widgets/SiteNav.tsx'
import { ConnectionHelpButton } from '../dashboard/room/ConnectionHelpButton.tsx'
import { Controls } from '../dashboard/run/Controls.tsx'
import { RunProgress } from '../dashboard/run/RunProgress.tsx'
import { showPaper, showScreen } from '../lab/page-actions.ts'
import { enterRoom } from '../lab/room/home.ts'
import { canReachOthers } from '../lab/room/room-on-screen.ts'
import { swarmTexts } from '../lab/room/texts.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { LessonMenu } from '../lessons/LessonMenu.tsx'
import './header.css'
import { UnstyledButton } from '@mantine/core'
import { type MouseEvent, useEffect, useRef } from 'react'

export function Header() {
  const screen = useLab((state) => state.screen)
  const heading = useRef<HTMLHeadingElement>(null)
  const shown = useRef(screen)
  // The button that opened another screen is gone, and the focus with it. The heading takes the
  // focus, so that the keyboard starts at the top.
  useEffect(() => {
    if (shown.current !== screen && document.activeElement === document.body)
      heading.current?.focus()
    shown.current = screen
  }, [screen])
  const toDashboard = (
    <button
      type="button"
      aria-current={screen === 'dashboard' && 'page'}
      onClick={() => showScreen('dashboard')}
    >
      Lab
    </button>
  )
  // The first screen has a heading of its own.
  const Title = screen === 'front' ? 'p' : 'h1'
  return (
    <header className="top">
      <div className="brand">
        {screen === 'front' ? <Logo /> : <HomeButton />}
        <div>
          <Title className="brand-name" ref={heading} tabIndex={-1}>
            {headerTexts.brand}
          </Title>
          {screen !== 'front' && <RoomLine />}
        </div>
      </div>
      {/* Other screens have a start button of their own. */}
      {screen === 'dashboard' && (
        <div className="steering">
          <RunProgress />
          <Controls />
        </div>
      )}
      <div className="top-buttons">
        <Slot name="headerButtons" />
      </div>
      <SiteNav inLab={{ Lab: toDashboard, Papers: <PapersLink />, Lessons: <LessonMenu /> }} />
      <SchemeButton />
    </header>
  )
}

/** Its address would replace the room in this tab's, so a plain click only changes the screen. */
function PapersLink() {
  const isCurrent = useLab(({ screen }) => screen === 'papers')
  const showHere = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    showPaper(paperIds[0])
  }
  return (
    <a href={siteLinks.Papers} aria-current={isCurrent && 'page'} onClick={showHere}>
      {headerTexts.papers}
    </a>
  )
}

/** Leads to the first screen, except for tabs that somebody else leads. A run goes on meanwhile. */
function HomeButton() {
  const steered = useLab(({ room }) => isLockedByOtherTab(room))
  if (steered) return <Logo />
  const go = () => showScreen('front')
  return (
    <UnstyledButton
      className="home-button"
      aria-label={headerTexts.home}
      title={headerTexts.home}
      onClick={go}
    >
      <Logo />
    </UnstyledButton>
  )
}

/** Connecting always takes a moment. */
const FAILING_AFTER_MS = 3_000

function useLasting(isSo: boolean): boolean {
  const [hasLasted, setHasLasted] = useDebouncedState(false, FAILING_AFTER_MS)
  useEffect(() => setHasLasted(isSo), [isSo, setHasLasted])
  return isSo && hasLasted
}

function RoomLine() {
  const room = useLab((state) => state.room)
  const self = room.tabs.find((tab) => tab.self)
  const count = room.tabs.length
  const isTrying = room.phase === 'connecting' || room.phase === 'offline'
  const isFailing = useLasting(isTrying)
  if (!canReachOthers)
    return (
      <p className="room-line">
        {headerTexts.alone} <ConnectionHelpButton isInline />
      </p>
    )
  return (
    <p className="room-line" data-phase={room.phase}>
      <span className="dot" aria-hidden="true" />
      {room.phase === 'open'
        ? [
            headerTexts.inRoom(room.name),
            headerTexts.tabCount(count),
            ...(self ? [headerTexts.youAre(self.name)] : []),
            ...(isLockedByOtherTab(room) ? [headerTexts.teacherSteers] : []),
            ...(room.isHome ? [] : ['']),
          ].join(' · ')
        : `${headerTexts.inRoom(room.name)} · ${headerTexts.roomPhase[room.phase]}`}{' '}
      {isFailing && <ConnectionHelpButton isInline />}
      {room.phase === 'open' && !room.isHome && (
        <button type="button" className="plain" onClick={() => enterRoom('')}>
          {swarmTexts.room.leave}
        </button>
      )}
    </p>
  )
}
