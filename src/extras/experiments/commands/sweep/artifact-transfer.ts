import { createReadStream, existsSync } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { concatBytes } from '@noble/hashes/utils.js'
import { CHECKPOINT_FILE, MODEL_FILE } from '../../../../cli/runs/results.ts'
import { replaceFile } from '../../../../cli/system/replace-file.ts'
import { hashWeights } from '../../../../cluster/index.ts'
import { STATE_DICT_FILE } from '../../../models/export/state-dict.ts'
import type { Database, Query } from './database.ts'

const METRICS_FILE = 'metrics.jsonl'
/**
 * Only files with these names are fetched, because whoever can write to the database must not be
 * able to choose paths on this machine.
 */
const ALLOWED_FILES = [
  MODEL_FILE,
  STATE_DICT_FILE,
  METRICS_FILE,
  CHECKPOINT_FILE,
  'config.json',
  'summary.json',
]
const WEIGHTS_FILE_NAME = 'imported weights'
const PART_BYTES = 16 * 2 ** 20

/**
 * Transfers the files of runs between machines: to the one that collects the results, or to one
 * that continues a run. Files go through the database of the sweep's queue, so the machines need no
 * shared disk. Only new metrics are sent each time. A `key` identifies a run by its settings.
 */
export class ArtifactTransfer {
  /** how much of each run's metrics is in the database, and in how many parts */
  private readonly sentMetrics = new Map<string, { bytes: number; parts: number }>()

  constructor(
    private readonly database: Database,
    private readonly machine: string,
  ) {}

  /**
   * Sends a run's checkpoint, so that another machine can continue the run.
   * @param metricsBytes the length of the metrics file when the checkpoint was saved
   */
  async sendCheckpoint(key: string, folder: string, metricsBytes: number): Promise<void> {
    await this.send(key, folder, metricsBytes, ['config.json', CHECKPOINT_FILE])
  }

  /** Sends the results of a run that is over. A run that failed early has no files. */
  async sendResults(key: string, folder: string): Promise<void> {
    const metricsFileStats = await stat(path.join(folder, METRICS_FILE)).catch(() => null)
    const modelFiles = [MODEL_FILE, STATE_DICT_FILE].filter((name) =>
      existsSync(path.join(folder, name)),
    )
    if (metricsFileStats)
      await this.send(key, folder, metricsFileStats.size, [
        ...modelFiles,
        'config.json',
        'summary.json',
      ])
  }

  /**
   * Writes the files of a run into its folder, the summary last. Resolves with false if there are
   * none.
   */
  async fetch(key: string, folder: string): Promise<boolean> {
    const parts = await this.database.query<{ name: string; part: number }>(
      'select name, part from tabswarm.file where run = $1 and name = any($2) order by name, part',
      [key, ALLOWED_FILES],
    )
    const names = [...new Set(parts.map(({ name }) => name))]
    for (const name of names) {
      const partsOfFile = parts.filter((part) => part.name === name)
      await replaceFile(path.join(folder, name), this.readParts(key, partsOfFile))
    }
    if (names.includes(METRICS_FILE)) {
      const { size } = await stat(path.join(folder, METRICS_FILE))
      this.sentMetrics.set(key, {
        bytes: size,
        parts: parts.filter(({ name }) => name === METRICS_FILE).length,
      })
    } else this.sentMetrics.delete(key)
    return names.length > 0
  }

  private async *readParts(key: string, parts: { name: string; part: number }[]) {
    for (const { name, part } of parts) {
      const [{ data }] = await this.database.query<{ data: Uint8Array }>(
        'select data from tabswarm.file where run = $1 and name = $2 and part = $3',
        [key, name, part],
      )
      yield name === METRICS_FILE ? await promisify(gunzip)(data) : data
    }
  }

  /** Stores the weights of an imported model for all machines, under their hash. */
  async sendWeights(values: Float32Array): Promise<void> {
    const weightsKey = hashWeights(values).slice(0, 32)
    const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
    for (let offset = 0; offset < bytes.length; offset += PART_BYTES)
      await this.database.query(
        'insert into tabswarm.file (run, name, part, data) values ($1, $2, $3, $4) on conflict do nothing',
        [
          weightsKey,
          WEIGHTS_FILE_NAME,
          offset / PART_BYTES,
          bytes.subarray(offset, offset + PART_BYTES),
        ],
      )
  }

  /** Returns the weights with this hash, or null if the database does not have them intact. */
  async fetchWeights(sha256: string): Promise<Float32Array | null> {
    const parts = await this.database.query<{ data: Uint8Array }>(
      'select data from tabswarm.file where run = $1 and name = $2 order by part',
      [sha256.slice(0, 32), WEIGHTS_FILE_NAME],
    )
    const values = new Float32Array(concatBytes(...parts.map(({ data }) => data)).buffer)
    return hashWeights(values) === sha256 ? values : null
  }

  private async send(
    key: string,
    folder: string,
    metricsBytes: number,
    names: string[],
  ): Promise<void> {
    const alreadySent = this.sentMetrics.get(key) ?? { bytes: 0, parts: 0 }
    const newParts = await readCompressedParts(
      path.join(folder, METRICS_FILE),
      alreadySent.bytes,
      metricsBytes,
    )
    await this.database.transaction(async (query) => {
      // If this machine was away for longer than its lease, another one has taken over the run.
      const ownedRuns = await query(
        'select id from tabswarm.run where id = $1 and machine = $2 for update',
        [key, this.machine],
      )
      if (ownedRuns.length === 0) return
      // A machine that was lost may have sent more of the metrics than this one has.
      await query('delete from tabswarm.file where run = $1 and (name <> $2 or part >= $3)', [
        key,
        METRICS_FILE,
        alreadySent.parts,
      ])
      for (const [i, part] of newParts.entries())
        await insertPart(query, key, METRICS_FILE, alreadySent.parts + i, part)
      for (const name of names) {
        let part = 0
        // Sent in parts, because a checkpoint may not fit into memory.
        for await (const data of createReadStream(path.join(folder, name), {
          highWaterMark: PART_BYTES,
        }))
          await insertPart(query, key, name, part++, data)
      }
    })
    this.sentMetrics.set(key, { bytes: metricsBytes, parts: alreadySent.parts + newParts.length })
  }
}

async function insertPart(
  query: Query,
  key: string,
  name: string,
  part: number,
  data: Uint8Array,
): Promise<void> {
  await query('insert into tabswarm.file (run, name, part, data) values ($1, $2, $3, $4)', [
    key,
    name,
    part,
    data,
  ])
}

async function readCompressedParts(
  filePath: string,
  startByte: number,
  endByte: number,
): Promise<Buffer[]> {
  const parts: Buffer[] = []
  const file = await open(filePath)
  try {
    for (let start = startByte; start < endByte; start += PART_BYTES) {
      const { buffer, bytesRead } = await file.read(
        Buffer.alloc(Math.min(PART_BYTES, endByte - start)),
        { position: start },
      )
      parts.push(await promisify(gzip)(buffer.subarray(0, bytesRead)))
    }
  } finally {
    await file.close()
  }
  return parts
}
