import {
  type Exposure,
  type Insight,
  type JointPredictions,
  type Predictions,
  sum,
} from '../../../engine/index.ts'

export type ShownPictures = Extract<Insight, { type: 'pictures' }>
/**
 * Insight that is recorded. Models are too large for that, and the progress of a round is soon
 * over.
 */
export type KeptInsight = Exclude<Insight, { type: 'models' | 'clients' }>
type Said = Extract<Insight, { type: 'predictions' }>

/**
 * The predictions of one model. With many classes, most cells of a confusion matrix are zero, so
 * only the others are stored, as index * 2^16 + count.
 */
interface Judgement {
  cells: Uint32Array
  strip: Predictions
}

/**
 * A worker's predictions at one evaluation, in compact form. There are at most 2^8 classes and
 * 10,000 test images.
 */
export interface RecordedPredictions {
  step: number
  classes: number
  own: Judgement
  /** null if the averaged model was not evaluated */
  averaged: Judgement | null
}

/** What the models of an evaluation have written, all from the same beginning. */
export interface TextSample {
  step: number
  /** the worker whose local model this is about */
  rank: number
  beginning: string
  /** null if the worker's model is the averaged one */
  own: string | null
  averaged: string
  /** how much the same models give away of the run's secret; absent if it has none */
  exposure?: { own: Exposure | null; averaged: Exposure }
}

interface Evaluation {
  step: number
  /** by rank */
  said: ReadonlyMap<number, RecordedPredictions>
  bytes: number
}

/**
 * Everything that a training worker has shown of one run. If it is too much, only every second,
 * fourth and so on of the evaluations is kept, and the last one.
 */
export interface RecordedInsight {
  /** by rank */
  pictures: ReadonlyMap<number, ShownPictures>
  /** ascending by step */
  evaluations: readonly Evaluation[]
  /** one in `every` evaluations is kept */
  every: number
  /** number of evaluations so far, including those that were dropped */
  count: number
  /** ascending by step; absent if the run learns images */
  texts?: readonly TextSample[]
}

export const noInsight: RecordedInsight = {
  pictures: new Map(),
  evaluations: [],
  every: 1,
  count: 0,
}

/** Most bytes for the predictions of a run. The pictures are not counted. */
const MAX_BYTES = 2_000_000

/** Returns the insight with one more message from the training worker. */
export function withInsight(
  before: RecordedInsight,
  insight: KeptInsight,
  maxBytes = MAX_BYTES,
): RecordedInsight {
  switch (insight.type) {
    case 'pictures': {
      // All workers have the same strip, so it is stored once.
      const strip = [...before.pictures.values()][0]?.strip ?? insight.strip
      return {
        ...before,
        pictures: new Map(before.pictures).set(insight.rank, { ...insight, strip }),
      }
    }
    case 'predictions':
      return thinned(withPredictions(before, insight), maxBytes)
    default:
      return insight satisfies never
  }
}

function withPredictions(before: RecordedInsight, insight: Said): RecordedInsight {
  const { evaluations, every, count } = before
  const at = evaluations.findLastIndex(({ step }) => step === insight.step)
  if (at >= 0)
    return { ...before, evaluations: evaluations.with(at, extended(evaluations[at], insight)) }
  const last = evaluations.at(-1)
  // This evaluation has been dropped.
  if (last && insight.step < last.step) return before
  const stay = (count - 1) % every === 0 ? evaluations : evaluations.slice(0, -1)
  return {
    ...before,
    evaluations: [...stay, extended({ step: insight.step, said: new Map(), bytes: 0 }, insight)],
    count: count + 1,
  }
}

function extended({ step, said }: Evaluation, insight: Said): Evaluation {
  const { confusion, averagedConfusion, strip, averagedStrip } = insight
  const own = { cells: cellsOf(confusion), strip: copyOf(strip) }
  const averaged = averagedConfusion &&
    averagedStrip && { cells: cellsOf(averagedConfusion), strip: copyOf(averagedStrip) }
  // All workers of an evaluation predict the same with the averaged model, so that is stored once.
  const known = [...said.values()].find(
    (other) => other.averaged && averaged && isSame(other.averaged, averaged),
  )?.averaged
  const spoken = { step, classes: Math.sqrt(confusion.length), own, averaged: known ?? averaged }
  const all = new Map(said).set(insight.rank, spoken)
  return { step, said: all, bytes: saidBytes(all) }
}

/**
 * Combines what two pages have shown of the same run, each of its own workers; null if neither has
 * anything.
 */
export function joinedInsight(
  a: RecordedInsight | null,
  b: RecordedInsight | null,
): RecordedInsight | null {
  if (!a || !b) return a ?? b
  const steps = new Set([...a.evaluations, ...b.evaluations].map(({ step }) => step))
  const evaluations = [...steps]
    .sort((x, y) => x - y)
    .map((step): Evaluation => {
      const [first, second] = [a, b].map((insight) =>
        insight.evaluations.find((evaluation) => evaluation.step === step),
      )
      const said = new Map([...(first?.said ?? []), ...(second?.said ?? [])])
      return { step, said, bytes: saidBytes(said) }
    })
  const pictures = new Map([...a.pictures, ...b.pictures])
  const joined = {
    pictures,
    evaluations,
    every: Math.max(a.every, b.every),
    count: Math.max(a.count, b.count),
  }
  return (b.texts ?? []).reduce(withText, a.texts ? { ...joined, texts: a.texts } : joined)
}

/**
 * More samples of text than anybody reads. With more, every second one is dropped, but neither the
 * first nor the last.
 */
const MAX_TEXTS = 100

/** Returns the insight with one more sample of text, unless it has that already. */
export function withText(before: RecordedInsight, sample: TextSample): RecordedInsight {
  const { texts = [] } = before
  if (texts.some(({ step, rank }) => step === sample.step && rank === sample.rank)) return before
  const all = [...texts, sample].sort((a, b) => a.step - b.step || a.rank - b.rank)
  return {
    ...before,
    texts:
      all.length > MAX_TEXTS
        ? all.filter((_, i) => i === 0 || (all.length - 1 - i) % 2 === 0)
        : all,
  }
}

/** Drops every second evaluation until the rest is small enough. */
function thinned(insight: RecordedInsight, maxBytes: number): RecordedInsight {
  const { evaluations, every } = insight
  if (evaluations.length < 3 || predictionBytes(insight) <= maxBytes) return insight
  const stay = evaluations.filter((_, i) => i % 2 === 0 || i === evaluations.length - 1)
  return thinned({ ...insight, evaluations: stay, every: 2 * every }, maxBytes)
}

/** A worker's latest predictions at `step`; undefined before its first evaluation. */
export const saidAt = (
  { evaluations }: RecordedInsight,
  rank: number,
  step: number,
): RecordedPredictions | undefined =>
  evaluations
    .findLast((evaluation) => evaluation.step <= step && evaluation.said.has(rank))
    ?.said.get(rank)

/** Restores the predictions as the worker sent them. */
export function predictionsOf({ classes, own, averaged }: RecordedPredictions): JointPredictions {
  const matrix = ({ cells }: Judgement) => {
    const counts = new Uint32Array(classes * classes)
    for (const cell of cells) counts[cell >>> 16] = cell & 0xffff
    return counts
  }
  return {
    confusion: matrix(own),
    strip: own.strip,
    averagedConfusion: averaged && matrix(averaged),
    averagedStrip: averaged?.strip ?? null,
  }
}

/** Approximate size of the stored insight. */
export function insightBytes(insight: RecordedInsight): number {
  const strip = [...insight.pictures.values()][0]?.strip.images.length ?? 0
  const texts = sum(
    (insight.texts ?? []).map(({ own, averaged }) => averaged.length + (own?.length ?? 0)),
  )
  return (
    predictionBytes(insight) +
    strip +
    texts +
    sum([...insight.pictures.values()].map(({ own }) => own.images.length))
  )
}

const predictionBytes = ({ evaluations }: RecordedInsight) =>
  sum(evaluations.map(({ bytes }) => bytes))
const saidBytes = (said: Evaluation['said']) =>
  sum(
    [
      ...new Set(
        [...said.values()].flatMap(({ own, averaged }) => (averaged ? [own, averaged] : [own])),
      ),
    ].map(bytesOf),
  )
const bytesOf = ({ cells, strip }: Judgement) =>
  cells.byteLength + strip.classes.byteLength + strip.probabilities.byteLength

/** Copies the arrays, because a view would keep the whole larger buffer in memory. */
const copyOf = ({ classes, probabilities }: Predictions): Predictions => ({
  classes: classes.slice(),
  probabilities: probabilities.slice(),
})

const cellsOf = (counts: Uint32Array) =>
  Uint32Array.from(
    [...counts.keys()]
      .filter((index) => counts[index] > 0)
      .map((index) => index * 0x10000 + counts[index]),
  )

const isSame = (a: Judgement, b: Judgement) =>
  isEqual(a.cells, b.cells) &&
  isEqual(a.strip.classes, b.strip.classes) &&
  isEqual(a.strip.probabilities, b.strip.probabilities)

const isEqual = (a: ArrayLike<number>, b: ArrayLike<number>) => {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
