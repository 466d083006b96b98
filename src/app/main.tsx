import './base/styles/mantine.css'
import './base/styles/styles.css'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { pageExtras } from '../extras/page.ts'
import { roomExtras } from '../extras/room.ts'
import { isEmbedded } from './base/embedded.ts'
import { pageTexts } from './base/texts/page.ts'
import { Failed, Part } from './base/widgets/Part.tsx'
import type { Session } from './lab/extras.ts'
import { addExtras } from './lab/store.ts'
import { automationOf } from './session/automation.ts'
import { tellStrayErrors } from './session/narrator.ts'
import { startEmbeddedSession, startSession } from './session/session.ts'
import { App } from './shell/App.tsx'
import { Embedded } from './shell/embed/Embedded.tsx'

const Page = isEmbedded ? Embedded : App

const element = document.getElementById('app')
if (!element) throw new Error('index.html has no element #app')
element.replaceChildren()
const root = createRoot(element)

tellStrayErrors()
// Vite throws this error once the listeners are done, and the page then shows its message.
window.addEventListener('vite:preloadError', ({ payload: error }) => {
  if (/dynamically imported|module script|preload CSS/i.test(error.message))
    error.message = pageTexts.partIsMissing
})
addExtras(pageExtras, roomExtras)
const session = await Promise.resolve(roomExtras)
  .then<Session>(isEmbedded ? startEmbeddedSession : startSession)
  .catch((error: unknown) => {
    root.render(
      <Failed
        name={pageTexts.failedPart.page}
        error={error}
        resetErrorBoundary={() => location.reload()}
      />,
    )
    throw error
  })
for (const extra of pageExtras) extra.start?.(session)
window.lab = automationOf(session)

// A tab in the background trains without being drawn, until the user first looks at it.
if (document.hidden)
  await new Promise((seen) => document.addEventListener('visibilitychange', seen, { once: true }))
// No transition: React would draw in slices, and start again whenever something happens in the
// room.
root.render(
  <StrictMode>
    <Part name={pageTexts.failedPart.page}>
      <Page actions={session.actions} />
    </Part>
  </StrictMode>,
)
