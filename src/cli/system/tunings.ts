import { createHash } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { TuningStore } from '../../engine/index.ts'
import { tuningsFolder } from './paths.ts'

const fileOf = (key: string) => path.join(tuningsFolder, `${createHash('sha256').update(key).digest('hex').slice(0, 16)}.json`)

/** The options of a `BackendSelector` in Node, which keeps each result of autotuning in a file. */
export const inNode: { name: string; tunings: TuningStore } = {
  name: `Node ${process.versions.node.split('.')[0]}`,
  tunings: {
    get: async (key) => JSON.parse(await readFile(fileOf(key), 'utf8')),
    async put(key, tuning) {
      await mkdir(tuningsFolder, { recursive: true })
      await writeFile(fileOf(key), JSON.stringify({ key, ...tuning }))
    },
  },
}
