/*
 * Stores in a folder what a worker without a browser needs in order to continue its run after a
 * restart.
 */

import { mkdirSync, readFileSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { deserialize, serialize } from 'node:v8'
import type { StateStore } from '../../cluster/index.ts'
import type { TabStorage } from '../../p2p/index.ts'
import { formatJsonFile } from '../runs/results.ts'
import { replaceFile, replaceFileSync } from '../system/replace-file.ts'

const STATE_EXTENSION = '.state'

/**
 * Returns a store for a worker's training states, with a file for each. A tab in a browser keeps
 * them in IndexedDB.
 */
export async function openFolderStateStore(folder: string): Promise<StateStore> {
  await mkdir(folder, { recursive: true })
  const getStateFile = (key: string) =>
    path.join(folder, `${key.replaceAll('/', '-')}${STATE_EXTENSION}`)
  return {
    get: async (key) => deserialize(await readFile(getStateFile(key))),
    put: (key, state) => replaceFile(getStateFile(key), serialize(state)),
    delete: (key) => rm(getStateFile(key), { force: true }),
    async forgetBefore(timeMs) {
      const files = (await readdir(folder))
        .filter((name) => name.endsWith(STATE_EXTENSION))
        .map((name) => path.join(folder, name))
      for (const file of files)
        if ((await stat(file)).mtimeMs < timeMs) await rm(file, { force: true })
    },
  }
}

/**
 * Returns a key-value storage in a JSON file. The worker keeps its id and its rank in the run
 * there. A tab in a browser keeps them in `sessionStorage`.
 */
export function openFolderTabStorage(folder: string): TabStorage {
  mkdirSync(folder, { recursive: true })
  const file = path.join(folder, 'worker.json')
  const items = new Map<string, string>(Object.entries(readItems(file)))
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem(key, value) {
      items.set(key, value)
      replaceFileSync(file, formatJsonFile(Object.fromEntries(items)))
    },
  }
}

function readItems(file: string): Record<string, string> {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return {}
  }
}
