/*
 * The entry point of the lab's page: starts the session (the room and the training thread), then
 * renders the UI.
 */

import './base/styles/mantine.css'
import './base/styles/styles.css'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { pageExtras } from '../extras/page.ts'
import { roomExtras } from '../extras/room.ts'
import { isEmbedded } from './base/embedded.ts'
import { followRemoval, getRemovalRole } from './base/removal.ts'
import { pageTexts } from './base/texts/page.ts'
import { SectionBoundary, SectionError } from './base/widgets/SectionBoundary.tsx'
import type { Session } from './lab/extras.ts'
import { addExtras } from './lab/store.ts'
import { createAutomation } from './session/automation.ts'
import { logUncaughtErrors } from './session/event-log.ts'
import { startEmbeddedSession, startSession } from './session/session.ts'
import { App } from './shell/App.tsx'

const element = document.getElementById('app')
if (!element) throw new Error('index.html has no element #app')
element.replaceChildren()
const root = createRoot(element)

logUncaughtErrors()
// Vite throws this error once the listeners are done, and the page then shows its message.
window.addEventListener('vite:preloadError', ({ payload: error }) => {
  if (/dynamically imported|module script|preload CSS/i.test(error.message))
    error.message = pageTexts.chunkLoadFailed
})

const removalRole = getRemovalRole()
if (removalRole) await (await import('./shell/Removal.tsx')).showRemoval(root, removalRole)
else await showLab()

async function showLab(): Promise<void> {
  if (!isEmbedded) followRemoval()
  addExtras(pageExtras, roomExtras)
  const session = await Promise.resolve(roomExtras)
    .then<Session>(isEmbedded ? startEmbeddedSession : startSession)
    .catch((error: unknown) => {
      root.render(
        <SectionError
          name={pageTexts.failedPart.page}
          error={error}
          resetErrorBoundary={() => location.reload()}
        />,
      )
      throw error
    })
  for (const extra of pageExtras) extra.start?.(session)
  window.lab = createAutomation(session)

  const Page = isEmbedded ? (await import('./shell/embed/Embedded.tsx')).Embedded : App
  // A tab in the background trains without being drawn, until the user first looks at it.
  if (document.hidden)
    await new Promise((resolve) =>
      document.addEventListener('visibilitychange', resolve, { once: true }),
    )
  // This is not a React transition, which would render in slices and start again whenever something
  // happens in the room.
  root.render(
    <StrictMode>
      <SectionBoundary name={pageTexts.failedPart.page}>
        <Page actions={session.actions} />
      </SectionBoundary>
    </StrictMode>,
  )
}
