import { useEffect, useState } from 'react'
import { tabStorage } from '../../../../app/api/base.ts'
import { decodeText, getErrorMessage } from '../../../../engine/index.ts'
import { FOLLOWED_SWEEP, readSweepSummary, type SweepSummary } from '../../sweep/sweep-summary.ts'
import { texts } from './texts.ts'

/** The summary of a sweep (a table of experiments), and when its file was written. */
interface OpenedSweep {
  summary: SweepSummary
  writtenMs: number
}

/**
 * Key of the opened file in the tab's storage, so that a reload shows it again. Files that are too
 * large are not stored.
 */
const STORAGE_KEY = 'tabswarm-sweep'

/**
 * Whether the page polls the server for a sweep that may still be running. `lab sweep show` opens
 * the page with this parameter.
 */
const isFollowingLiveSweep = new URLSearchParams(location.search).has('follow')
/** Time between two requests, equal to that between two updates of the file. */
const POLL_INTERVAL_MS = 5_000

const parseSweep = (text: string, writtenMs: number): OpenedSweep => ({
  summary: readSweepSummary(text),
  writtenMs,
})

function restoreSweep(): OpenedSweep | null {
  try {
    const { text, writtenMs } = JSON.parse(tabStorage.getItem(STORAGE_KEY) ?? '')
    return parseSweep(text, writtenMs)
  } catch {
    // No file has been opened yet, or a different version of the lab has stored it.
    return null
  }
}

/**
 * Returns the summary that was opened last, with `open` or by dropping it onto the page, and why
 * the last file was rejected.
 */
export function useSweepFile() {
  const [openedSweep, setOpenedSweep] = useState(isFollowingLiveSweep ? null : restoreSweep)
  const [problem, setProblem] = useState<string | null>(null)
  // The initializer of `useState` creates these functions once, so that the effects below do not
  // run again.
  const [{ open, drop: handleDrop, pollServer }] = useState(() => {
    let shownEtag: string | null = null
    /** Loads the sweep that `lab sweep show` serves, if it has changed. */
    const pollServer = async () => {
      try {
        const response = await fetch(FOLLOWED_SWEEP, { cache: 'no-cache' })
        const etag = response.headers.get('etag')
        if (response.ok && etag === shownEtag) return
        if (!response.ok) throw new Error(texts.notYet)
        setOpenedSweep(
          parseSweep(
            await response.text(),
            Date.parse(response.headers.get('last-modified') ?? ''),
          ),
        )
        setProblem(null)
        shownEtag = etag
      } catch (error) {
        setProblem(getErrorMessage(error))
      }
    }
    const open = async (file: File) => {
      try {
        const text = decodeText(new Uint8Array(await file.arrayBuffer()))
        const writtenMs = file.lastModified
        setOpenedSweep(parseSweep(text, writtenMs))
        setProblem(null)
        tabStorage.setItem(STORAGE_KEY, JSON.stringify({ text, writtenMs }))
      } catch (error) {
        setProblem(texts.refused(file.name, getErrorMessage(error)))
      }
    }
    const handleDrop = (event: DragEvent) => {
      event.preventDefault()
      const entry = event.dataTransfer?.items[0]?.webkitGetAsEntry()
      const [file] = event.dataTransfer?.files ?? []
      if (entry?.isDirectory)
        (entry as FileSystemDirectoryEntry).getFile(
          'summary.json',
          {},
          (entry) => (entry as FileSystemFileEntry).file((file) => void open(file)),
          () => setProblem(texts.noSummary(entry.name)),
        )
      else if (file) void open(file)
    }
    return { open, drop: handleDrop, pollServer }
  })
  useEffect(() => {
    const listenerAbort = new AbortController()
    const { signal } = listenerAbort
    window.addEventListener('dragover', (event) => event.preventDefault(), { signal })
    window.addEventListener('drop', handleDrop, { signal })
    return () => listenerAbort.abort()
  }, [handleDrop])
  useEffect(() => {
    if (!isFollowingLiveSweep) return
    void pollServer()
    const timer = setInterval(() => void pollServer(), POLL_INTERVAL_MS)
    return () => clearInterval(timer)
  }, [pollServer])
  return { opened: openedSweep, problem, open }
}
