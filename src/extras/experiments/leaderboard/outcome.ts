/*
 * The outcome of a run for the leaderboard, counted in the same way for everybody, and the verdict
 * on whether a repetition confirms a record (record.ts).
 */

import { z } from 'zod'
import type { RunSummary } from '../../../cluster/index.ts'
import {
  buildTrainedModel,
  type ConfigIssue,
  countActiveWorkers,
  countCalibrationImagesPerWorker,
  countEvaluations,
  resolveInputFormat as dataShapeOf,
  findDifferentialPrivacy,
  findUserData,
  quoteValue,
  type RunConfig,
  readPastConfig,
  usesClientSampling,
} from '../../../engine/index.ts'

const countSchema = z.int().min(0)
export const sha256Schema = z.string().regex(/^[0-9a-f]{64}$/, 'allowed: 64 hexadecimal digits')

export const outcomeSchema = z.object({
  steps: countSchema,
  /** the bytes that all workers together have sent */
  bytes: countSchema,
  /**
   * how many images all workers have processed: those of every batch, and those that calibrated
   * BatchNorm
   */
  images: countSchema,
  /** the accuracy of the averaged model after the last step, from 0 to 1 */
  accuracy: z.number().min(0).max(1),
  parametersSha256: sha256Schema,
})
export type Outcome = z.output<typeof outcomeSchema>

/** A run that has ended. */
export interface FinishedRun {
  summary: RunSummary
  /** name of the file with the trained model from which it began */
  from?: string
}

export const reproducibleBackends: readonly RunConfig['backend'][] = ['simd', 'int16']

/** Lists the settings with which a run would not be bitwise reproducible. */
export function listIrreproducibleSettings(config: RunConfig): ConfigIssue[] {
  const issueIf = (isWrong: boolean, field: string, got: unknown, allowed: string) =>
    isWrong ? [{ field, message: `got ${quoteValue(got)}; allowed in a record: ${allowed}` }] : []
  return [
    ...issueIf(
      findUserData(config) !== undefined,
      'dataset',
      config.dataset,
      'a data set that everybody has',
    ),
    ...issueIf(
      !reproducibleBackends.includes(config.backend),
      'backend',
      config.backend,
      'simd or int16, which give bitwise equal results on every machine',
    ),
    ...issueIf(
      config.maxStaleness > 0,
      'maxStaleness',
      config.maxStaleness,
      '0, because what comes late depends on timing',
    ),
    ...issueIf(
      Boolean(findDifferentialPrivacy(config)),
      'privacy.id',
      config.privacy.id,
      'none or secure-aggregation, because noise is drawn in secret',
    ),
    ...issueIf(
      usesClientSampling(config),
      'clients',
      config.clients,
      '0, because what clients would send is not really sent',
    ),
  ]
}

/** The settings of a run, with the backend that `auto` has chosen. */
export function readEffectiveConfig({ config, workers }: RunSummary): RunConfig {
  const settings = readPastConfig(config)
  const usedBackend = reproducibleBackends.find((name) =>
    workers.every(({ backend }) => backend === name),
  )
  return settings.backend === 'auto' && usedBackend
    ? { ...settings, backend: usedBackend, preferInt16: false }
    : settings
}

/** Why no record can be made of a run; empty if one can. */
export function listRecordObstacles({ summary, from }: FinishedRun): ConfigIssue[] {
  if (summary.status !== 'finished')
    return [
      {
        field: 'status',
        message: `got ${quoteValue(summary.status)}; allowed in a record: finished, because only a run’s end counts`,
      },
    ]
  const issues = listIrreproducibleSettings(readEffectiveConfig(summary))
  if (!summary.simulated)
    issues.push({
      field: 'simulated',
      message: 'got false; allowed in a record: true, because tabs can come and go during a run',
    })
  if (from)
    issues.push({
      field: 'from',
      message: `got ${quoteValue(from)}; allowed in a record: no trained model to begin with`,
    })
  return issues
}

const buildRunModel = (config: RunConfig) =>
  buildTrainedModel({ ...config, ...dataShapeOf(config) })
/** Returns whether the run recomputes BatchNorm's statistics on calibration images. */
const isCalibrated = (config: RunConfig) =>
  config.calibrationImages > 0 && buildRunModel(config).batchNormScope !== undefined

function countRecordImages(config: RunConfig): number {
  const { steps, batchSize, workers } = config
  const calibrationCount = config.calibrateEvaluations ? countEvaluations(config) : 1
  const calibrationImageCount = isCalibrated(config)
    ? calibrationCount * workers * countCalibrationImagesPerWorker(config)
    : 0
  return Math.round(steps * batchSize * countActiveWorkers(config, workers)) + calibrationImageCount
}

/**
 * Returns the bytes of one global average: every other worker sends its values to one worker, and
 * gets the mean back.
 */
const countAverageBytes = ({ workers }: RunConfig, valueCount: number) =>
  2 * (workers - 1) * Float32Array.BYTES_PER_ELEMENT * valueCount

/**
 * Returns the bytes of one average of BatchNorm's statistics, or 0 if a calibration replaces it.
 */
function countStatisticsBytes(config: RunConfig): number {
  const valueCount = buildRunModel(config).nodes.reduce(
    (sum, { layer }) => sum + (layer.op === 'batch-norm' ? 2 * layer.mean.size : 0),
    0,
  )
  return isCalibrated(config) ? 0 : countAverageBytes(config, valueCount)
}

/**
 * Computes the outcome of a finished run. Evaluations change no model, so what they send does not
 * count. But if the workers end with different models, nobody has the averaged one yet. Then the
 * bytes of the cheapest global average are added.
 */
export function computeOutcome(summary: RunSummary): Outcome {
  const { steps, sentBytes, consensusDistance, accuracy, parametersSha256 } = summary
  const config = readEffectiveConfig(summary)
  const finalAverageBytes =
    consensusDistance === 0 ? 0 : countAverageBytes(config, buildRunModel(config).size)
  const bytes =
    sentBytes.payload + sentBytes.framing + finalAverageBytes + countStatisticsBytes(config)
  return outcomeSchema.parse({
    steps,
    bytes,
    images: countRecordImages(config),
    accuracy: accuracy?.averaged,
    parametersSha256,
  })
}

/** A leaderboard entry. Its file is described in record.ts. */
export interface RunRecord {
  /** who made it */
  by: string
  result: Outcome
  /** the hash of the images and labels; null for data sets that are part of the lab */
  dataSha256: string | null
  config: RunConfig
}

export interface Verdict {
  /**
   * `reproduced` means that accuracy and bytes match, while another copy of the data set, another
   * backend or another trainer has given another hash.
   */
  status: 'holds' | 'fails' | 'reproduced'
  text: string
  /** a line for each figure that differs */
  differences: string[]
}

function listDifferences(claimed: Outcome, actual: Partial<Outcome>, source: string): string[] {
  const names = Object.keys(actual) as (keyof Outcome)[]
  return names
    .filter((name) => actual[name] !== claimed[name])
    .map((name) => `${name}: the record says ${claimed[name]}, ${source} ${actual[name]}`)
}

const FAILURE_TEXT = 'The record does not hold.'

/**
 * Fails a record that contradicts its own settings, which needs no training. Returns null for any
 * other.
 */
export function checkRecordSettings({ config, result }: RunRecord): Verdict | null {
  const differences = listDifferences(
    result,
    { steps: config.steps, images: countRecordImages(config) },
    'its settings give',
  )
  return differences.length > 0 ? { status: 'fails', text: FAILURE_TEXT, differences } : null
}

/**
 * How much worse than its record a repetition may be if it cannot be bitwise equal: in accuracy,
 * and as a share of the bytes.
 */
export const TOLERANCE = { accuracy: 0.01, bytes: 0.02 }

/** Compares a record with its repetition. */
export function compareWithRecord(
  record: RunRecord,
  repetition: Pick<RunRecord, 'result' | 'dataSha256'> & { backend?: string },
): Verdict {
  const { config, result: claimed } = record
  const { result, backend = config.backend } = repetition
  // Records of release 0.1.0 did not count the bytes of BatchNorm's statistics, and still hold.
  const omitsStatisticsBytes = claimed.bytes === result.bytes - countStatisticsBytes(config)
  const differences = listDifferences(
    claimed,
    omitsStatisticsBytes ? { ...result, bytes: claimed.bytes } : result,
    'this run',
  )
  if (differences.length === 0)
    return {
      status: 'holds',
      text: 'The record holds: this run gave bitwise the same result.',
      differences,
    }
  const changedConditions = [
    ...(repetition.dataSha256 === record.dataSha256 ? [] : [`another copy of ${config.dataset}`]),
    ...(backend === config.backend ? [] : [`the backend ${backend}`]),
    ...(config.earlierTrainer ? ['today’s trainer instead of the record’s earlier trainer'] : []),
  ]
  if (changedConditions.length === 0) return { status: 'fails', text: FAILURE_TEXT, differences }
  // The 1e-9 keeps rounding errors from failing an accuracy that lies exactly at the limit.
  const isAccuracyReproduced = result.accuracy >= claimed.accuracy - TOLERANCE.accuracy - 1e-9
  const areBytesReproduced = result.bytes <= claimed.bytes * (1 + TOLERANCE.bytes)
  const describe = (isReproduced: boolean) => (isReproduced ? 'reproduced' : 'not reproduced')
  const hashVerdict = describe(result.parametersSha256 === claimed.parametersSha256)
  const text = `Accuracy: ${describe(isAccuracyReproduced)}. Bytes: ${describe(areBytesReproduced)}. Hash: ${hashVerdict}; this run had ${changedConditions.join(' and ')}, which changes the bits.`
  return {
    status: isAccuracyReproduced && areBytesReproduced ? 'reproduced' : 'fails',
    text,
    differences,
  }
}
