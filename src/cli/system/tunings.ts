/*
 * Caches in files the results of autotuning, which measures the fastest GPU kernels for this
 * machine.
 */

import { createHash } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { acquireLock } from '../../../setup/lock.mjs'
import { logIgnored, TUNING_LOCK_TIMEOUT_MS, type TuningStore } from '../../engine/index.ts'
import { tuningsFolder } from './paths.ts'
import { replaceFile } from './replace-file.ts'

const LOCK_POLL_MS = 100

const getTuningFile = (key: string) =>
  path.join(tuningsFolder, `${createHash('sha256').update(key).digest('hex').slice(0, 16)}.json`)

const readTuning = async (key: string) => JSON.parse(await readFile(getTuningFile(key), 'utf8'))

async function writeTuning(key: string, tuning: object): Promise<void> {
  await mkdir(tuningsFolder, { recursive: true })
  await replaceFile(getTuningFile(key), JSON.stringify({ key, ...tuning }))
}

/** Lets only one process autotune at a time. */
const acquireTuningLock = () =>
  acquireLock(path.join(tuningsFolder, 'turn'), {
    tickMs: LOCK_POLL_MS,
    expiryTicks: TUNING_LOCK_TIMEOUT_MS / LOCK_POLL_MS,
  })

/** The options of a `BackendSelector` in Node, which keeps each result of autotuning in a file. */
export const nodeBackendOptions: { name: string; tunings: TuningStore } = {
  name: `Node ${process.versions.node.split('.')[0]}`,
  tunings: { get: readTuning, put: writeTuning, acquireLock: acquireTuningLock },
}

/**
 * The autotuning results of browser tabs, which Playwright's temporary profiles would forget. This
 * is a cache, so failures are ignored.
 */
export const tabTuningCache = {
  read: async (): Promise<Record<string, unknown>> =>
    (await readTuning('tabs').catch(() => null))?.tunings ?? {},
  /**
   * Adds the results that differ from `knownTunings` to the cache. The cache is read again first,
   * because other processes may have added results in the meantime.
   */
  async addNew(
    currentTunings: Record<string, unknown>,
    knownTunings: Record<string, unknown>,
  ): Promise<void> {
    const newEntries = Object.entries(currentTunings).filter(
      ([key, tuning]) => !isDeepStrictEqual(tuning, knownTunings[key]),
    )
    if (newEntries.length > 0)
      await writeTuning('tabs', {
        tunings: { ...(await this.read()), ...Object.fromEntries(newEntries) },
      }).catch(logIgnored('backend', 'storing tunings'))
  },
}
