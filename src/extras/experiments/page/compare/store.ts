/*
 * The state of this tab's comparison. A comparison is defined by the text of a sweep file. Its
 * results are not stored here, but among the browser's stored runs.
 */

import { z } from 'zod'
import { create } from 'zustand'
import { formatBytes, tabStorage } from '../../../../app/api/base.ts'
import {
  addToLog,
  copySettingsToForm,
  offerUndo,
  showView,
  useLab,
  writeUrl,
} from '../../../../app/api/lab.ts'
import type { StoredRun } from '../../../../app/api/records.ts'
import { decodeText, getErrorMessage } from '../../../../engine/index.ts'
import { comparisonTexts } from './texts.ts'

const comparisonSchema = z.object({
  /** the file of the sweep */
  text: z.string(),
  simulated: z.boolean(),
  /** its missing runs are being trained, and will be after a reload */
  isRunning: z.boolean(),
  /** the results that came with its link */
  reported: z.string().optional(),
})
export type Comparison = z.output<typeof comparisonSchema>

const STORAGE_KEY = 'tabswarm-comparison'
const SWEEP_PARAMETER = 'sweep'
const RESULTS_PARAMETER = 'results'
const MAX_FILE_BYTES = 250_000

export const useComparison = create<{ comparison: Comparison | null }>()(() => ({
  comparison: null,
}))

/**
 * Closing the page ends its run, which cancels the comparison. That change must not be stored, so
 * that a reloaded page continues the comparison.
 */
let isClosing = false

export function setComparison(comparison: Comparison | null): void {
  if (isClosing) return
  if (comparison) tabStorage.setItem(STORAGE_KEY, JSON.stringify({ version: 1, ...comparison }))
  else tabStorage.removeItem(STORAGE_KEY)
  useComparison.setState({ comparison })
}

/** Shows the form for a new comparison, unless one is under way. */
export function closeComparison(): void {
  const { comparison } = useComparison.getState()
  if (!comparison || comparison.isRunning) return
  setComparison(null)
  offerUndo(
    comparisonTexts.closed,
    () => useComparison.getState().comparison?.isRunning || setComparison(comparison),
  )
}

/** Opens the form for a new comparison, with the settings of a stored run. */
export function varyRun(run: StoredRun): void {
  if (useComparison.getState().comparison?.isRunning)
    return void addToLog('warning', comparisonTexts.busy)
  closeComparison()
  copySettingsToForm(run)
  showView('compare')
}

/** The sweep is in the fragment, which no server gets to see. */
export function buildComparisonLink({
  text,
  reported,
}: Pick<Comparison, 'text' | 'reported'>): string {
  const url = writeUrl(new URL(location.href), {
    draft: {},
    simulated: false,
    lesson: null,
    room: '',
    secret: '',
  })
  url.hash = new URLSearchParams({
    [SWEEP_PARAMETER]: text,
    ...(reported && { [RESULTS_PARAMETER]: reported }),
  }).toString()
  return url.href
}

/** Shows a sweep from a link or a file. Nothing is trained until somebody asks for it. */
function openSweep(text: string, reported?: string): void {
  const { comparison } = useComparison.getState()
  if (comparison?.isRunning) addToLog('warning', comparisonTexts.busy)
  else setComparison({ text, simulated: true, isRunning: false, reported })
  useLab.setState({ screen: 'dashboard', view: 'compare' })
}

export async function openSweepFile(file: File): Promise<void> {
  try {
    if (file.size > MAX_FILE_BYTES)
      throw new Error(
        `got ${formatBytes(file.size)}; allowed: a sweep of ${formatBytes(MAX_FILE_BYTES)}`,
      )
    openSweep(decodeText(new Uint8Array(await file.arrayBuffer())))
  } catch (error) {
    addToLog('error', `${file.name}: ${getErrorMessage(error)}`)
  }
}

/** Brings back the comparison of a reloaded tab, and opens those of links. */
export function watchComparison(): void {
  const stored =
    comparisonSchema.safeParse(JSON.parse(tabStorage.getItem(STORAGE_KEY) ?? 'null')).data ?? null
  useComparison.setState({ comparison: stored })
  if (stored?.isRunning || stored?.reported) showView('compare')
  const openLink = () => {
    const url = new URL(location.href)
    const fragment = new URLSearchParams(url.hash.slice(1))
    const text = fragment.get(SWEEP_PARAMETER)
    if (text === null) return
    // Punctuation after a link often becomes part of it. The code itself is base64url.
    const reported = fragment.get(RESULTS_PARAMETER)?.replace(/[^\w-]{1,10}$/, '')
    // The link's parameters are removed, so that a reload does not replace a comparison that was
    // begun later.
    for (const name of [SWEEP_PARAMETER, RESULTS_PARAMETER]) fragment.delete(name)
    url.hash = fragment.toString()
    history.replaceState(history.state, '', url)
    openSweep(text, reported)
  }
  window.addEventListener('pagehide', () => {
    isClosing = true
  })
  window.addEventListener('hashchange', openLink)
  openLink()
}
