import { isSteered } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { Logo } from '../base/widgets/Logo.tsx'
import { SchemeButton } from '../base/widgets/SchemeButton.tsx'
import { WhyButton } from '../dashboard/room/WhyButton.tsx'
import { Controls } from '../dashboard/run/Controls.tsx'
import { RunProgress } from '../dashboard/run/RunProgress.tsx'
import { showScreen } from '../lab/page-actions.ts'
import { enterRoom } from '../lab/room/home.ts'
import { canReachOthers } from '../lab/room/room-on-screen.ts'
import { swarmTexts } from '../lab/room/texts.ts'
import { Slot } from '../lab/Slot.tsx'
import { hasOwnData, useLab } from '../lab/store.ts'
import { LessonMenu } from '../lessons/LessonMenu.tsx'
import './header.css'
import { Button, UnstyledButton } from '@mantine/core'
import { useEffect, useRef } from 'react'

export function Header() {
  const screen = useLab((state) => state.screen)
  const heading = useRef<HTMLHeadingElement>(null)
  const shown = useRef(screen)
  // The button that opened another screen is gone, and the focus with it. The heading takes the focus, so that the keyboard starts at the top.
  useEffect(() => {
    if (shown.current !== screen && document.activeElement === document.body) heading.current?.focus()
    shown.current = screen
  }, [screen])
  return (
    <header className="top">
      <div className="brand">
        <HomeButton />
        <div>
          <h1 ref={heading} tabIndex={-1}>
            {headerTexts.brand}
          </h1>
          <RoomLine />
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
        {hasOwnData(screen) && <BackButton />}
        {screen === 'dashboard' && <LessonMenu />}
        <SchemeButton />
      </div>
    </header>
  )
}

/** Leads to the first screen, except for tabs that somebody else leads. A run goes on meanwhile. */
function HomeButton() {
  const steered = useLab(({ room }) => isSteered(room))
  if (steered) return <Logo />
  const go = () => showScreen('front')
  return (
    <UnstyledButton className="home-button" aria-label={headerTexts.home} title={headerTexts.home} onClick={go}>
      <Logo />
    </UnstyledButton>
  )
}

function BackButton() {
  return (
    <Button variant="subtle" color="gray" onClick={() => showScreen('dashboard')}>
      {headerTexts.toDashboard}
    </Button>
  )
}

function RoomLine() {
  const room = useLab((state) => state.room)
  const self = room.tabs.find((tab) => tab.self)
  const count = room.tabs.length
  if (!canReachOthers)
    return (
      <p className="room-line">
        {headerTexts.alone} <WhyButton plain />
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
            ...(isSteered(room) ? [headerTexts.teacherSteers] : []),
            ...(room.isHome ? [] : ['']),
          ].join(' · ')
        : `${headerTexts.inRoom(room.name)} · ${headerTexts.roomPhase[room.phase]}`}{' '}
      {(room.phase === 'connecting' || room.phase === 'offline') && <WhyButton plain />}
      {room.phase === 'open' && !room.isHome && (
        <button type="button" className="plain" onClick={() => enterRoom('')}>
          {swarmTexts.room.leave}
        </button>
      )}
    </p>
  )
}
