/*
 * The page's header: the logo, the state of the room (the group of connected tabs), the run
 * controls, and the navigation.
 */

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
import { hasWebRtc } from '../lab/room/room-on-screen.ts'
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
  const previousScreen = useRef(screen)
  // After a change of screen, the pressed button is gone and the focus is lost. The heading takes
  // it, so that keyboard navigation starts at the top.
  useEffect(() => {
    if (previousScreen.current !== screen && document.activeElement === document.body)
      heading.current?.focus()
    previousScreen.current = screen
  }, [screen])
  const dashboardButton = (
    <button
      type="button"
      aria-current={screen === 'dashboard' && 'page'}
      onClick={() => showScreen('dashboard')}
    >
      Lab
    </button>
  )
  // The start page has a heading of its own.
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
      <SiteNav
        linkReplacements={{ Lab: dashboardButton, Papers: <PapersLink />, Lessons: <LessonMenu /> }}
      />
      <SchemeButton />
    </header>
  )
}

/**
 * Following the link would remove the room from this tab's URL, so a plain click only changes the
 * screen.
 */
function PapersLink() {
  const isCurrent = useLab(({ screen }) => screen === 'papers')
  const showPapersInPlace = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    showPaper(paperIds[0])
  }
  return (
    <a href={siteLinks.Papers} aria-current={isCurrent && 'page'} onClick={showPapersInPlace}>
      {headerTexts.papers}
    </a>
  )
}

/**
 * The logo, which leads to the start page unless the host has locked the room. A run goes on
 * meanwhile.
 */
function HomeButton() {
  const isLockedByHost = useLab(({ room }) => isLockedByOtherTab(room))
  if (isLockedByHost) return <Logo />
  const showStartPage = () => showScreen('front')
  return (
    <UnstyledButton
      className="home-button"
      aria-label={headerTexts.home}
      title={headerTexts.home}
      onClick={showStartPage}
    >
      <Logo />
    </UnstyledButton>
  )
}

/** Connecting always takes a moment, so it counts as failing only after this time. */
const FAILING_AFTER_MS = 3_000

/** Returns whether a condition has been true for `FAILING_AFTER_MS`. */
function useHasLasted(condition: boolean): boolean {
  const [hasLasted, setHasLasted] = useDebouncedState(false, FAILING_AFTER_MS)
  useEffect(() => setHasLasted(condition), [condition, setHasLasted])
  return condition && hasLasted
}

function RoomLine() {
  const room = useLab((state) => state.room)
  const ownTab = room.tabs.find((tab) => tab.self)
  const tabCount = room.tabs.length
  const isTryingToConnect = room.phase === 'connecting' || room.phase === 'offline'
  const isFailing = useHasLasted(isTryingToConnect)
  if (!hasWebRtc)
    return (
      <p className="room-line">
        {headerTexts.alone} <ConnectionHelpButton isInline />
      </p>
    )
  const isOpen = room.phase === 'open'
  const canLeave = isOpen && !room.isHome
  const facts: string[] = [headerTexts.inRoom(room.name)]
  if (isOpen) {
    facts.push(headerTexts.tabCount(tabCount))
    if (ownTab) facts.push(headerTexts.youAre(ownTab.name))
    if (isLockedByOtherTab(room)) facts.push(headerTexts.teacherInControl)
  } else facts.push(headerTexts.roomPhase[room.phase])
  // The empty item adds a separator before the button that leaves the room.
  if (canLeave) facts.push('')
  return (
    <p className="room-line" data-phase={room.phase}>
      <span className="dot" aria-hidden="true" />
      {facts.join(' · ')} {isFailing && <ConnectionHelpButton isInline />}
      {canLeave && (
        <button type="button" className="plain" onClick={() => enterRoom('')}>
          {swarmTexts.room.leave}
        </button>
      )}
    </p>
  )
}
