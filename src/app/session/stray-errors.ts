import { pageTexts } from '../base/texts/page.ts'
import { addToLog } from '../lab/store.ts'

/**
 * Logs errors outside of rendering, which no part of the page can catch: in event handlers, listeners of the store, and promises that nobody awaits.
 * Each message is logged once.
 */
export function tellStrayErrors(): void {
  const logged = new Set<string>()
  const logOnce = (error: unknown) => {
    // Browsers also report things that are not errors of the page, such as late ResizeObserver notifications, and errors of their extensions.
    if (!(error instanceof Error) || error.name === 'AbortError' || /extension:\/\//.test(error.stack ?? '')) return
    if (logged.has(error.message)) return
    logged.add(error.message)
    addToLog('error', pageTexts.strayError(error.message))
  }
  window.addEventListener('error', ({ error }) => logOnce(error))
  window.addEventListener('unhandledrejection', ({ reason }) => logOnce(reason))
}
