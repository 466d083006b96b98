/*
 * The comparison that this tab has open. A comparison is defined by the text of a sweep file, which
 * describes a table of experiments. The database has it (saved.ts), and the tab remembers which one
 * is open. Its results are among the browser's stored runs.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { create } from 'zustand'
import { formatBytes, TabMemory, tabStorage } from '../../../../app/api/base.ts'
import {
  addToLog,
  copySettingsToForm,
  logErrors,
  offerUndo,
  openView,
  showView,
  useLab,
  writeUrl,
} from '../../../../app/api/lab.ts'
import type { StoredRun } from '../../../../app/api/records.ts'
import { decodeText, getErrorMessage } from '../../../../engine/index.ts'
import type { SavedComparison } from './saved.ts'
import { comparisonTexts } from './texts.ts'

export interface Comparison extends SavedComparison {
  /** whether the comparison's missing runs are being trained; that continues after a reload */
  isRunning: boolean
}

/** What a reloaded tab must know about its comparison before the database has answered. */
interface RememberedComparison {
  key: string
  isRunning: boolean
  isShared: boolean
  isOnScreen: boolean
}

export const rememberedComparison = new TabMemory<RememberedComparison>('comparison')

/** Releases up to 0.5 kept the whole comparison in the tab's storage. */
const EARLIER_STORAGE_KEY = 'tabswarm-comparison'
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

let stopWatching = () => {}

const loadSaved = () => import('./saved.ts')

/** The same link or file always leads to the same item. */
const toKey = ({ text, reported = '' }: SavedComparison) =>
  bytesToHex(sha256(utf8ToBytes(text + reported)))

function rememberComparison(): void {
  const { comparison } = useComparison.getState()
  rememberedComparison.set(
    comparison
      ? {
          key: toKey(comparison),
          isRunning: comparison.isRunning,
          isShared: comparison.reported !== undefined,
          isOnScreen: useLab.getState().view === 'compare',
        }
      : undefined,
  )
}

/** Changes this tab's comparison, but not the database. */
export function setComparison(comparison: Comparison | null): void {
  if (isClosing) return
  useComparison.setState({ comparison })
  rememberComparison()
}

/** Makes a comparison this tab's, and stores it. Resolves with whether it is stored. */
export async function openComparison(comparison: Comparison): Promise<boolean> {
  setComparison(comparison)
  const isStored = await (await loadSaved()).saveComparison(toKey(comparison), comparison)
  if (isStored) await closeWhenDeleted(toKey(comparison))
  return isStored
}

/** Does nothing if the comparison has been deleted, or if this tab has opened another meanwhile. */
export async function openSavedComparison(key: string, isRunning = false): Promise<void> {
  const savedComparison = await (await loadSaved()).savedComparisons.get(key)
  if (useComparison.getState().comparison) return
  setComparison(savedComparison ? { ...savedComparison, isRunning } : null)
  await closeWhenDeleted(key)
}

async function closeWhenDeleted(key: string): Promise<void> {
  const { savedComparisons } = await loadSaved()
  stopWatching()
  stopWatching = savedComparisons.watch(key, (savedComparison) => {
    const { comparison } = useComparison.getState()
    if (savedComparison || !comparison || comparison.isRunning) return
    if (toKey(comparison) === key) setComparison(null)
  })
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

/**
 * Shows a sweep from a link or a file, and resolves with whether it is stored. Nothing is trained
 * until somebody asks for it.
 */
async function openSweep(text: string, reported?: string): Promise<boolean> {
  openView('compare')
  if (!rememberedComparison.get()?.isRunning)
    return openComparison({ text, simulated: true, isRunning: false, reported })
  addToLog('warning', comparisonTexts.busy)
  return false
}

export async function openSweepFile(file: File): Promise<void> {
  try {
    if (file.size > MAX_FILE_BYTES)
      throw new Error(
        `got ${formatBytes(file.size)}; allowed: a sweep of ${formatBytes(MAX_FILE_BYTES)}`,
      )
    await openSweep(decodeText(new Uint8Array(await file.arrayBuffer())))
  } catch (error) {
    addToLog('error', `${file.name}: ${getErrorMessage(error)}`)
  }
}

async function openLinkedComparison(): Promise<void> {
  const { hash } = location
  const fragment = new URLSearchParams(hash.slice(1))
  const sweepText = fragment.get(SWEEP_PARAMETER)
  if (sweepText === null) return
  // Punctuation after a link often becomes part of it. It can be stripped, because the results
  // are encoded in base64url.
  const encodedResults = fragment.get(RESULTS_PARAMETER)?.replace(/[^\w-]{1,10}$/, '')
  const isStored = await openSweep(sweepText, encodedResults)
  if (!isStored || location.hash !== hash) return
  // The link's parameters are removed, so that a reload does not replace a comparison that was
  // begun later. The screen is recorded, because a plain address would lead to the start page.
  for (const name of [SWEEP_PARAMETER, RESULTS_PARAMETER]) fragment.delete(name)
  const url = new URL(location.href)
  url.hash = fragment.toString()
  history.replaceState({ ...history.state, screen: useLab.getState().screen }, '', url)
}

/** The tab's copy is removed only after the database has the comparison. */
async function moveEarlierComparison(json: string): Promise<void> {
  const comparison: Comparison = JSON.parse(json)
  if (comparison.isRunning || comparison.reported) showView('compare')
  if (await openComparison(comparison)) tabStorage.removeItem(EARLIER_STORAGE_KEY)
}

/** Opens the comparison in the page's URL whenever there is one, and remembers this tab's. */
export function watchComparison(): void {
  const earlierJson = tabStorage.getItem(EARLIER_STORAGE_KEY)
  const remembered = rememberedComparison.get()
  if (remembered?.isOnScreen || remembered?.isRunning) showView('compare')
  if (earlierJson) logErrors(() => moveEarlierComparison(earlierJson))
  useLab.subscribe(({ view }, previousState) => {
    if (view !== previousState.view && useComparison.getState().comparison) rememberComparison()
  })
  window.addEventListener('pagehide', () => {
    isClosing = true
  })
  window.addEventListener('hashchange', () => logErrors(openLinkedComparison))
  logErrors(openLinkedComparison)
}
