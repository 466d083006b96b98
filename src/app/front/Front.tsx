/*
 * The start page, for visitors whose URL has no settings. It offers the *main job*, a CIFAR-10 run
 * in the open tabs, and a toy *race* between workers that train alone and workers that gossip.
 */

import { lazy, Suspense, useState } from 'react'
import { isEmbedded } from '../base/embedded.ts'
import { isActive } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { Dialog } from '../base/widgets/Dialog.tsx'
import { SectionBoundary } from '../base/widgets/SectionBoundary.tsx'
import { isRaceConfig } from '../lab/run/race.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { MainJob } from './MainJob.tsx'
import { startPageTexts as texts } from './texts.ts'
import './front.css'

const ToyRace = lazy(() => import('./ToyRace.tsx'))

/** An embedded page is in no room, so it has only the toy race. */
export default function StartPage() {
  const claim = texts.claim.map((sentence) => <span key={sentence}>{sentence} </span>)
  if (isEmbedded)
    return (
      <main className="front">
        <h1>{claim}</h1>
        <ToyRace />
      </main>
    )
  return (
    <main className="front">
      <hgroup>
        <h1>{texts.heading}</h1>
        <p className="dim">{claim}</p>
      </hgroup>
      <MainJob />
      <div className="front-more">
        <ToyRaceButton />
        <nav className="front-doors">
          <Slot name="doors" />
        </nav>
      </div>
    </main>
  )
}

function isRacing(): boolean {
  const { run } = useLab.getState()
  return isActive(run) && isRaceConfig(run.config)
}

/**
 * A button that opens the toy race in a dialog. A user who comes back during a race finds it open.
 */
function ToyRaceButton() {
  const [isOpen, setIsOpen] = useState(isRacing)
  return (
    <>
      <button
        type="button"
        className="plain"
        aria-haspopup="dialog"
        onClick={() => setIsOpen(true)}
      >
        {texts.toy}
      </button>
      <Dialog opened={isOpen} onClose={() => setIsOpen(false)} title={texts.toy} size={1080}>
        <SectionBoundary name={texts.toy}>
          <Suspense fallback={<p className="empty">{pageTexts.views.loading}</p>}>
            <ToyRace />
          </Suspense>
        </SectionBoundary>
      </Dialog>
    </>
  )
}
