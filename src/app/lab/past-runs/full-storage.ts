/*
 * What happens when the browser refuses a write. The page drops its caches and tries again. If that
 * is not enough, it asks the user to free space. It never deletes what people have made.
 */

import { create } from 'zustand'
import { removeCachedBackbone } from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import { isAnyRunLive } from '../../base/locks.ts'
import { describeStorageError, isQuotaError } from '../../base/storage.ts'
import { openView, showArea } from '../page-actions.ts'
import { removeLocalDatasets } from '../run/data-sets.ts'
import { addToLog } from '../store.ts'
import { pastRunTexts } from './texts.ts'

/** A run or item that only this page has. */
export interface Unstored {
  /** the id of a run, or the kind and key of an item */
  id: string
  name: string
  storeAgain(): Promise<unknown>
}

export const useUnstored = create<{ all: readonly Unstored[] }>()(() => ({ all: [] }))

export const wasStorageRefused = (id: string): boolean =>
  useUnstored.getState().all.some((unstored) => unstored.id === id)

export const forgetUnstored = (id: string): void =>
  useUnstored.setState(({ all }) => ({ all: all.filter((unstored) => unstored.id !== id) }))

/**
 * Drops what can be downloaded or prepared again. Data sets stay while a run may still read them.
 * @param endedRunId a run that reads no more, although its tabs may still hold its lock
 */
export async function dropCaches(endedRunId?: string): Promise<void> {
  await removeCachedBackbone()
  if (!(await isAnyRunLive(endedRunId))) await removeLocalDatasets()
}

/** Writes something, and tries once more without the caches if the storage is full. */
export async function writeWithoutCachesIfFull(
  write: () => Promise<void>,
  endedRunId?: string,
): Promise<void> {
  try {
    await write()
  } catch (error) {
    if (!isQuotaError(error)) throw error
    await dropCaches(endedRunId).catch(logIgnored('storage', 'dropping caches'))
    await write()
  }
}

/** Notes what could not be stored, and tells the user. A run is written often, but told of once. */
export async function askForSpace(unstored: Unstored, error: unknown, bytes?: number) {
  const wasTold = wasStorageRefused(unstored.id)
  forgetUnstored(unstored.id)
  useUnstored.setState(({ all }) => ({ all: [...all, unstored] }))
  if (wasTold) return
  const { notKept, showStorage } = pastRunTexts.storedRuns
  addToLog('warning', notKept(unstored.name, await describeStorageError(error, bytes)), {
    label: showStorage,
    onClick() {
      openView('runs')
      showArea('views')
    },
  })
}

/** Tries again to store everything that was refused. */
export async function storeUnstored(): Promise<void> {
  for (const { storeAgain } of useUnstored.getState().all) await storeAgain()
}
