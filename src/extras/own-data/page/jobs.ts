/* Work with own data that would keep a page waiting. See app/lab/threads/jobs.ts. */

import { transfer } from 'comlink'
import { groupIntoWords } from '../../../app/api/base.ts'
import { fetchBackbone } from '../../../cluster/index.ts'
import type { Canary, ImageShape, TrainedModel } from '../../../engine/index.ts'
import { type Embed, openBackbone } from '../embeddings/embed.ts'
import { compareAloneAndTogether } from '../tables/alone-and-together.ts'
import { type ReadOptions, readTable } from '../tables/read/index.ts'
import type { Table } from '../tables/table.ts'
import { continueText, type SamplingOptions } from '../text/continue-text.ts'
import { measureExposure } from '../text/exposure.ts'

/** What a model is to write. */
export interface WritingOrder extends SamplingOptions {
  trained: TrainedModel
  beginning: string
  /** the most characters to write */
  most: number
  /** tells afterwards how much the model gives away of it */
  secret?: Canary | null
}

let embed: Embed

export const jobs = {
  aloneAndTogether: compareAloneAndTogether,

  async readTables(
    files: readonly File[],
    options: ReadOptions,
    tell: (fraction: number) => unknown,
  ) {
    let told: unknown
    const tables: Table[] = []
    for (const file of files) {
      const onProgress = (fraction: number) => {
        told = tell((tables.length + fraction) / files.length)
      }
      tables.push(await readTable(file, file.name, { ...options, onProgress }).finally(() => told))
    }
    const cells = tables.flatMap(({ columns }) =>
      columns.flatMap((column) =>
        column.kind === 'text' ? [] : [column.kind === 'category' ? column.codes : column.values],
      ),
    )
    return transfer(tables, [...new Set(cells.map(({ buffer }) => buffer))])
  },

  /** Gets the backbone and opens it for `embed`. Tells of each percent of a download. */
  async openBackbone(datasetsUrl: string, tell: (got: number, bytes: number) => unknown) {
    let told: unknown
    let percent = -1
    const onBytes = (got: number, bytes: number) => {
      const now = Math.floor((100 * got) / bytes)
      if (now !== percent) told = tell(got, bytes)
      percent = now
    }
    embed = await openBackbone(await fetchBackbone(datasetsUrl, onBytes).finally(() => told))
  },

  embed: (image: Uint8Array, shape: ImageShape) => embed(image, shape),

  /**
   * Continues a text for as long as `onWord` answers true. Returns how much the model gives away of
   * the secret, if it wrote to the end.
   */
  async write(
    { trained, beginning, most, secret, ...options }: WritingOrder,
    onWord: (word: string) => boolean | Promise<boolean>,
  ) {
    for await (const word of groupIntoWords(continueText(trained, beginning, options), most))
      if (!(await onWord(word))) return null
    return secret ? measureExposure(trained, secret) : null
  },
}
