/*
 * The state of this tab's comparison. A comparison is defined by the text of a sweep file, which
 * describes a table of experiments. Its results are not stored here, but among the browser's stored
 * runs.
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
  /** the text of the sweep file */
  text: z.string(),
  simulated: z.boolean(),
  /** whether the comparison's missing runs are being trained; that continues after a reload */
  isRunning: z.boolean(),
  /** the encoded results that came with the comparison's link */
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
export function startComparisonFromRun(run: StoredRun): void {
  if (useComparison.getState().comparison?.isRunning)
    return void addToLog('warning', comparisonTexts.busy)
  closeComparison()
  copySettingsToForm(run)
  showView('compare')
}

/**
 * Returns a link to a comparison. The sweep is in the URL's fragment, which no server gets to see.
 */
export function buildComparisonLink({
  text: sweepText,
  reported: encodedResults,
}: Pick<Comparison, 'text' | 'reported'>): string {
  const url = writeUrl(new URL(location.href), {
    draft: {},
    simulated: false,
    lesson: null,
    room: '',
    secret: '',
  })
  url.hash = new URLSearchParams({
    [SWEEP_PARAMETER]: sweepText,
    ...(encodedResults && { [RESULTS_PARAMETER]: encodedResults }),
  }).toString()
  return url.href
}

/** Shows a sweep from a link or a file. Nothing is trained until somebody asks for it. */
function openSweep(sweepText: string, encodedResults?: string): void {
  const { comparison } = useComparison.getState()
  if (comparison?.isRunning) addToLog('warning', comparisonTexts.busy)
  else
    setComparison({ text: sweepText, simulated: true, isRunning: false, reported: encodedResults })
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

/**
 * Restores the comparison of a reloaded tab, and opens the comparison in the page's URL whenever
 * there is one.
 */
export function watchComparison(): void {
  const storedComparison =
    comparisonSchema.safeParse(JSON.parse(tabStorage.getItem(STORAGE_KEY) ?? 'null')).data ?? null
  useComparison.setState({ comparison: storedComparison })
  if (storedComparison?.isRunning || storedComparison?.reported) showView('compare')
  const openLink = () => {
    const url = new URL(location.href)
    const fragment = new URLSearchParams(url.hash.slice(1))
    const sweepText = fragment.get(SWEEP_PARAMETER)
    if (sweepText === null) return
    // Punctuation after a link often becomes part of it. It can be stripped, because the results
    // are encoded in base64url.
    const encodedResults = fragment.get(RESULTS_PARAMETER)?.replace(/[^\w-]{1,10}$/, '')
    // The link's parameters are removed, so that a reload does not replace a comparison that was
    // begun later.
    for (const name of [SWEEP_PARAMETER, RESULTS_PARAMETER]) fragment.delete(name)
    url.hash = fragment.toString()
    history.replaceState(history.state, '', url)
    openSweep(sweepText, encodedResults)
  }
  window.addEventListener('pagehide', () => {
    isClosing = true
  })
  window.addEventListener('hashchange', openLink)
  openLink()
}
