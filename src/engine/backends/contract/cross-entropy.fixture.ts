import { describe, expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { computeNumericalGradient, expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'

type Values = ArrayLike<number>

const random = randomStream(1, 'cross-entropy')

/** Returns log sum exp(logits) - (logit of the label) for each image. */
function crossEntropy(logits: Values, labels: number[]): number[] {
  const classes = logits.length / labels.length
  return labels.map((label, n) => {
    const own = Array.from({ length: classes }, (_, c) => logits[n * classes + c])
    return Math.log(own.reduce((sum, value) => sum + Math.exp(value), 0)) - own[label]
  })
}

/**
 * Returns the cross-entropy of each image with a label that gives a share of itself to all classes
 * alike.
 */
function smoothed(logits: Values, labels: number[], share: number): number[] {
  const classes = logits.length / labels.length
  const ofClass = Array.from({ length: classes }, (_, c) =>
    crossEntropy(logits, new Array(labels.length).fill(c)),
  )
  return labels.map((label, n) =>
    ofClass.reduce(
      (sum, losses) => sum + (share / classes) * losses[n],
      (1 - share) * ofClass[label][n],
    ),
  )
}

/** Compares the kernel of cross-entropy with float64, for both usual and unusual sizes. */
export function describeCrossEntropyContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  async function run(values: Float32Array, labels: number[], smoothing = 0) {
    const batch = labels.length
    const trial = new Trial(target)
    const [logits, results, dLogits] = [
      trial.input(values),
      trial.output(3 * batch),
      trial.output(values.length),
    ]
    const outcome = await trial.run(
      [
        {
          op: 'cross-entropy',
          rows: batch,
          classes: values.length / batch,
          smoothing,
          logits,
          results,
          dLogits,
        },
      ],
      labels,
    )
    const column = (which: number) => outcome.of(results).filter((_, i) => i % 3 === which)
    return {
      losses: column(0),
      predictions: [...column(1)],
      probabilities: column(2),
      dLogits: outcome.of(dLogits),
    }
  }

  describe('cross-entropy', () => {
    it.each([
      [1, 10, 0],
      [3, 7, 0.2],
      [70, 2, 0],
    ])(
      'computes the loss, prediction and confidence for %i images in %i classes, and the gradient with label smoothing %f',
      async (batch, classes, smoothing) => {
        const logits = noise(random, batch * classes).map((value) => 4 * value)
        const labels = Array.from({ length: batch }, () => random.integer(classes))
        const { losses, predictions, probabilities, dLogits } = await run(logits, labels, smoothing)
        expectClose(losses, crossEntropy(logits, labels), 'losses')
        expectClose(
          dLogits,
          computeNumericalGradient(
            (at) => smoothed(at, labels, smoothing),
            logits,
            new Float64Array(batch).fill(1 / batch),
          ),
          'gradient',
        )
        const expected = labels.map((_, n) => {
          const own = logits.subarray(n * classes, (n + 1) * classes)
          return own.indexOf(Math.max(...own))
        })
        expect(predictions).toEqual(expected)
        // With the prediction as its label, an image's cross-entropy is -log of the predicted
        // probability.
        expectClose(
          probabilities,
          crossEntropy(logits, expected).map((loss) => Math.exp(-loss)),
          'probabilities',
        )
      },
    )

    it('predicts the first of tied logits, and stays finite for large logits', async () => {
      const { losses, predictions, probabilities, dLogits } = await run(
        Float32Array.of(1, 1, 0, 1, 1, 0, 1000, 0, -1000),
        [0, 1, 1],
      )
      expect(predictions).toEqual([0, 0, 0])
      const even = Math.log(2 + Math.exp(-1))
      expectClose(losses, [even, even, 1000], 'losses')
      expectClose(probabilities, [Math.exp(-even), Math.exp(-even), 1], 'probabilities')
      expect([...dLogits.subarray(6)]).toEqual([Math.fround(1 / 3), Math.fround(-1 / 3), 0])
    })
  })
}
