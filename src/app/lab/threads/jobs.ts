/*
 * Work that would keep a page or its training waiting, and so runs in a thread of its own. Pages call these functions through `job-thread.ts`.
 * Each callback has a channel of its own, so a job waits for its last call: otherwise its result could arrive first.
 */

import { expose, transfer } from 'comlink'
import { aloneAndTogether, exchangeSecondsPerStep, fetchBackbone, findLimit } from '../../../cluster/index.ts'
import { dataSha256Of } from '../../../cluster/records/index.ts'
import {
  browserDatasets,
  type Canary,
  type Embed,
  type ImageShape,
  type ModelName,
  type OpfsProgress,
  openBackbone,
  prepareInOpfs,
  type ReadOptions,
  type RunConfig,
  readTable,
  type Table,
  type TrainedModel,
} from '../../../engine/index.ts'
import { type DeviceSpeed, enginesHere, measureDevice, measureRunSpeed, type RunSpeed } from '../../../engine/speed/index.ts'
import { continueText, exposureOf, type WritingOptions } from '../../../engine/trained/index.ts'
import { inWords } from '../../base/words.ts'
import { browserName } from './browser-name.ts'
import { browserTunings } from './tuning-store.ts'

/** What a model is to write. */
export interface WritingOrder extends WritingOptions {
  trained: TrainedModel
  beginning: string
  /** the most characters to write */
  most: number
  /** tells afterwards how much the model gives away of it */
  secret?: Canary | null
}

export interface DevicePace {
  speed: RunSpeed
  exchangeSecondsPerStep: number
}

export interface MeasureRequest {
  models: ModelName[]
  batch: number
  /** time for each model on each engine */
  seconds: number
}

let look: Embed

const jobs = {
  findLimit,
  aloneAndTogether,

  async readTables(files: readonly File[], options: ReadOptions, tell: (fraction: number) => unknown) {
    let told: unknown
    const tables: Table[] = []
    for (const file of files) {
      const onProgress = (fraction: number) => {
        told = tell((tables.length + fraction) / files.length)
      }
      tables.push(await readTable(file, file.name, { ...options, onProgress }).finally(() => told))
    }
    const cells = tables.flatMap(({ columns }) =>
      columns.flatMap((column) => (column.kind === 'text' ? [] : [column.kind === 'category' ? column.codes : column.values])),
    )
    return transfer(tables, [...new Set(cells.map(({ buffer }) => buffer))])
  },

  /** Gets the backbone and opens it for `look`. Tells of each percent of a download. */
  async openPhotos(datasetsUrl: string, tell: (got: number, bytes: number) => unknown) {
    let told: unknown
    let percent = -1
    const onBytes = (got: number, bytes: number) => {
      const now = Math.floor((100 * got) / bytes)
      if (now !== percent) told = tell(got, bytes)
      percent = now
    }
    look = await openBackbone(await fetchBackbone(datasetsUrl, onBytes).finally(() => told))
  },

  look: (picture: Uint8Array, shape: ImageShape) => look(picture, shape),

  /** Continues a text for as long as `onWord` answers true. Returns how much the model gives away of the secret, if it wrote to the end. */
  async write({ trained, beginning, most, secret, ...options }: WritingOrder, onWord: (word: string) => boolean | Promise<boolean>) {
    for await (const word of inWords(continueText(trained, beginning, options), most)) if (!(await onWord(word))) return null
    return secret ? exposureOf(trained, secret) : null
  },

  /** Prepares official files of a data set. Safari before version 26 lets only threads write into its storage. */
  async prepareDataset(files: readonly File[], chosen: string, tell: (progress: OpfsProgress) => unknown) {
    let told: unknown
    const onProgress = (progress: OpfsProgress) => {
      told = tell(progress)
    }
    return prepareInOpfs(files, { chosen, onProgress }).finally(() => told)
  },

  /** Hashes a whole data set, for a record. */
  dataSha256: (name: string, datasetsUrl: string) => dataSha256Of(name, browserDatasets(datasetsUrl)),

  /** Measures how fast this device would carry out a run. */
  measurePace: async (config: RunConfig, isSimulated: boolean): Promise<DevicePace> => ({
    speed: await measureRunSpeed(config, { name: browserName(navigator.userAgent), tunings: browserTunings }),
    exchangeSecondsPerStep: isSimulated ? 0 : await exchangeSecondsPerStep(config),
  }),

  measureSustained: (config: RunConfig) =>
    measureRunSpeed(config, { name: browserName(navigator.userAgent), tunings: browserTunings }, true),

  /** Measures models on every engine of this device, and tells all that is known after each of them. */
  async measureDevice(request: MeasureRequest, tell: (speed: DeviceSpeed) => unknown) {
    for await (const speed of measureDevice({ ...request, engines: await enginesHere() })) await tell(speed)
  },
}

export type Jobs = typeof jobs

expose(jobs)
