/*
 * The schema of a sweep's summary.json, which `lab sweep` writes and the page for sweeps reads. A
 * row is one combination of settings, with a run for each seed.
 */

import { z } from 'zod'
import { evaluationSchema, scoresSchema } from '../../../cluster/index.ts'
import { quoteValue } from '../../../engine/index.ts'
import { renameSettings } from './migrate.ts'

/** Settings of a row or a run, with the names that they have in the sweep's file. */
const settingsSchema = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
const countSchema = z.int().min(0)
const nonNegativeSchema = z.number().min(0)
/** An accuracy as a fraction. A regression has its R² in that place, which can be negative. */
const accuracySchema = z.number().max(1)

/**
 * `interval` is the 95 % confidence interval of the mean over the seeds; null for fewer than two
 * seeds.
 */
const estimateSchema = z.object({
  mean: accuracySchema,
  interval: z.tuple([z.number(), z.number()]).nullable(),
})

const rowSchema = z.object({
  settings: settingsSchema,
  /** Values chosen on held-out images; null before that, and if nothing is tuned. */
  tuned: settingsSchema.nullable(),
  /** The numbers of the row's runs that are planned, have finished and have failed. */
  planned: countSchema,
  finished: countSchema,
  failed: countSchema,
  /** Accuracy of the averaged model on test images; null before the first run has finished. */
  accuracy: estimateSchema.nullable(),
  /** Mean accuracy of the workers' local models. */
  localAccuracy: estimateSchema.nullable(),
  /**
   * For a regression: the R² of the averaged model and of the local models. The fields for accuracy
   * then hold the same values, which releases up to 0.5.0 clamped to at least 0.
   */
  r2: estimateSchema.nullable().optional(),
  localR2: estimateSchema.nullable().optional(),
  /**
   * The local models' mean accuracy on their workers' own distributions, if a row of the sweep has
   * personalization.
   */
  personalizedAccuracy: estimateSchema.nullable().optional(),
  /** Payload and framing sent by all workers, as a mean over the runs. */
  sentBytes: nonNegativeSchema.nullable(),
  /**
   * All settings of its first run, as in that run's config.json. Null until tuned values are
   * chosen; missing in sweeps of earlier releases.
   */
  config: z.record(z.string(), z.unknown()).nullable().optional(),
})

const curvePointSchema = evaluationSchema.extend({
  /** The mean accuracy of the workers' local models; missing in sweeps of earlier releases. */
  localAccuracy: accuracySchema.optional(),
})
export type CurvePoint = z.output<typeof curvePointSchema>

export const runRecordSchema = z.object({
  /** Name of the run's folder in `runs`. */
  key: z.string(),
  /** A `trial` only serves to choose tuned values, and is evaluated on held-out images. */
  purpose: z.enum(['trial', 'result']),
  settings: settingsSchema,
  status: z.enum(['finished', 'failed']),
  /** Why the run failed. */
  message: z.string().nullable(),
  /**
   * Whether the run failed by diverging. That counts as a result, because it would diverge again.
   */
  diverged: z.boolean(),
  /**
   * Accuracy of the averaged model at the last evaluation before the run diverged; null or absent
   * if there was none.
   */
  reached: accuracySchema.nullable().optional(),
  machine: z.string().nullable(),
  steps: countSchema,
  seconds: nonNegativeSchema,
  /** As in the summary of a run. */
  accuracy: scoresSchema.nullable(),
  /** The mean over the workers. */
  personalizedAccuracy: accuracySchema.optional(),
  /** Only for a regression. */
  r2: z.object({ mean: z.number(), worst: z.number(), averaged: z.number().nullable() }).optional(),
  /** The effective number of classes in each worker's shard, by rank. */
  effectiveClasses: z.array(nonNegativeSchema).optional(),
  consensusDistance: nonNegativeSchema.nullable(),
  sentBytes: z
    .object({ payload: nonNegativeSchema, framing: nonNegativeSchema, control: nonNegativeSchema })
    .nullable(),
  /** Only for algorithms with global averages. */
  relativeCommunicationCost: nonNegativeSchema.optional(),
  relativeUnicastCost: nonNegativeSchema.optional(),
  parametersSha256: z.string().nullable(),
  /** Set if today's trainer may not repeat the run bitwise. */
  earlierTrainer: z.literal(true).optional(),
  curve: z.array(curvePointSchema),
})

const SCHEMA_ID = 'tabswarm/sweep/1'

const summarySchema = z.object({
  schema: z.literal(SCHEMA_ID),
  name: z.string(),
  /** How the sweep's file was read at its first start, so that later starts plan the same runs. */
  start: z
    .object({
      version: z.int().min(1),
      /** Values that runs keep against today's recipes, by the run's planned key with seed 0. */
      keptValues: z.record(z.string(), z.record(z.string(), z.unknown())).optional(),
    })
    .optional(),
  /** warnings about settings that have no effect in some of the runs */
  notes: z.array(z.string()).optional(),
  /** An `unfinished` sweep is under way or was interrupted. */
  status: z.enum(['finished', 'stopped', 'unfinished']),
  /** Number of runs as far as it is known, including trials. */
  runCount: countSchema,
  /** An ISO date; null while there is no estimate. */
  expectedEnd: z.iso.datetime().nullable(),
  /** Machines that are working on the sweep; `runs` is their number of current runs. */
  machines: z.array(z.object({ name: z.string(), threads: countSchema, runs: countSchema })),
  table: z.array(rowSchema),
  /** Runs that are over. */
  runs: z.array(runRecordSchema),
})

/** Content of a sweep's summary.json, which `lab sweep` writes and a page shows. */
export type SweepSummary = z.output<typeof summarySchema>

/** Path of the file that `lab sweep show` serves, relative to the page. */
export const FOLLOWED_SWEEP = 'followed-sweep.json'

/** Thrown for a file that is not the summary of a sweep. */
export class SweepSummaryError extends Error {
  readonly kind = 'sweep-summary'
}

/**
 * Reads a sweep's summary.json, which may come from anybody.
 * @throws SweepSummaryError naming the field, its value and what is allowed
 */
export function readSweepSummary(text: string): SweepSummary {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw new SweepSummaryError(
      `got ${text.trim() === '' ? 'an empty file' : quoteValue(text.slice(0, 60))}; ${EXPECTED_FILE_HINT}`,
    )
  }
  const schema = (value as { schema?: unknown } | null)?.schema
  if (schema !== SCHEMA_ID)
    throw new SweepSummaryError(`schema: got ${quoteValue(schema)}; ${EXPECTED_FILE_HINT}`)
  const result = summarySchema.safeParse(value, { reportInput: true })
  if (result.success) return migrateSummary(result.data, value)
  const { path, input, message } = result.error.issues[0]
  throw new SweepSummaryError(`${path.join('.')}: got ${quoteValue(input)}; ${message}`)
}

const EXPECTED_FILE_HINT = `expected summary.json from the folder of a sweep, with the schema "${SCHEMA_ID}"`

/**
 * Gives the settings of rows and runs their standard names.
 * @param storedJson the whole file, which has the version as `defaults` up to version 10
 */
function migrateSummary(summary: SweepSummary, storedJson: unknown): SweepSummary {
  if (summary.start) return summary
  const { defaults: version } = Object(storedJson)
  return {
    ...summary,
    ...(Number.isInteger(version) && { start: { version } }),
    table: summary.table.map((row) => ({
      ...row,
      settings: renameSettings(row.settings),
      tuned: row.tuned && renameSettings(row.tuned),
    })),
    runs: summary.runs.map((run) => ({ ...run, settings: renameSettings(run.settings) })),
  }
}
