import { create } from 'zustand'

/** Lets the reader of a file report its progress, and lets the user cancel it. */
export interface Watch {
  /** receives the share of the file that has been read */
  onProgress?(fraction: number): void
  signal?: AbortSignal
}

export interface Opening {
  name: string
  percent: number
  cancel(): void
}

/** The recording that is being opened, whose progress is on the screen. */
export const useOpening = create<{ opening: Opening | null }>()(() => ({ opening: null }))

/**
 * Shows the progress of `open` until it is done. Resolves with null if the user cancels it. Opening
 * something else cancels what was being opened before.
 */
export async function showOpening<T>(
  name: string,
  open: (watch: Watch) => Promise<T>,
): Promise<T | null> {
  useOpening.getState().opening?.cancel()
  const canceling = new AbortController()
  const { signal } = canceling
  const cancel = () => canceling.abort()
  const show = (percent: number) => useOpening.setState({ opening: { name, percent, cancel } })
  let shown = 0
  const onProgress = (fraction: number) => {
    const percent = Math.floor(100 * fraction)
    if (percent === shown || signal.aborted) return
    shown = percent
    show(percent)
  }
  show(0)
  try {
    const opened = await open({ signal, onProgress })
    return signal.aborted ? null : opened
  } catch (error) {
    if (signal.aborted) return null
    throw error
  } finally {
    if (useOpening.getState().opening?.cancel === cancel) useOpening.setState({ opening: null })
  }
}
