/*
 * The jobs on the user's own data that run in a thread, because they would block the page. See
 * app/lab/threads/jobs.ts. Progress callbacks are asynchronous messages, so a job waits for the
 * last one before it returns.
 */

import { transfer } from 'comlink'
import { fetchBackbone } from '../../../cluster/index.ts'
import type { Canary, ImageShape, TrainedModel } from '../../../engine/index.ts'
import { type Embed, openBackbone } from '../embeddings/embed.ts'
import { compareAloneAndTogether } from '../tables/alone-and-together.ts'
import { type ReadOptions, readTable } from '../tables/read/index.ts'
import type { Table } from '../tables/table.ts'
import { continueText, type SamplingOptions } from '../text/continue-text.ts'
import { measureExposure } from '../text/exposure.ts'
import { groupIntoWords } from '../text/generated-words.ts'
import { decodeImages } from './images/decode-images.ts'

/** A request to generate text. `beginning` is the prompt. */
export interface GenerationRequest extends SamplingOptions {
  trained: TrainedModel
  beginning: string
  maxCharacters: number
  /**
   * A canary, which is a secret planted in the training text. Its exposure, a measure of how well
   * the model has memorized it, is computed after the generation.
   */
  canary?: Canary | null
}

/** Computes the embedding of an image. It is set by the job `openBackbone`. */
let embed: Embed

export const jobs = {
  compareAloneAndTogether,
  decodeImages,

  async readTables(
    files: readonly File[],
    options: ReadOptions,
    reportProgress: (fraction: number) => unknown,
  ) {
    let pendingProgressCall: unknown
    const tables: Table[] = []
    for (const file of files) {
      const onProgress = (fraction: number) => {
        pendingProgressCall = reportProgress((tables.length + fraction) / files.length)
      }
      tables.push(
        await readTable(file, file.name, { ...options, onProgress }).finally(
          () => pendingProgressCall,
        ),
      )
    }
    const cellArrays = tables.flatMap(({ columns }) =>
      columns.flatMap((column) =>
        column.kind === 'text' ? [] : [column.kind === 'category' ? column.codes : column.values],
      ),
    )
    return transfer(tables, [...new Set(cellArrays.map(({ buffer }) => buffer))])
  },

  /**
   * Downloads the pretrained backbone and opens it for `embed`. Reports each percent of the
   * download.
   */
  async openBackbone(
    datasetsUrl: string,
    reportProgress: (loadedBytes: number, totalBytes: number) => unknown,
  ) {
    let pendingProgressCall: unknown
    let reportedPercent = -1
    const onBytes = (loadedBytes: number, totalBytes: number) => {
      const newPercent = Math.floor((100 * loadedBytes) / totalBytes)
      if (newPercent !== reportedPercent)
        pendingProgressCall = reportProgress(loadedBytes, totalBytes)
      reportedPercent = newPercent
    }
    embed = await openBackbone(
      await fetchBackbone(datasetsUrl, onBytes).finally(() => pendingProgressCall),
    )
  },

  embed: (image: Uint8Array, shape: ImageShape) => embed(image, shape),

  /**
   * Generates text for as long as `onWord` returns true. Returns the exposure of the canary, if
   * there is one and the text was completed.
   */
  async write(
    {
      trained: trainedModel,
      beginning: prompt,
      maxCharacters,
      canary,
      ...options
    }: GenerationRequest,
    onWord: (word: string) => boolean | Promise<boolean>,
  ) {
    for await (const word of groupIntoWords(
      continueText(trainedModel, prompt, options),
      maxCharacters,
    ))
      if (!(await onWord(word))) return null
    return canary ? measureExposure(trainedModel, canary) : null
  },
}
