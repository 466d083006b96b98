/*
 * Opens the archive of runs that this page uses, and tells the user what the browser refuses. On a
 * first visit there is nothing to read, so the database's code is loaded only when a run begins.
 */

import { create } from 'zustand'
import { logIgnored } from '../../../engine/index.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { describeStorageError } from '../../base/storage.ts'
import type { RunArchive } from '../../record/past-runs/archive.ts'
import { addMemoryFallback, createMemoryArchive } from '../../record/past-runs/memory-archive.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import { addToLog } from '../store.ts'
import { askForSpace, forgetUnstored, writeWithoutCachesIfFull } from './full-storage.ts'
import { archiveStashedRuns } from './stashed-run.ts'
import { pastRunTexts } from './texts.ts'

/** Says why the browser stores no runs; null if it does. */
export const useStorageRefusal = create<string | null>()(() => null)

/** Today's database, and those of earlier releases. */
const DATABASE_NAMES = /^tabswarm(-runs|-models|-simulated|-checkpoints|-own-\w+)?$/
/** On this channel, a page tells all pages of the browser that it has opened the archive. */
const CHANNEL_NAME = 'tabswarm-archive'

export const loadDatabase = () => import('./database-access.ts')

let archivePromise: Promise<RunArchive> | null = null

/** False as long as no page of this browser has stored anything. */
export async function hasArchive(): Promise<boolean> {
  if (archivePromise || isEmbedded) return true
  try {
    return (await indexedDB.databases()).some(({ name = '' }) => DATABASE_NAMES.test(name))
  } catch {
    // Opening the archive finds out why the browser refuses.
    return true
  }
}

/** Waits until this page or another one has something to store, and calls `onEmpty` if it must. */
export async function waitForArchive(onEmpty: () => void): Promise<RunArchive> {
  if (isEmbedded) return getArchive()
  const channel = new BroadcastChannel(CHANNEL_NAME)
  const opened = new Promise((resolve) => {
    channel.onmessage = resolve
  })
  if (!(await hasArchive())) {
    onEmpty()
    await opened
  }
  channel.close()
  return getArchive()
}

/** Returns this browser's archive, or one in memory if the browser refuses to store anything. */
export function getArchive(): Promise<RunArchive> {
  archivePromise ??= isEmbedded ? Promise.resolve(createMemoryArchive()) : openArchive()
  return archivePromise
}

async function openArchive(): Promise<RunArchive> {
  try {
    const { database } = await loadDatabase()
    await database.open()
  } catch (error) {
    useStorageRefusal.setState(await describeStorageError(error))
    return createMemoryArchive()
  } finally {
    const channel = new BroadcastChannel(CHANNEL_NAME)
    channel.postMessage('opened')
    channel.close()
  }
  const { databaseArchive, removeExpiredTrash, items } = await loadDatabase()
  await moveEarlierRuns()
  // A tab of an earlier release may have stored more while the user was there.
  document.addEventListener('visibilitychange', () => !document.hidden && void moveEarlierRuns())
  // A page that closes stashes its run, because its write to the archive may not finish.
  await archiveStashedRuns(databaseArchive).catch(logIgnored('storage', 'archiving a stashed run'))
  Promise.all([removeExpiredTrash(), items.removeExpiredItems()]).catch(
    logIgnored('storage', 'emptying the trash'),
  )
  return addMemoryFallback({ ...databaseArchive, put: putInDatabase }, warnNotStored)
}

async function moveEarlierRuns(): Promise<void> {
  const { moveEarlierDatabases } = await loadDatabase()
  const errors: unknown[] = []
  const noteError = (error: unknown) => void errors.push(error)
  await moveEarlierDatabases(noteError).catch(noteError)
  if (errors.length > 0)
    addToLog('warning', pastRunTexts.storedRuns.notMoved(await describeStorageError(errors[0])))
}

async function putInDatabase(...[run, files, models]: Parameters<RunArchive['put']>) {
  const { databaseArchive } = await loadDatabase()
  const endedRunId = run.end === 'finished' ? run.id : undefined
  await writeWithoutCachesIfFull(() => databaseArchive.put(run, files, models), endedRunId)
  forgetUnstored(run.id)
}

export const warnNotStored = ({ id, name }: StoredRun, error: unknown, bytes?: number) =>
  askForSpace({ id, name, storeAgain: () => moveFromMemory(id) }, error, bytes)

/** The archive holds a refused run in memory, and moves it to the database with its next write. */
async function moveFromMemory(id: string): Promise<void> {
  const archive = await getArchive()
  const [run, files] = await Promise.all([archive.get(id), archive.files(id)])
  if (run && files) await archive.put(run, files)
  else forgetUnstored(id)
}
