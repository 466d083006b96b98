import { create } from 'zustand'

/** Lets the reader of a file report its progress, and lets the user cancel it. */
export interface ReadOptions {
  /** receives the share of the file that has been read */
  onProgress?(fraction: number): void
  signal?: AbortSignal
}

export interface OpeningProgress {
  name: string
  percent: number
  cancel(): void
}

/** Holds the progress of the file that is being opened, for the screen to show. */
export const useOpening = create<{ opening: OpeningProgress | null }>()(() => ({ opening: null }))

/**
 * Shows the progress of `open` until it is done. Resolves with null if the user cancels it. Opening
 * something else cancels what was being opened before.
 */
export async function openWithProgress<T>(
  name: string,
  open: (options: ReadOptions) => Promise<T>,
): Promise<T | null> {
  useOpening.getState().opening?.cancel()
  const abortController = new AbortController()
  const { signal } = abortController
  const cancel = () => abortController.abort()
  const showPercent = (percent: number) =>
    useOpening.setState({ opening: { name, percent, cancel } })
  let shownPercent = 0
  const onProgress = (fraction: number) => {
    const percent = Math.floor(100 * fraction)
    if (percent === shownPercent || signal.aborted) return
    shownPercent = percent
    showPercent(percent)
  }
  showPercent(0)
  try {
    const result = await open({ signal, onProgress })
    return signal.aborted ? null : result
  } catch (error) {
    if (signal.aborted) return null
    throw error
  } finally {
    if (useOpening.getState().opening?.cancel === cancel) useOpening.setState({ opening: null })
  }
}
