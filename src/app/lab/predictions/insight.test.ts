import * as fc from 'fast-check'
import { beforeEach, describe, expect, it } from 'vitest'
import { Confusion, computeCellShare } from '../../record/predictions/confusion.ts'
import {
  addInsightMessage,
  addTextSample,
  countInsightBytes,
  EMPTY_INSIGHT,
  findPredictionsAt,
  mergeInsight,
  type RecordableInsight,
  type RecordedInsight,
  unpackPredictions,
} from '../../record/predictions/recorded-insight.ts'
import { addGeneratedText, addInsight, findInsight } from './insight-store.ts'

const pictures = (rank: number): RecordableInsight => {
  const two = { images: Uint8Array.of(1, 2), labels: Uint8Array.of(0, 1) }
  return { type: 'pictures', rank, strip: two, own: two }
}
const predictions = (rank: number, step: number, confusion = Uint32Array.of(3, 0, step, rank)) =>
  ({
    type: 'predictions',
    rank,
    step,
    confusion,
    averagedConfusion: Uint32Array.of(step, 0, 0, 10_000),
    strip: { classes: Uint8Array.of(rank, 1), probabilities: Float32Array.of(0.5, 0.25) },
    averagedStrip: { classes: Uint8Array.of(1, 0), probabilities: Float32Array.of(0.125, 1) },
  }) satisfies RecordableInsight
const said = (insight: RecordedInsight, rank: number, step: number) =>
  findPredictionsAt(insight, rank, step)?.step
const recorded = (insights: RecordableInsight[], maxBytes?: number) =>
  insights.reduce((insight, next) => addInsightMessage(insight, next, maxBytes), EMPTY_INSIGHT)

describe('the insight from a training thread', () => {
  beforeEach(() => addInsight('a', pictures(0)))

  it('is stored unchanged by worker and step', () => {
    const original = [predictions(1, 10), predictions(0, 10), predictions(1, 20)]
    for (const insight of original) addInsight('a', insight)
    const insight = findInsight('a') ?? EMPTY_INSIGHT
    expect([...insight.pictures.keys()]).toEqual([0])
    expect([
      said(insight, 0, 9),
      said(insight, 0, 99),
      said(insight, 1, 19),
      said(insight, 1, 20),
    ]).toEqual([undefined, 10, 10, 20])
    for (const { type: _, rank, step, ...all } of original) {
      const recordedPredictions = findPredictionsAt(insight, rank, step)
      expect(recordedPredictions && unpackPredictions(recordedPredictions)).toEqual(all)
    }
  })

  it('is discarded when another run is shown', () => {
    addInsight('a', predictions(0, 10))
    addInsight('b', pictures(2))
    expect(findInsight('a')).toBeNull()
    expect([...(findInsight('b')?.pictures.keys() ?? [])]).toEqual([2])
    expect(findInsight('b')?.evaluations).toEqual([])
  })

  it('restores every cell of a confusion matrix', async () => {
    const counts = fc.array(fc.integer({ min: 0, max: 10_000 }), { minLength: 49, maxLength: 49 })
    await fc.assert(
      fc.property(counts, (cells) => {
        const confusion = Uint32Array.from(cells)
        const recordedPredictions = findPredictionsAt(
          recorded([predictions(0, 1, confusion)]),
          0,
          1,
        )
        expect(
          recordedPredictions &&
            unpackPredictions({ ...recordedPredictions, averaged: recordedPredictions.own })
              .averagedConfusion,
        ).toEqual(confusion)
      }),
    )
  })

  it('merges with that of another page, and merging again changes nothing', () => {
    const [a, b] = [
      recorded([pictures(0), predictions(0, 10)]),
      recorded([pictures(1), predictions(1, 10), predictions(1, 20)]),
    ]
    expect([mergeInsight(null, a), mergeInsight(a, null), mergeInsight(null, null)]).toEqual([
      a,
      a,
      null,
    ])
    for (const joined of [mergeInsight(a, b), mergeInsight(mergeInsight(a, b), b)]) {
      if (!joined) throw new Error('nothing')
      expect([...joined.pictures.keys()]).toEqual([0, 1])
      expect(joined.evaluations.map(({ step }) => step)).toEqual([10, 20])
      expect([said(joined, 0, 20), said(joined, 1, 10), said(joined, 1, 20)]).toEqual([10, 10, 20])
      expect(countInsightBytes(joined)).toBeGreaterThan(countInsightBytes(b))
      expect(countInsightBytes(joined)).toBeLessThanOrEqual(
        countInsightBytes(a) + countInsightBytes(b),
      )
    }
  })

  const sample = (step: number, rank: number) => ({
    step,
    rank,
    beginning: 'We ',
    own: null,
    averaged: `text ${step}`,
  })

  it('holds the generated texts once per evaluation, whichever page they come from', () => {
    for (const each of [sample(20, 0), sample(10, 0), sample(10, 0)]) addGeneratedText('a', each)
    addGeneratedText('b', sample(30, 0))
    const own = findInsight('a') ?? EMPTY_INSIGHT
    expect(own.texts).toEqual([sample(10, 0), sample(20, 0)])
    const other = addTextSample(recorded([pictures(1)]), sample(10, 1))
    expect(mergeInsight(own, other)?.texts).toEqual([sample(10, 0), sample(10, 1), sample(20, 0)])
    expect(mergeInsight(recorded([pictures(0)]), other)?.texts).toEqual([sample(10, 1)])
  })

  it('keeps at most a hundred samples of text of a long run, with the first and the last', () => {
    let insight = recorded([pictures(0)])
    for (let step = 1; step <= 2_000; step++) {
      insight = addTextSample(insight, sample(step, 0))
      expect(insight.texts?.at(-1)?.step).toBe(step)
      expect(insight.texts?.length).toBeLessThanOrEqual(100)
    }
    expect(insight.texts?.[0].step).toBe(1)
  })

  it('is thinned to equal distances and the last evaluation where it would be too large', () => {
    const evaluation = countInsightBytes(recorded([predictions(0, 1), predictions(1, 1)]))
    for (let count = 3; count < 40; count++) {
      const insights = Array.from({ length: count }, (_, i) => [
        predictions(0, 10 * i),
        predictions(1, 10 * i),
      ]).flat()
      const insight = recorded(insights, 6 * evaluation)
      expect(countInsightBytes(insight)).toBeLessThanOrEqual(6 * evaluation)
      const places = insight.evaluations.map(({ step }) => step / 10)
      expect(places.at(-1)).toBe(count - 1)
      expect(places.slice(0, -1)).toEqual(places.slice(0, -1).map((_, i) => i * insight.every))
      expect(places.length).toBeGreaterThan(Math.min(count, 6) / 2)
      expect(insight.evaluations.every(({ said }) => said.size === 2)).toBe(true)
    }
  })
})

describe('Confusion', () => {
  const confusion = new Confusion(Uint32Array.of(6, 2, 0, 1, 3, 4, 0, 0, 0))

  it('describes each cell with the number of images of its class', () => {
    expect(confusion.at(1, 2)).toEqual({ actual: 1, predicted: 2, count: 4, total: 8 })
    expect(computeCellShare(confusion.at(1, 2))).toBe(0.5)
    expect(computeCellShare(confusion.at(2, 0))).toBe(0)
  })

  it('finds the worst mistakes', () => {
    expect(
      confusion.listTopMistakes(2).map(({ actual, predicted }) => [actual, predicted]),
    ).toEqual([
      [1, 2],
      [0, 1],
    ])
    expect(confusion.listTopMistakes(9)).toHaveLength(3)
  })
})
