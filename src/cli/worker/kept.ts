import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { renameWithRetriesSync } from '../../../setup/files.mjs'
import type { StateStore } from '../../cluster/index.ts'
import type { TabStorage } from '../../p2p/index.ts'
import { jsonText, writeWhole } from '../runs/results.ts'

const STATE = '.state'

/**
 * Stores the states of a worker in its runs, with a file for each. A tab in a browser keeps them in
 * IndexedDB.
 */
export async function folderStateStore(folder: string): Promise<StateStore> {
  await mkdir(folder, { recursive: true })
  const fileOf = (key: string) => path.join(folder, `${key.replaceAll('/', '-')}${STATE}`)
  return {
    get: async (key) => deserialize(await readFile(fileOf(key))),
    put: (key, kept) => writeWhole(fileOf(key), serialize(kept)),
    delete: (key) => rm(fileOf(key), { force: true }),
    async forgetBefore(time) {
      const files = (await readdir(folder))
        .filter((name) => name.endsWith(STATE))
        .map((name) => path.join(folder, name))
      for (const file of files)
        if ((await stat(file)).mtimeMs < time) await rm(file, { force: true })
    },
  }
}

/**
 * Stores which worker of its run a program was, and its identity, for the time after a restart. A
 * tab in a browser keeps them in `sessionStorage`.
 */
export function folderStorage(folder: string): TabStorage {
  mkdirSync(folder, { recursive: true })
  const file = path.join(folder, 'worker.json')
  const kept = new Map<string, string>(Object.entries(read(file)))
  return {
    getItem: (key) => kept.get(key) ?? null,
    setItem(key, value) {
      kept.set(key, value)
      writeFileSync(`${file}.new`, jsonText(Object.fromEntries(kept)))
      renameWithRetriesSync(`${file}.new`, file)
    },
  }
}

function read(file: string): Record<string, string> {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return {}
  }
}
