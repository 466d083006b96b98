import { useEffect, useState } from 'react'
import { tabStorage } from '../../../../app/api/base.ts'
import { decodeText, getErrorMessage } from '../../../../engine/index.ts'
import { FOLLOWED_SWEEP, readSweepSummary, type SweepSummary } from '../../sweep/sweep-summary.ts'
import { texts } from './texts.ts'

interface Opened {
  summary: SweepSummary
  writtenMs: number
}

/**
 * Key of the opened file in the tab's storage, so that a reload shows it again. Files that are too
 * large are not stored.
 */
const KEPT = 'tabswarm-sweep'

/** `lab sweep show` opens the page with this parameter. */
const isFollowing = new URLSearchParams(location.search).has('follow')
/** Time between two requests, equal to that between two updates of the file. */
const FOLLOW_MS = 5_000

const read = (text: string, writtenMs: number): Opened => ({
  summary: readSweepSummary(text),
  writtenMs,
})

function kept(): Opened | null {
  try {
    const { text, writtenMs } = JSON.parse(tabStorage.getItem(KEPT) ?? '')
    return read(text, writtenMs)
  } catch {
    // No file has been opened yet, or a different version of the lab has stored it.
    return null
  }
}

/**
 * The summary that was opened last, with `open` or by dropping it onto the page, and why the last
 * file was rejected.
 */
export function useSweepFile() {
  const [opened, setOpened] = useState(isFollowing ? null : kept)
  const [problem, setProblem] = useState<string | null>(null)
  const [{ open, drop, follow }] = useState(() => {
    let shownVersion: string | null = null
    /** Loads the sweep that `lab sweep show` serves, if it has changed. */
    const follow = async () => {
      try {
        const response = await fetch(FOLLOWED_SWEEP, { cache: 'no-cache' })
        const version = response.headers.get('etag')
        if (response.ok && version === shownVersion) return
        if (!response.ok) throw new Error(texts.notYet)
        setOpened(
          read(await response.text(), Date.parse(response.headers.get('last-modified') ?? '')),
        )
        setProblem(null)
        shownVersion = version
      } catch (error) {
        setProblem(getErrorMessage(error))
      }
    }
    const open = async (file: File) => {
      try {
        const [text, writtenMs] = [
          decodeText(new Uint8Array(await file.arrayBuffer())),
          file.lastModified,
        ]
        setOpened(read(text, writtenMs))
        setProblem(null)
        tabStorage.setItem(KEPT, JSON.stringify({ text, writtenMs }))
      } catch (error) {
        setProblem(texts.refused(file.name, getErrorMessage(error)))
      }
    }
    const drop = (event: DragEvent) => {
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
    return { open, drop, follow }
  })
  useEffect(() => {
    const listening = new AbortController()
    const { signal } = listening
    window.addEventListener('dragover', (event) => event.preventDefault(), { signal })
    window.addEventListener('drop', drop, { signal })
    return () => listening.abort()
  }, [drop])
  useEffect(() => {
    if (!isFollowing) return
    void follow()
    const timer = setInterval(() => void follow(), FOLLOW_MS)
    return () => clearInterval(timer)
  }, [follow])
  return { opened, problem, open }
}
