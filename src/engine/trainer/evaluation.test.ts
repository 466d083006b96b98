// @module-tag long

import { describe, expect, it } from 'vitest'
import type { Algorithm } from '../algorithms/types.ts'
import { openBackend } from '../backends/index.ts'
import type { BackendName } from '../backends/types.ts'
import { buildAllWindowsBatch, PASSAGE_BYTES, textFormat } from '../data/passages.ts'
import { shapes10 } from '../data/shapes10.ts'
import { loadEvaluationSet } from '../data/shard.ts'
import { buildNormalizationTable, normalizeImages } from '../data/stored-images.ts'
import { buildModel } from '../models/index.ts'
import { initialParameters } from '../models/initialize.ts'
import type { Communicator, SentBytes } from './communicator.ts'
import { Drift } from './drift.ts'
import { Evaluator, type JointEvaluation } from './evaluation.ts'
import { type Predictions, sampleBalanced } from './insight.ts'
import { evaluateViews } from './test-time-augmentation.ts'

const IMAGES = 70
const CLASSES = 10
const model = buildModel('cnn', { ...shapes10.manifest, classes: CLASSES })
const table = buildNormalizationTable(shapes10.manifest)

/**
 * Creates communicators for `size` workers in this process, which can only average. They report the
 * lengths of the averaged arrays.
 */
function together(
  size: number,
  tell: (lengths: number[]) => void,
): Pick<Communicator, 'rank' | 'size' | 'average'>[] {
  let waiting: { values: Float32Array[]; resolve: () => void }[] = []
  return Array.from({ length: size }, (_, rank) => ({
    rank,
    size,
    average: (arrays) =>
      new Promise((resolve) => {
        waiting.push({ values: arrays.map(({ values }) => values), resolve })
        if (waiting.length < size) return
        const all = waiting
        tell(all[0].values.map(({ length }) => length))
        waiting = []
        all[0].values.forEach((first, a) => {
          const mean = first.map(
            (_, i) => all.reduce((sum, { values }) => sum + values[a][i], 0) / size,
          )
          for (const { values } of all) values[a].set(mean)
        })
        for (const { resolve } of all) resolve()
      }),
  }))
}

/**
 * Evaluates workers whose models have different seeds, in a run that began with the model of seed
 * 1.
 */
async function evaluated(
  name: BackendName,
  seeds: number[],
  sent: SentBytes | null = null,
  mostAlone?: number,
  { splitsLocalTests = false, maxSplitExamples = IMAGES } = {},
) {
  const backend = await openBackend({
    name,
    reason: 'a test',
    adapter: null,
    hardware: false,
    selfTest: null,
  })
  const test = await loadEvaluationSet(shapes10, {
    testImages: IMAGES,
    trainImages: 10,
    heldOutImages: 0,
  })
  const strip = sampleBalanced(test.labels, 12, 1)
  const start = initialParameters(model, 1)
  const workers = seeds.map((seed) => {
    const runner = backend.runner(model)
    const x = runner.space.zeros()
    x.write(initialParameters(model, seed))
    return {
      runner,
      x,
      evaluator: new Evaluator({
        runner,
        test,
        table,
        classes: CLASSES,
        strip,
        initialModel: start,
        maxLocalExamples: mostAlone,
        splitsLocalTests,
        maxSplitExamples,
      }),
    }
  })
  const averaged: number[] = []
  const communicators = together(seeds.length, (lengths) => averaged.push(...lengths))
  const results = await Promise.all(
    workers.map(({ x, evaluator }, rank) =>
      evaluator.evaluate(
        { model: x } as unknown as Algorithm,
        communicators[rank] as unknown as Communicator,
        { sentBytes: sent },
      ),
    ),
  )
  return { test, strip, workers, results: results.map(ofImages), averaged }
}

function ofImages({ predictions, ...others }: JointEvaluation) {
  if (!predictions) throw new TypeError('expected predictions for images')
  return { ...others, predictions }
}

const sum = (values: Iterable<number>) => [...values].reduce((a, b) => a + b, 0)
const diagonal = (confusion: Uint32Array) =>
  confusion.filter((_, cell) => cell % (CLASSES + 1) === 0)

const labelsOf = (logits: Float32Array) =>
  Array.from({ length: logits.length / CLASSES }, (_, i) => {
    const own = logits.subarray(i * CLASSES, (i + 1) * CLASSES)
    return own.indexOf(Math.max(...own))
  })

it('averages the logits of an image and its mirror image, which changes nothing for symmetrical images', async () => {
  const backend = await openBackend({
    name: 'simd',
    reason: 'a test',
    adapter: null,
    hardware: false,
    selfTest: null,
  })
  const runner = backend.runner(model)
  const x = runner.space.zeros()
  x.write(initialParameters(model, 1))
  const { images: bytes, labels } = await loadEvaluationSet(shapes10, {
    testImages: 8,
    trainImages: 10,
    heldOutImages: 0,
  })
  const batchOf = (bytes: Uint8Array, crops = new Int8Array(24)) => ({
    images: { bytes, crops, table },
    labels,
  })
  const symmetrical = bytes.map((_, i) => {
    const column = Math.floor(i / 3) % 32
    return bytes[i + 3 * (Math.min(column, 31 - column) - column)]
  })
  const two = { count: 2, canFlip: true } as const
  const plain = await runner.evaluate(x, batchOf(symmetrical))
  const both = await evaluateViews(runner, x, batchOf(symmetrical), two)
  expect(both.predictions).toEqual(plain.predictions)
  expect(both.lossSum).toBeCloseTo(plain.lossSum, 4)
  const [straight, turned] = [
    new Int8Array(24),
    new Int8Array(24).map((_, i) => Number(i % 3 === 2)),
  ]
  const [a, b] = [
    await evaluateViews(runner, x, batchOf(bytes, straight), two),
    await evaluateViews(runner, x, batchOf(bytes, turned), two),
  ]
  expect(a).toEqual(b)
  expect(a.lossSum).not.toBeCloseTo((await runner.evaluate(x, batchOf(bytes))).lossSum, 4)
  // With six views, half of what counts is the image itself.
  const six = await evaluateViews(runner, x, batchOf(bytes), { count: 6, canFlip: false })
  const logitsAt = (by: number, flags: number) =>
    runner.logits(
      x,
      batchOf(
        bytes,
        Int8Array.from({ length: 24 }, (_, i) => (i % 3 === 2 ? flags : by)),
      ),
      'evaluation',
    )
  const [middle, up, down] = [
    Float32Array.from(await logitsAt(0, 0)),
    Float32Array.from(await logitsAt(-1, 2)),
    Float32Array.from(await logitsAt(1, 2)),
  ]
  const mean = middle.map((value, i) => value / 2 + (up[i] + down[i]) / 4)
  expect([...six.predictions]).toEqual(labelsOf(mean))
  x.dispose()
  runner.dispose()
})

describe.each<BackendName>(['simd', 'wasm'])('what is evaluated together, on %s', (name) => {
  it('a confusion matrix has every image once, in the row of its class, and the right ones on its diagonal', async () => {
    const { test, results } = await evaluated(name, [1, 2, 3])
    const rows = (confusion: Uint32Array | null) =>
      Array.from({ length: CLASSES }, (_, label) =>
        sum((confusion ?? new Uint32Array()).subarray(label * CLASSES, (label + 1) * CLASSES)),
      )
    const perClass = Array.from(
      { length: CLASSES },
      (_, label) => test.labels.filter((own) => own === label).length,
    )
    for (const { scores, predictions } of results) {
      expect(rows(predictions.confusion)).toEqual(perClass)
      expect(rows(predictions.averagedConfusion)).toEqual(perClass)
      expect(sum(diagonal(predictions.confusion)) / IMAGES).toBe(scores.accuracy)
      expect(sum(diagonal(predictions.averagedConfusion ?? new Uint32Array())) / IMAGES).toBe(
        scores.averagedAccuracy,
      )
      expect(predictions.averagedConfusion).toEqual(results[0].predictions.averagedConfusion)
    }
    expect(results[1].predictions.confusion).not.toEqual(results[0].predictions.confusion)
  })

  it('a model that all workers have is not sent, and is the averaged one to the last bit', async () => {
    const [same, different, alone] = [
      await evaluated(name, [1, 1, 1]),
      await evaluated(name, [1, 1, 2]),
      await evaluated(name, [1]),
    ]
    expect(Math.max(...same.averaged)).toBeLessThan(200)
    expect(different.averaged.filter((length) => length >= 200)).toEqual([model.size])
    for (const { scores, predictions, averaged } of [...same.results, ...alone.results]) {
      expect(averaged?.parameters).toEqual(initialParameters(model, 1))
      expect(scores.consensusDistance).toBe(0)
      expect(scores.averagedAccuracy).toBe(scores.accuracy)
      expect(predictions.averagedStrip).toEqual(predictions.strip)
    }
  })

  it('with split tests, equal local models have the averaged one’s confusion between them', async () => {
    const { results } = await evaluated(name, [1, 1, 1], null, 10, { splitsLocalTests: true })
    expect(results.map(({ scores }) => scores.examples)).toEqual([23, 23, 24])
    const [{ predictions }] = results
    const summed = predictions.confusion.map((_, cell) =>
      sum(results.map((result) => result.predictions.confusion[cell])),
    )
    expect(summed).toEqual(predictions.averagedConfusion)

    const extended = await evaluated(name, [1, 1, 1], null, 50, { splitsLocalTests: true })
    expect(extended.results.map(({ scores }) => scores.examples)).toEqual([50, 50, 50])
  })

  it('with a sample of each part, the averaged model is also scored on exactly that sample', async () => {
    const options = { splitsLocalTests: true, maxSplitExamples: 45 }
    const { results } = await evaluated(name, [1, 1, 1], null, 10, options)
    for (const { scores } of results) {
      expect(scores).toMatchObject({ examples: 15, averagedExamples: IMAGES })
      expect(scores.averagedAccuracyOnSample).toBe(scores.accuracy)
    }
    expect(results.some(({ scores }) => scores.accuracy !== scores.averagedAccuracy)).toBe(true)
  })

  it('reports each model’s distance from the mean and from the initial model', async () => {
    const { results } = await evaluated(name, [1, 1, 2])
    const scores = results.map(({ scores }) => scores)
    const squares = scores.map(({ distanceToMean }) => Number(distanceToMean) ** 2)
    expect(Math.sqrt(sum(squares) / 3)).toBeCloseTo(Number(scores[0].consensusDistance), 4)
    const [a, b] = [1, 2].map((seed) => initialParameters(model, seed))
    const between = Math.hypot(...a.map((value, i) => value - b[i]))
    const thirds = scores.map(({ distanceToMean }) =>
      Math.round((3 * Number(distanceToMean)) / between),
    )
    expect(thirds).toEqual([1, 1, 2])
    expect(scores.map(({ distanceFromStart }) => distanceFromStart)).toEqual([
      0,
      0,
      expect.closeTo(between, 3),
    ])
  })

  it('the averaged model is left out, by all workers, where evaluations would send more than a tenth of what training does', async () => {
    // This counts the current evaluation and the last one. In each, both workers send half of their
    // model and half of the mean.
    const payload = 10 * 2 * 4 * model.size
    const { results } = await evaluated(name, [1, 2], { payload, framing: 0, control: 0 })
    expect(results.map(({ averaged }) => averaged?.parameters.length)).toEqual([
      model.size,
      model.size,
    ])
    const { results: dear, averaged } = await evaluated(name, [1, 2], {
      payload,
      framing: 0,
      control: 100,
    })
    expect(Math.max(...averaged)).toBeLessThan(200)
    for (const [i, { scores, predictions, averaged }] of dear.entries()) {
      expect(averaged).toBeNull()
      expect(scores).toMatchObject({
        accuracy: results[i].scores.accuracy,
        averagedAccuracy: null,
        distanceToMean: null,
        drift: null,
      })
      expect(scores.distanceFromStart).toBe(results[i].scores.distanceFromStart)
      expect(predictions).toEqual({
        ...results[i].predictions,
        averagedConfusion: null,
        averagedStrip: null,
      })
    }
    const same = await evaluated(name, [1, 1], { payload: 0, framing: 0, control: 100 })
    expect(same.results[0].scores.averagedAccuracy, 'it is not sent').not.toBeNull()
  })

  it('the strip of sample images shows the predictions of each model', async () => {
    const { test, strip, workers, results } = await evaluated(name, [1, 2])
    const [{ runner }] = workers
    const bytes = Uint8Array.from(
      strip.flatMap((position) => [
        ...test.images.subarray(position * 3072, (position + 1) * 3072),
      ]),
    )
    const images = normalizeImages(
      { bytes, crops: new Int8Array(strip.length * 3), table },
      model.imageShape,
    )
    const expectSaid = async (at: Float32Array | null, said: Predictions | null) => {
      if (!at || !said) throw new Error('the averaged model was not evaluated')
      const x = runner.space.zeros()
      x.write(at)
      const logits = await runner.logits(
        x,
        { images, labels: new Uint8Array(strip.length) },
        'evaluation',
      )
      strip.forEach((_, i) => {
        const own = logits.subarray(i * CLASSES, (i + 1) * CLASSES)
        expect(said.classes[i]).toBe(own.indexOf(Math.max(...own)))
        const whole = sum(own.map((logit) => Math.exp(logit)))
        expect(said.probabilities[i]).toBeCloseTo(Math.exp(Math.max(...own)) / whole, 5)
      })
    }
    await expectSaid(initialParameters(model, 1), results[0].predictions.strip)
    await expectSaid(initialParameters(model, 2), results[1].predictions.strip)
    for (const { averaged, predictions } of results)
      await expectSaid(averaged?.parameters ?? null, predictions.averagedStrip)
  })
})

describe('drift', () => {
  const zero = new Float32Array(2)
  const from = (drift: Drift) => drift.measure(zero, zero, 2)

  it('is the cosine between a worker’s update and the mean update', () => {
    const [same, aside, against] = [new Drift(), new Drift(), new Drift()]
    expect([same, aside, against].map(from)).toEqual([null, null, null])
    const mean = Float32Array.of(3, 0)
    expect(same.measure(Float32Array.of(5, 0), mean, 2)).toBe(1)
    expect(aside.measure(Float32Array.of(3, 4), mean, 2)).toBeCloseTo(0.6)
    expect(against.measure(Float32Array.of(-1, 0), mean, 2)).toBe(-1)
    // Updates are measured from the previous evaluation, not from the start.
    expect(aside.measure(Float32Array.of(3, 5), Float32Array.of(3, 1), 2)).toBe(1)
  })

  it('is null without an update, and after a worker has left', () => {
    const drift = new Drift()
    from(drift)
    expect(drift.measure(Float32Array.of(1, 0), zero, 2)).toBeNull()
    expect(drift.measure(Float32Array.of(2, 0), Float32Array.of(1, 0), 1)).toBeNull()
    expect(drift.measure(Float32Array.of(3, 0), Float32Array.of(2, 0), 1)).toBe(1)
  })
})

describe('text', () => {
  const gpt = buildModel('gpt-tiny', { imageShape: textFormat.imageShape, classes: 2 })
  const images = new TextEncoder()
    .encode('We, the people. '.repeat(65))
    .subarray(0, 4 * PASSAGE_BYTES)
  const test = { images, labels: Uint8Array.from([0, 1, 1, 0]) }

  it('is evaluated per byte, for local and averaged models, with the accuracy of each author', async () => {
    const backend = await openBackend({
      name: 'simd',
      reason: 'a test',
      adapter: null,
      hardware: false,
      selfTest: null,
    })
    const communicators = together(2, () => {})
    const results = await Promise.all(
      communicators.map((communicator) => {
        const runner = backend.runner(gpt)
        const x = runner.space.zeros()
        x.write(initialParameters(gpt, 5))
        const evaluator = new Evaluator({
          runner,
          test,
          table: buildNormalizationTable(textFormat),
          classes: 2,
          strip: [0, 1],
        })
        return evaluator.evaluate(
          { model: x } as unknown as Algorithm,
          communicator as unknown as Communicator,
        )
      }),
    )
    const runner = backend.runner(gpt)
    const x = runner.space.zeros()
    x.write(initialParameters(gpt, 5))
    const rightOf = await Promise.all(
      [0, 1, 2, 3].map(async (passage) => {
        const batch = buildAllWindowsBatch(
          images.subarray(passage * PASSAGE_BYTES, (passage + 1) * PASSAGE_BYTES),
          64,
        )
        const { predictions, lossSum } = await runner.evaluate(x, batch)
        return { right: batch.labels.filter((byte, i) => byte === predictions[i]).length, lossSum }
      }),
    )
    const share = (...passages: number[]) =>
      sum(passages.map((passage) => rightOf[passage].right)) / (passages.length * 256)
    for (const { scores, predictions } of results) {
      expect(predictions).toBeNull()
      expect(scores.accuracy).toBe(share(0, 1, 2, 3))
      expect(scores.classAccuracy).toEqual([share(0, 3), share(1, 2)])
      expect(scores.averagedClassAccuracy).toEqual(scores.classAccuracy)
      expect(scores.loss).toBeCloseTo(sum(rightOf.map(({ lossSum }) => lossSum)) / 1_024, 5)
      expect(scores.averagedLoss).toBeCloseTo(scores.loss, 5)
    }
  })
})

it.each([[[1]], [[1, 2]]])(
  'tests local models on fewer images if asked, but never the averaged one or the strip (seeds %j)',
  async (seeds) => {
    const [[whole], [brief]] = [
      (await evaluated('simd', seeds)).results,
      (await evaluated('simd', seeds, null, 10)).results,
    ]
    const countOf = (confusion: Uint32Array) => confusion.reduce((sum, count) => sum + count, 0)
    expect([whole, brief].map(({ predictions }) => countOf(predictions.confusion))).toEqual([
      IMAGES,
      10,
    ])
    expect(brief.predictions.averagedConfusion).toEqual(whole.predictions.averagedConfusion)
    expect(brief.predictions.strip).toEqual(whole.predictions.strip)
  },
)
