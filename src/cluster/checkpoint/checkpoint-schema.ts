/*
 * Validates the content of a checkpoint file (checkpoint.ts), which may come from anybody. The keys
 * are stored, and are explained at the types `Checkpoint` and `WorkerState`.
 */

import { z } from 'zod'
import { type MetricEvent, readMetricEvent } from '../../engine/index.ts'

const countSchema = z.int().min(0)
const nonNegativeSchema = z.number().min(0)
const nonNegativeByKeySchema = z.record(z.string(), nonNegativeSchema)
const floatsSchema = z.instanceof(Float32Array)
const randomStateSchema = z.array(z.int())
const byteCountFields = { payload: countSchema, framing: countSchema, control: countSchema }
const payloadByKindSchema = z.object({
  model: countSchema,
  momentum: countSchema,
  tracker: countSchema,
  gradient: countSchema,
  residual: countSchema,
  state: countSchema,
})

const memorySchema = z.object({
  vectors: z.record(z.string(), floatsSchema),
  values: z.record(z.string(), z.unknown()),
})

/** A loose object keeps fields that later versions may add to a state. */
export const workerStateSchema = z.looseObject({
  steps: countSchema,
  algorithm: memorySchema,
  personal: z
    .object({ memory: memorySchema.optional(), state: floatsSchema.nullable() })
    .optional(),
  modelState: floatsSchema.nullable(),
  evaluated: z.object({ own: floatsSchema, mean: floatsSchema, size: countSchema }).nullable(),
  start: floatsSchema.optional(),
  batches: z
    .object({
      order: z.instanceof(Uint32Array),
      next: countSchema,
      epoch: countSchema.optional(),
      shuffling: randomStateSchema,
      augmenting: randomStateSchema.nullable(),
    })
    .nullable(),
  totals: z.looseObject({
    seconds: nonNegativeSchema,
    otherMs: nonNegativeSchema,
    sent: z.object({ ...byteCountFields, byKind: payloadByKindSchema }),
    serverScalars: z.object({ up: nonNegativeSchema, down: nonNegativeSchema }),
    waitedForMs: nonNegativeByKeySchema,
  }),
  examples: z.object({ count: countSchema, fingerprint: z.string() }).optional(),
  datasetCopy: z.object({ source: z.string(), orderChecksum: countSchema }).optional(),
  /**
   * The usual norms of received vectors, and the refusals of implausible ones
   * (p2p/exchange/guard.ts).
   */
  heard: z
    .object({
      ofNeighbors: nonNegativeByKeySchema,
      ofAll: nonNegativeByKeySchema,
      refusals: nonNegativeByKeySchema,
    })
    .optional(),
  /** The simulated time of a worker whose network links are simulated. */
  clock: z
    .object({
      computingSeconds: nonNegativeSchema,
      communicatingSeconds: nonNegativeSchema,
      uplinkFreeSeconds: nonNegativeSchema,
      lastInSeconds: nonNegativeSchema,
      links: z.array(
        z.object({
          to: z.string(),
          lastArrivalSeconds: nonNegativeSchema,
          losses: randomStateSchema,
        }),
      ),
    })
    .optional(),
})

/** The content of run.json. */
export const checkpointSchema = z.object({
  run: z.string().min(1).max(200),
  simulated: z.boolean(),
  config: z.unknown(),
  links: z
    .object({
      latencyMs: nonNegativeSchema.optional(),
      bitsPerSecond: nonNegativeSchema.optional(),
      downBitsPerSecond: nonNegativeSchema.optional(),
      lossRate: nonNegativeSchema.optional(),
    })
    .optional(),
  events: z.array(
    z
      .unknown()
      .transform(readMetricEvent)
      .pipe(z.custom<MetricEvent>((event) => event !== null)),
  ),
  metricsBytes: countSchema.nullable(),
  /** States of the workers, with placeholders for arrays. */
  workers: z
    .array(z.looseObject({ steps: countSchema }))
    .refine((workers) => workers.every(({ steps }) => steps === workers[0].steps)),
})
