import { lazy, Suspense, useState } from 'react'
import { isEmbedded } from '../base/embedded.ts'
import { isActive } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { Dialog } from '../base/widgets/Dialog.tsx'
import { Part } from '../base/widgets/Part.tsx'
import { isRace } from '../lab/run/race.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { MainJob } from './MainJob.tsx'
import { front as words } from './texts.ts'
import './front.css'

const ToyRace = lazy(() => import('./ToyRace.tsx'))

/**
 * The start page, for those who open the address without settings. An embedded page is in no room,
 * so it has only the toy.
 */
export default function Front() {
  const claim = words.claim.map((sentence) => <span key={sentence}>{sentence} </span>)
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
        <h1>{words.heading}</h1>
        <p className="dim">{claim}</p>
      </hgroup>
      <MainJob />
      <div className="front-more">
        <ToyLink />
        <nav className="front-doors">
          <Slot name="doors" />
        </nav>
      </div>
    </main>
  )
}

function isRacing(): boolean {
  const { run } = useLab.getState()
  return isActive(run) && isRace(run.config)
}

/** Opens the toy. Whoever comes back during its race finds it open. */
function ToyLink() {
  const [isOpen, setIsOpen] = useState(isRacing)
  return (
    <>
      <button
        type="button"
        className="plain"
        aria-haspopup="dialog"
        onClick={() => setIsOpen(true)}
      >
        {words.toy}
      </button>
      <Dialog opened={isOpen} onClose={() => setIsOpen(false)} title={words.toy} size={1080}>
        <Part name={words.toy}>
          <Suspense fallback={<p className="empty">{pageTexts.views.loading}</p>}>
            <ToyRace />
          </Suspense>
        </Part>
      </Dialog>
    </>
  )
}
