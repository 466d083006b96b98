/*
 * Records the "insight" of a run: what its workers send for display only, namely example images,
 * predictions at each evaluation, and generated text. The record is immutable and limited in size.
 *
 * It is stored in IndexedDB with the run, so the keys of these types must not change. `own` always
 * refers to a worker's own shard or local model. The `strip` is a small, fixed set of test images
 * on which all models are shown side by side.
 */

import {
  type Exposure,
  type Insight,
  type JointPredictions,
  type Predictions,
  sum,
} from '../../../engine/index.ts'

export type ExampleImages = Extract<Insight, { type: 'pictures' }>
/**
 * The kinds of insight that are recorded. Left out are model weights, which are too large, and live
 * progress reports.
 */
export type RecordableInsight = Exclude<Insight, { type: 'models' | 'clients' | 'result' }>
type PredictionsMessage = Extract<Insight, { type: 'predictions' }>

/**
 * The predictions of one model. With many classes, most cells of its confusion matrix are zero, so
 * `cells` holds only the nonzero ones, each as index * 2^16 + count.
 */
interface ModelPredictions {
  cells: Uint32Array
  strip: Predictions
}

/**
 * A worker's predictions at one evaluation, in compact form. A cell's index and count fit into 16
 * bits each, because there are at most 256 classes and 10,000 test images.
 */
export interface RecordedPredictions {
  step: number
  /** the number of classes */
  classes: number
  own: ModelPredictions
  /** null if the averaged model was not evaluated */
  averaged: ModelPredictions | null
}

/** The text that the models generated at an evaluation, from the same prompt (`beginning`). */
export interface TextSample {
  step: number
  /** the worker whose local model has generated `own` */
  rank: number
  beginning: string
  /** null if the worker's model is the averaged one */
  own: string | null
  averaged: string
  /**
   * how much each model has memorized of the run's canary, a secret planted in the training text;
   * absent if the run has none
   */
  exposure?: { own: Exposure | null; averaged: Exposure }
}

interface RecordedEvaluation {
  step: number
  /** the predictions of each worker, by rank */
  said: ReadonlyMap<number, RecordedPredictions>
  /** the size of these predictions in memory */
  bytes: number
}

/**
 * All recorded insight of one run. If it grows too large, only every second, fourth and so on of
 * the evaluations is kept, and always the last one.
 */
export interface RecordedInsight {
  /** each worker's example images (from its own shard, and the strip), by rank */
  pictures: ReadonlyMap<number, ExampleImages>
  /** ascending by step */
  evaluations: readonly RecordedEvaluation[]
  /** the stride of the kept evaluations: 1 keeps all of them, 2 every second one, and so on */
  every: number
  /** number of evaluations so far, including those that were dropped */
  count: number
  /** ascending by step; absent if the run does not train on text */
  texts?: readonly TextSample[]
}

export const EMPTY_INSIGHT: RecordedInsight = {
  pictures: new Map(),
  evaluations: [],
  every: 1,
  count: 0,
}

/** The limit for the predictions of a run. The example images do not count toward it. */
const MAX_PREDICTION_BYTES = 2_000_000

/** Returns the record with one more message from a worker. */
export function addInsightMessage(
  record: RecordedInsight,
  message: RecordableInsight,
  maxBytes = MAX_PREDICTION_BYTES,
): RecordedInsight {
  switch (message.type) {
    case 'pictures': {
      // All workers have the same test strip, so it is stored once.
      const strip = [...record.pictures.values()][0]?.strip ?? message.strip
      return {
        ...record,
        pictures: new Map(record.pictures).set(message.rank, { ...message, strip }),
      }
    }
    case 'predictions':
      return thinEvaluations(addPredictions(record, message), maxBytes)
    default:
      return message satisfies never
  }
}

function addPredictions(record: RecordedInsight, message: PredictionsMessage): RecordedInsight {
  const { evaluations, every: stride, count: evaluationCount } = record
  const index = evaluations.findLastIndex(({ step }) => step === message.step)
  if (index >= 0)
    return {
      ...record,
      evaluations: evaluations.with(index, addToEvaluation(evaluations[index], message)),
    }
  const lastEvaluation = evaluations.at(-1)
  // The message is late, and thinning has already dropped its evaluation.
  if (lastEvaluation && message.step < lastEvaluation.step) return record
  // The latest evaluation is always stored. Once a newer one arrives, it is dropped unless its
  // index is a multiple of the stride.
  const isPreviousOnStride = (evaluationCount - 1) % stride === 0
  const keptEvaluations = isPreviousOnStride ? evaluations : evaluations.slice(0, -1)
  return {
    ...record,
    evaluations: [
      ...keptEvaluations,
      addToEvaluation({ step: message.step, said: new Map(), bytes: 0 }, message),
    ],
    count: evaluationCount + 1,
  }
}

function addToEvaluation(
  { step, said: predictionsByRank }: RecordedEvaluation,
  message: PredictionsMessage,
): RecordedEvaluation {
  const { confusion, averagedConfusion, strip, averagedStrip } = message
  const own = { cells: packCells(confusion), strip: copyPredictions(strip) }
  const averaged = averagedConfusion &&
    averagedStrip && { cells: packCells(averagedConfusion), strip: copyPredictions(averagedStrip) }
  // All workers of an evaluation predict the same with the averaged model, so that is stored once.
  const sharedAveraged = [...predictionsByRank.values()].find(
    (other) => other.averaged && averaged && arePredictionsEqual(other.averaged, averaged),
  )?.averaged
  const workerPredictions = {
    step,
    classes: Math.sqrt(confusion.length),
    own,
    averaged: sharedAveraged ?? averaged,
  }
  const updatedPredictions = new Map(predictionsByRank).set(message.rank, workerPredictions)
  return { step, said: updatedPredictions, bytes: countEvaluationBytes(updatedPredictions) }
}

/**
 * Merges what two tabs have recorded of the same run, each from its own workers. Returns null if
 * neither has anything.
 */
export function mergeInsight(
  a: RecordedInsight | null,
  b: RecordedInsight | null,
): RecordedInsight | null {
  if (!a || !b) return a ?? b
  const steps = new Set([...a.evaluations, ...b.evaluations].map(({ step }) => step))
  const evaluations = [...steps]
    .sort((x, y) => x - y)
    .map((step): RecordedEvaluation => {
      const [first, second] = [a, b].map((record) =>
        record.evaluations.find((evaluation) => evaluation.step === step),
      )
      const predictionsByRank = new Map([...(first?.said ?? []), ...(second?.said ?? [])])
      return { step, said: predictionsByRank, bytes: countEvaluationBytes(predictionsByRank) }
    })
  const pictures = new Map([...a.pictures, ...b.pictures])
  const mergedRecord = {
    pictures,
    evaluations,
    every: Math.max(a.every, b.every),
    count: Math.max(a.count, b.count),
  }
  return (b.texts ?? []).reduce(
    addTextSample,
    a.texts ? { ...mergedRecord, texts: a.texts } : mergedRecord,
  )
}

/**
 * Beyond this number of text samples, every second one is dropped, except the first and the last.
 */
const MAX_TEXT_SAMPLES = 100

/** Returns the record with one more text sample, unless it already has that sample. */
export function addTextSample(record: RecordedInsight, sample: TextSample): RecordedInsight {
  const { texts = [] } = record
  if (texts.some(({ step, rank }) => step === sample.step && rank === sample.rank)) return record
  const samples = [...texts, sample].sort((a, b) => a.step - b.step || a.rank - b.rank)
  if (samples.length <= MAX_TEXT_SAMPLES) return { ...record, texts: samples }
  return {
    ...record,
    texts: samples.filter((_, i) => i === 0 || (samples.length - 1 - i) % 2 === 0),
  }
}

/** Drops every second evaluation until the rest is small enough. */
function thinEvaluations(record: RecordedInsight, maxBytes: number): RecordedInsight {
  const { evaluations, every: stride } = record
  if (evaluations.length < 3 || countPredictionBytes(record) <= maxBytes) return record
  const keptEvaluations = evaluations.filter((_, i) => i % 2 === 0 || i === evaluations.length - 1)
  return thinEvaluations({ ...record, evaluations: keptEvaluations, every: 2 * stride }, maxBytes)
}

/** Returns a worker's latest predictions up to `step`, or undefined before its first evaluation. */
export const findPredictionsAt = (
  { evaluations }: RecordedInsight,
  rank: number,
  step: number,
): RecordedPredictions | undefined =>
  evaluations
    .findLast((evaluation) => evaluation.step <= step && evaluation.said.has(rank))
    ?.said.get(rank)

/** Restores the predictions as the worker sent them. */
export function unpackPredictions({
  classes: classCount,
  own,
  averaged,
}: RecordedPredictions): JointPredictions {
  const unpackMatrix = ({ cells }: ModelPredictions) => {
    const counts = new Uint32Array(classCount * classCount)
    for (const cell of cells) counts[cell >>> 16] = cell & 0xffff
    return counts
  }
  return {
    confusion: unpackMatrix(own),
    strip: own.strip,
    averagedConfusion: averaged && unpackMatrix(averaged),
    averagedStrip: averaged?.strip ?? null,
  }
}

const NO_EXAMPLES = { images: new Uint8Array(), labels: new Uint8Array() }

/**
 * Returns the record without example images, and without generated texts, which can repeat the
 * training text. The ranks stay in `pictures`, because they say whose predictions there are.
 */
export function removeExamples({ texts, ...record }: RecordedInsight): RecordedInsight {
  const pictures = new Map<number, ExampleImages>()
  for (const [rank, images] of record.pictures)
    pictures.set(rank, { ...images, strip: NO_EXAMPLES, own: NO_EXAMPLES })
  return { ...record, pictures }
}

/** Returns the approximate size of the record in bytes. */
export function countInsightBytes(record: RecordedInsight): number {
  const stripBytes = [...record.pictures.values()][0]?.strip.images.length ?? 0
  const textBytes = sum(
    (record.texts ?? []).map(({ own, averaged }) => averaged.length + (own?.length ?? 0)),
  )
  return (
    countPredictionBytes(record) +
    stripBytes +
    textBytes +
    sum([...record.pictures.values()].map(({ own }) => own.images.length))
  )
}

const countPredictionBytes = ({ evaluations }: RecordedInsight) =>
  sum(evaluations.map(({ bytes }) => bytes))
/** Counts the predictions of the averaged model once, although all workers refer to them. */
function countEvaluationBytes(predictionsByRank: RecordedEvaluation['said']): number {
  const models = [...predictionsByRank.values()].flatMap(({ own, averaged }) =>
    averaged ? [own, averaged] : [own],
  )
  return sum([...new Set(models)].map(countModelBytes))
}

const countModelBytes = ({ cells, strip }: ModelPredictions) =>
  cells.byteLength + strip.classes.byteLength + strip.probabilities.byteLength

/** Copies the arrays, because a view would keep the whole larger buffer in memory. */
const copyPredictions = ({ classes, probabilities }: Predictions): Predictions => ({
  classes: classes.slice(),
  probabilities: probabilities.slice(),
})

/** Packs the nonzero cells of a confusion matrix, as `ModelPredictions` describes. */
const packCells = (counts: Uint32Array) =>
  Uint32Array.from(
    [...counts.keys()]
      .filter((index) => counts[index] > 0)
      .map((index) => index * 0x10000 + counts[index]),
  )

const arePredictionsEqual = (a: ModelPredictions, b: ModelPredictions) =>
  areArraysEqual(a.cells, b.cells) &&
  areArraysEqual(a.strip.classes, b.strip.classes) &&
  areArraysEqual(a.strip.probabilities, b.strip.probabilities)

const areArraysEqual = (a: ArrayLike<number>, b: ArrayLike<number>) => {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
