/*
 * A record is a leaderboard entry: a file that says what came out of which settings, so that
 * anybody can run them again and compare.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { z } from 'zod'
import {
  ConfigError,
  isPublishedDatasetName,
  type OpenDataset,
  quoteValue,
  readPastConfig,
  resolveStored,
  toConfigIssue,
  toStoredConfig,
} from '../../../engine/index.ts'
import {
  computeOutcome,
  type FinishedRun,
  listIrreproducibleSettings,
  listRecordObstacles,
  outcomeSchema,
  type RunRecord,
  readEffectiveConfig,
  sha256Schema,
} from './outcome.ts'

const RECORD_SCHEMA_ID = 'tabswarm/record/1'
export const MAX_NAME_LENGTH = 60

const NAME_RULE_MESSAGE = `allowed: a name of 1 to ${MAX_NAME_LENGTH} characters, in one line`
const fileSchema = z.object({
  /** who made it */
  by: z
    .string(NAME_RULE_MESSAGE)
    .trim()
    .regex(new RegExp(`^\\P{Cc}{1,${MAX_NAME_LENGTH}}$`, 'u'), NAME_RULE_MESSAGE),
  result: outcomeSchema,
  /** the hash of the images and labels; null for data sets that are part of the lab */
  dataSha256: sha256Schema.nullable(),
  /** all settings of the run, including an update rule that the user has typed */
  config: z.looseObject({}),
})

/**
 * Reads the JSON of a record, which anybody may have written.
 * @throws ConfigError that names the wrong fields
 */
export function readRecord(json: unknown): RunRecord {
  const { schema } = Object(json) as { schema?: unknown }
  if (schema !== RECORD_SCHEMA_ID) {
    // `quoteValue` turns any value into text, and `slice(1)` drops its opening quote.
    const isOtherRecordVersion = /^tabswarm\/record\//.test(quoteValue(schema).slice(1))
    const advice = isOtherRecordVersion
      ? 'Update Tabswarm to open what a newer one has written'
      : 'This is no record'
    throw new ConfigError([
      {
        field: 'schema',
        message: `got ${quoteValue(schema)}; allowed: ${RECORD_SCHEMA_ID}. ${advice}`,
      },
    ])
  }
  const { data, error } = fileSchema.safeParse(json, { reportInput: true })
  if (error)
    throw new ConfigError(
      error.issues.map((issue) => toConfigIssue(issue.path.join('.') || 'record', issue)),
    )
  const { config } = resolveStored(data.config)
  const issues = listIrreproducibleSettings(config)
  if (issues.length > 0) throw new ConfigError(issues)
  const { earlierTrainer } = readPastConfig(data.config)
  return { ...data, config: { ...config, ...(earlierTrainer && { earlierTrainer }) } }
}

const toRecordFile = ({ by, result, dataSha256, config }: RunRecord) => ({
  schema: RECORD_SCHEMA_ID,
  by,
  result,
  dataSha256,
  config: toStoredConfig(config),
})

export const formatRecord = (record: RunRecord): string =>
  `${JSON.stringify(toRecordFile(record), null, 2)}\n`

/**
 * Makes the record of a run, without running it again.
 * @throws ConfigError if nobody could repeat it, or for a wrong name
 */
export function createRecord(
  run: FinishedRun,
  { by, dataSha256 }: Pick<RunRecord, 'by' | 'dataSha256'>,
): RunRecord {
  const issues = listRecordObstacles(run)
  if (issues.length > 0) throw new ConfigError(issues)
  return readRecord(
    toRecordFile({
      by,
      dataSha256,
      result: computeOutcome(run.summary),
      config: readEffectiveConfig(run.summary),
    }),
  )
}

/** Images are hashed in chunks, so that a page never holds a whole data set. */
const IMAGES_PER_CHUNK = 5_000

/**
 * Hashes a published data set, to tell its copies apart: the lab also accepts parts of one, and
 * files that somebody has converted.
 */
export async function hashDataset(name: string, open: OpenDataset): Promise<string | null> {
  if (!isPublishedDatasetName(name)) return null
  const dataset = await open(name)
  const { trainClassCounts, testRecords } = dataset.manifest
  const trainRecordOrder = await dataset.trainRecords()
  // Training images are sorted by class, so the counts stand for their labels.
  const hash = sha256
    .create()
    .update(new TextEncoder().encode(`${trainClassCounts} ${trainRecordOrder}`))
  for (let start = 0; start < trainRecordOrder.length; start += IMAGES_PER_CHUNK)
    hash.update(
      await dataset.trainImages(start, Math.min(IMAGES_PER_CHUNK, trainRecordOrder.length - start)),
    )
  hash.update(await dataset.testImages(testRecords)).update(await dataset.testLabels())
  return bytesToHex(hash.digest())
}
