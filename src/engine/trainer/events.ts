/*
 * Everything that workers report while they train. Charts, files and summaries consist of these
 * events. Their keys are stored in files, and some are easy to misread: `rank` is always the number
 * of the worker, which never changes during a run. A `view` is a new version of the *roster*, the
 * list of the workers that train now. A *frame* is a message on the wire.
 */

import { z } from 'zod'
import { type PayloadKind, payloadKinds } from '../base/message.ts'

/**
 * A number that can be missing. JSON has neither NaN nor infinity, so both are written as null, and
 * null is read as NaN.
 */
export const numberOrNaN = z
  .number()
  .nullable()
  .transform((value) => value ?? Number.NaN)

const shortText = z.string().max(2_000)
const count = z.int().min(0)
const countOrNull = count.nullable()
const numberOrNull = z.number().nullable()
/** accuracy of each class, from 0 to 1 */
const accuracies = z.array(numberOrNaN).max(1_000)
/** Payload bytes by kind of vector. */
const payloadByKindSchema = z.object(
  Object.fromEntries(payloadKinds.map((kind) => [kind, count])) as Record<
    PayloadKind,
    typeof count
  >,
)
export type PayloadByKind = z.output<typeof payloadByKindSchema>

// Fields with a default are missing in files that the first releases have written. Fields that are
// not known here are ignored, because newer releases write more.

/**
 * Which copy of a published data set a worker has read. Copies whose training examples are in
 * another order give other shards.
 */
const datasetCopy = z.object({ source: z.string().max(500), orderChecksum: count })
export type DatasetCopy = z.output<typeof datasetCopy>

/** One worker finished one gradient step. */
export const stepEvent = z.object({
  type: z.literal('step'),
  rank: count,
  /** gradient steps done, 1-based */
  step: count,
  /** number of passes over this worker's shard so far */
  epoch: numberOrNaN,
  /**
   * Mini-batch cross-entropy in nats, without weight decay. It is missing with differential
   * privacy, and with secure aggregation only the worker's own tab has it.
   */
  loss: numberOrNaN,
  learningRate: numberOrNaN,
  /** time for the gradient and vector algebra of this step */
  computeMs: numberOrNaN,
  /** time for the exchange: the sum of `encodeMs`, `sendMs` and `waitMs` */
  exchangeMs: numberOrNaN,
  /** encoding and decoding frames, and adding up vectors */
  encodeMs: numberOrNaN.default(Number.NaN),
  /** two parts of `encodeMs`: decoding the others' frames, and checking and adding up vectors */
  decodeMs: numberOrNaN.default(Number.NaN),
  mixMs: numberOrNaN.default(Number.NaN),
  /** handing frames to the transport */
  sendMs: numberOrNaN.default(Number.NaN),
  /** waiting for the others' frames */
  waitMs: numberOrNaN.default(Number.NaN),
  /**
   * the worker whose frame ended the last wait; null if this one has never waited, and in files
   * that lack it
   */
  waitedFor: countOrNull.default(null),
  /**
   * how long this worker has waited for the worker `waitedFor` since the start, including
   * evaluations; null before any wait
   */
  waitedForMs: numberOrNull.default(null),
  /**
   * bytes that this worker has sent so far: of vectors (payload), and of their headers (framing)
   */
  payloadBytes: count,
  framingBytes: count,
  /** the kinds add up to `payloadBytes` */
  payloadByKind: payloadByKindSchema,
  /** only in the first step, so that a warning about the copy need not wait for the end */
  datasetCopy: datasetCopy.optional(),
  /** time since the run started on this worker */
  seconds: numberOrNaN,
})
export type StepEvent = z.output<typeof stepEvent>

/**
 * An evaluation, which all workers do together after the same step. Each worker reports its own.
 */
export const evaluationEvent = z.object({
  type: z.literal('evaluation'),
  rank: count,
  step: count,
  epoch: numberOrNaN,
  /**
   * test accuracy (from 0 to 1) and mean cross-entropy of the local model; for regression,
   * R², which can be negative, and the mean loss
   */
  accuracy: numberOrNaN,
  loss: numberOrNaN,
  /**
   * The same for the averaged model, with the same numbers on every worker unless
   * `averagedTestedBy` is set. All fields about it are null if it was not evaluated
   * (config.evaluateAveraged).
   */
  averagedAccuracy: numberOrNull,
  averagedLoss: numberOrNull,
  /** What a program's `onEvaluation` has returned; the same on every worker. */
  own: z.record(z.string(), numberOrNaN).optional(),
  /** accuracy of this worker's local model for each class */
  classAccuracy: accuracies,
  averagedClassAccuracy: accuracies.nullable(),
  /**
   * sqrt(mean_i ||x_i - mean x||^2) over all workers; null if the averaged model was not evaluated
   */
  consensusDistance: numberOrNull,
  /**
   * Cosine between this worker's update and the mean update since the averaged model was last
   * evaluated. Null at first, after a worker was lost, without an update, and if the averaged model
   * was not evaluated.
   */
  drift: numberOrNull.default(null),
  /**
   * ||mean_i r_i|| / sqrt(mean_i ||r_i||^2), where r is the vector whose sum over the workers gradient tracking keeps at zero (tracker minus last gradient). It is 0 except for rounding as long as the mean of the trackers equals that of the gradients. Null for algorithms without trackers, and if the averaged model was not evaluated.
   */
  trackerError: numberOrNull.default(null),
  /**
   * The same ratio for compressed gossip, where r is the step toward the neighbors' public copies
   * of their models. It is estimated from a sketch. Null without such copies, or if the graph
   * changes.
   */
  copiesError: numberOrNull.default(null),
  /**
   * The relative distance of this worker's frozen BatchNorm statistics from the mean over all
   * workers. Null unless all workers must have the same statistics.
   */
  stateError: numberOrNull.default(null),
  /**
   * On how many examples this worker's local model and the averaged one were tested; null in older
   * files.
   */
  examples: countOrNull.default(null),
  averagedExamples: countOrNull.default(null),
  /**
   * The accuracy of the averaged model on the examples on which this worker's local model was tested.
   * Null unless the local models were tested on a sample of their parts of the test set.
   */
  averagedAccuracyOnSample: numberOrNull.default(null),
  /**
   * The distance of this worker's model from the averaged model; null if that was not evaluated.
   * `consensusDistance` is the root mean square of these distances.
   */
  distanceToMean: numberOrNull.default(null),
  /**
   * The distance of this worker's model from the initial model. Null if this worker does not know
   * the initial model.
   */
  distanceFromStart: numberOrNull.default(null),
  /**
   * With simulated clients: the 10th, 50th and 90th percentile of the global model's accuracy on a
   * client's own images, over a sample of clients. Otherwise null.
   */
  clientsLow: numberOrNull.default(null),
  clientsMedian: numberOrNull.default(null),
  clientsHigh: numberOrNull.default(null),
  /** For classification: the mean recall of the classes that the test set has. */
  balancedAccuracy: numberOrNull.default(null),
  averagedBalancedAccuracy: numberOrNull.default(null),
  /** on how many examples of each class the averaged model was tested */
  classSupport: z.array(count).max(1_000).nullable().default(null),
  /**
   * For regression: R², which can be negative, and the root mean square and mean absolute errors in
   * the target's own unit.
   */
  r2: numberOrNull.default(null),
  rmse: numberOrNull.default(null),
  mae: numberOrNull.default(null),
  averagedR2: numberOrNull.default(null),
  averagedRmse: numberOrNull.default(null),
  averagedMae: numberOrNull.default(null),
  /**
   * For classification: accuracy of the local model on this worker's distribution, with its class
   * frequencies and feature skew.
   */
  personalizedAccuracy: numberOrNull.default(null),
  /**
   * With secure aggregation: the mean training loss over all workers and over the steps since the
   * averaged model was last evaluated, from a masked sum. Null with differential privacy.
   */
  meanTrainingLoss: numberOrNull.default(null),
  /**
   * The worker on whose test examples alone the averaged model was tested, because differential
   * privacy keeps the results of the others in their tabs. Null if it was tested on those of all.
   */
  averagedTestedBy: countOrNull.default(null),
  payloadBytes: count,
  framingBytes: count,
  seconds: numberOrNaN,
})
export type EvaluationEvent = z.output<typeof evaluationEvent>

/** 128 little-endian float32 values in base64 */
const sketch = z.string().regex(/^[A-Za-z0-9+/]{683}=$/)

/**
 * Count sketches (small random projections), sent at some steps: of the model before this step's
 * exchange, and of the mean gradient and update direction of the last ten steps.
 */
const sketchEvent = z.object({
  type: z.literal('sketch'),
  rank: count,
  step: count,
  model: sketch,
  gradient: sketch,
  direction: sketch,
})
export type SketchEvent = z.output<typeof sketchEvent>

/** The roster changed during the run, or a worker continues on another device. */
const viewEvent = z.object({
  type: z.literal('view'),
  rank: count,
  step: count,
  /** the number of the new roster */
  view: count,
  /** how many workers it has */
  members: count,
  message: shortText,
})
export type ViewEvent = z.output<typeof viewEvent>

/**
 * This worker discarded another worker's vector, because its values were implausible. Reported at
 * the 1st, 10th, 100th, ... time for each sender and reason.
 */
const refusedEvent = z.object({
  type: z.literal('refused'),
  rank: count,
  step: count,
  /** the rank of the worker that sent it */
  sender: count,
  /** NaN or infinite values, or a norm more than 100 times as large as usual */
  reason: z.enum(['not-finite', 'too-large']),
  /** number of this sender's rounds that this worker has refused for this reason so far */
  count,
})
export type RefusedEvent = z.output<typeof refusedEvent>

/** How long a worker has waited for another one whose frame came last. */
const waitedForSchema = z.object({ rank: count, ms: numberOrNaN })
export type WaitedFor = z.output<typeof waitedForSchema>

/** This worker has finished the run. */
const finishedEvent = z.object({
  type: z.literal('finished'),
  rank: count,
  steps: count,
  /** number of model parameters */
  parameters: count,
  /** sha256 (hex) of the averaged parameters as little-endian float32: the same on every worker */
  parametersSha256: z.string().regex(/^[0-9a-f]{64}$/),
  /** the kinds in `byKind` add up to `payload` */
  sentBytes: z.object({
    payload: count,
    framing: count,
    control: count,
    byKind: payloadByKindSchema,
  }),
  /**
   * Number of float values sent to a parameter server (by this worker) and back from it (one
   * broadcast for all), as the GMC paper counts them; 0 for gossip. Quantized messages count as
   * fractions.
   */
  serverScalars: z.object({ up: z.number().min(0), down: z.number().min(0) }),
  /** waiting times in the whole run, longest first */
  waitedFor: z.array(waitedForSchema).max(1_024).default([]),
  /**
   * the effective number of classes in this worker's shard; absent for regression, with clients,
   * and in older files
   */
  effectiveClasses: z.number().min(0).optional(),
  /**
   * labels that each make up at least a twentieth of this worker's shard, the most frequent first;
   * absent as above, and for the user's own data
   */
  mainClasses: z.array(count).max(20).optional(),
  /** absent for built-in and the user's own data, and in older files */
  datasetCopy: datasetCopy.optional(),
  /** training images of this worker per second, without evaluations and pauses */
  imagesPerSecond: numberOrNaN,
  seconds: numberOrNaN,
})
export type FinishedEvent = z.output<typeof finishedEvent>

/**
 * A line of metrics.jsonl. Types, the dashboard's tables and the columns of its CSV are derived
 * from these fields.
 */
export const metricEvent = z.discriminatedUnion('type', [
  stepEvent,
  evaluationEvent,
  viewEvent,
  refusedEvent,
  finishedEvent,
  sketchEvent,
])
export type MetricEvent = z.output<typeof metricEvent>

const orderOfTypes = { step: 0, sketch: 1, evaluation: 2, view: 3, refused: 4, finished: 5 }

/** Sorts events in place: by step, then type, then rank. */
export function sortEvents(events: MetricEvent[]): MetricEvent[] {
  const getSortStep = (event: MetricEvent) =>
    event.type === 'finished' ? Number.MAX_SAFE_INTEGER : event.step
  return events.sort(
    (a, b) =>
      getSortStep(a) - getSortStep(b) ||
      orderOfTypes[a.type] - orderOfTypes[b.type] ||
      a.rank - b.rank,
  )
}

/** Returns the event, or null if the value is not an event. */
export function readMetricEvent(value: unknown): MetricEvent | null {
  if (isUsualStep(value)) return value
  const result = metricEvent.safeParse(value)
  return result.success ? result.data : null
}

/** The number of fields of a usual step event. Only the first step has a `datasetCopy`. */
const stepFieldCount = Object.keys(stepEvent.omit({ datasetCopy: true }).shape).length
/** The numeric fields of a step event, found by trying sample values on their schemas. */
const numericStepFields = Object.entries(stepEvent.shape).flatMap(([name, field]) =>
  field.safeParse(0).success
    ? [
        {
          name,
          isCount: !field.safeParse(0.5).success,
          mayBeNull: field.safeParse(null).data === null,
        },
      ]
    : [],
)

/**
 * A fast check for steps that have every field with a finite number, which are nearly all lines of
 * a long recording. Checking them with the schema would take most of the time of reading. Other
 * valid events are left to the schema.
 */
function isUsualStep(value: unknown): value is StepEvent {
  if (!(value instanceof Object) || Object.keys(value).length !== stepFieldCount) return false
  const step = value as Record<string, unknown>
  const { type, payloadByKind } = step
  if (
    type !== 'step' ||
    !(payloadByKind instanceof Object) ||
    Object.keys(payloadByKind).length !== payloadKinds.length
  )
    return false
  for (const kind of payloadKinds)
    if (!isCount((payloadByKind as Record<string, unknown>)[kind])) return false
  for (const { name, isCount: mustBeCount, mayBeNull } of numericStepFields) {
    const fieldValue = step[name]
    if (mayBeNull && fieldValue === null) continue
    const isValid = mustBeCount ? isCount(fieldValue) : Number.isFinite(fieldValue)
    if (!isValid) return false
  }
  return true
}

const isCount = (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0
