import { createHash } from 'node:crypto'
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { logIgnored, TUNING_TURN_TIMEOUT_MS, type TuningStore } from '../../engine/index.ts'
import { tuningsFolder } from './paths.ts'

const fileOf = (key: string) =>
  path.join(tuningsFolder, `${createHash('sha256').update(key).digest('hex').slice(0, 16)}.json`)

const get = async (key: string) => JSON.parse(await readFile(fileOf(key), 'utf8'))

async function put(key: string, stored: object): Promise<void> {
  await mkdir(tuningsFolder, { recursive: true })
  await writeFile(fileOf(key), JSON.stringify({ key, ...stored }))
}

async function takeTurn(): Promise<() => void> {
  const turn = path.join(tuningsFolder, 'turn')
  await mkdir(tuningsFolder, { recursive: true })
  for (; ; await sleep(100))
    try {
      await writeFile(turn, '', { flag: 'wx' })
      return () =>
        void rm(turn, { force: true }).catch(logIgnored('backend', 'ending a turn of autotuning'))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
      const taken = await stat(turn).catch(() => null)
      if (taken && Math.abs(Date.now() - taken.mtimeMs) > TUNING_TURN_TIMEOUT_MS)
        await rm(turn, { force: true })
    }
}

/** The options of a `BackendSelector` in Node, which keeps each result of autotuning in a file. */
export const inNode: { name: string; tunings: TuningStore } = {
  name: `Node ${process.versions.node.split('.')[0]}`,
  tunings: { get, put, takeTurn },
}

/**
 * The results of tabs by their keys, which Playwright's profiles would forget. It is a cache, so
 * failures do not count.
 */
export const tuningsOfTabs = {
  read: async (): Promise<Record<string, unknown>> =>
    (await get('tabs').catch(() => null))?.tunings ?? {},
  /** Other clusters may have stored theirs since `known` was read. */
  async addNew(all: Record<string, unknown>, known: Record<string, unknown>): Promise<void> {
    const found = Object.entries(all).filter(
      ([key, tuning]) => !isDeepStrictEqual(tuning, known[key]),
    )
    if (found.length > 0)
      await put('tabs', {
        tunings: { ...(await this.read()), ...Object.fromEntries(found) },
      }).catch(logIgnored('backend', 'storing tunings'))
  },
}
