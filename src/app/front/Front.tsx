import { isEmbedded } from '../base/embedded.ts'
import { Slot } from '../lab/Slot.tsx'
import { MainJob } from './MainJob.tsx'
import { ToyRace } from './ToyRace.tsx'
import { front as words } from './texts.ts'
import './front.css'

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
        <section aria-label={words.toy}>
          <h2>{words.toy}</h2>
          <ToyRace />
        </section>
        <nav className="front-doors">
          <Slot name="doors" />
        </nav>
      </div>
    </main>
  )
}
