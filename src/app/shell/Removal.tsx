/* The page that carries out “Remove everything” (base/removal.ts), in place of the lab. */

import { deleteDB } from 'idb'
import type { ReactNode } from 'react'
import type { Root } from 'react-dom/client'
import { removeOpfsDatasets } from '../../cluster/index.ts'
import { getErrorMessage } from '../../engine/index.ts'
import type { RemovalRole } from '../base/removal.ts'
import { ThemeProvider } from '../base/widgets/ThemeProvider.tsx'

const texts = {
  removing: 'Removing everything…',
  blocked: 'Close the other tabs of Tabswarm, so that everything can be removed.',
  removed: 'Everything that Tabswarm had stored in this browser is removed.',
  otherTab: 'This tab has stopped, because “Remove everything” was chosen in another one.',
  failed: (reason: string) =>
    `Not everything could be removed: ${reason}. Delete this site’s data in the browser’s settings.`,
  startAnew: 'Open Tabswarm',
}

/** Other programs may share this page's origin, as on GitHub Pages, and keep what is theirs. */
const isLabName = (name: string) => name.startsWith('tabswarm')

function clearLabKeys(storage: Storage): void {
  for (const key of Object.keys(storage).filter(isLabName)) storage.removeItem(key)
}

async function removeEverything(onBlocked: () => void): Promise<void> {
  for (const { name = '' } of await indexedDB.databases())
    if (isLabName(name)) await deleteDB(name, { blocked: onBlocked })
  await removeOpfsDatasets()
  // This comes last, because other tabs write here while they close.
  clearLabKeys(localStorage)
}

export async function showRemoval(root: Root, role: RemovalRole): Promise<void> {
  const show = (message: string, link?: ReactNode) =>
    root.render(
      <ThemeProvider>
        <main style={{ display: 'block', margin: '20vh auto', padding: 16, maxWidth: 560 }}>
          <h1>Tabswarm</h1>
          <p role="status">{message}</p>
          {link}
        </main>
      </ThemeProvider>,
    )
  const link = <a href={location.pathname}>{texts.startAnew}</a>
  try {
    show(texts.removing)
    if (role === 'remover') await removeEverything(() => show(texts.blocked))
    // Until now, a reload would have continued the removal.
    clearLabKeys(sessionStorage)
    show(role === 'remover' ? texts.removed : texts.otherTab, link)
  } catch (error) {
    clearLabKeys(sessionStorage)
    show(texts.failed(getErrorMessage(error)), link)
  }
}
