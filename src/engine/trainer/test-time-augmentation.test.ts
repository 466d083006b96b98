// @module-tag long

import { expect, it, onTestFinished } from 'vitest'
import { createBenchBatch } from '../../extras/measure/device/device-speed.ts'
import { openSimdBackend } from '../backends/simd/backend.ts'
import { sum } from '../base/sums.ts'
import { shapes10 } from '../data/shapes10.ts'
import type { StoredImages } from '../data/stored-images.ts'
import { buildModel } from '../models/index.ts'
import { initialParameters } from '../models/initialize.ts'
import { evaluateViews } from './test-time-augmentation.ts'

const views = [
  { crop: [0, 0, 0], share: 1 / 4 },
  { crop: [0, 0, 1], share: 1 / 4 },
  ...[-1, 1].flatMap((by) => [2, 3].map((flags) => ({ crop: [by, by, flags], share: 1 / 8 }))),
]

it.each([3, 70, 300])(
  'decides by the weighted mean of six views of each of %i images',
  async (count) => {
    const backend = await openSimdBackend({
      name: 'simd',
      reason: 'a test',
      adapter: null,
      hardware: false,
      selfTest: null,
    })
    const model = buildModel('cnn-tiny', shapes10.manifest)
    const runner = backend.runner(model)
    onTestFinished(() => runner.dispose())
    const x = runner.space.zeros()
    x.write(initialParameters(model, 1))
    const { labels, images: stored } = await createBenchBatch(count, model)
    const images = { ...(stored as StoredImages), crops: new Int8Array(3 * count) }
    const found = await evaluateViews(runner, x, { images, labels }, { count: 6, canFlip: true })

    const each = images.bytes.length / count
    let lossSum = 0
    for (const [i, label] of labels.entries()) {
      const mean = new Float64Array(model.classes)
      for (const { crop, share } of views) {
        const one = {
          ...images,
          bytes: images.bytes.subarray(i * each, (i + 1) * each),
          crops: Int8Array.from(crop),
        }
        const logits = await runner.logits(
          x,
          { images: one, labels: Uint8Array.of(label) },
          'evaluation',
        )
        for (const [c, logit] of logits.entries()) mean[c] += share * logit
      }
      expect(found.predictions[i]).toBe(mean.indexOf(Math.max(...mean)))
      lossSum += Math.log(sum([...mean].map(Math.exp))) - mean[label]
    }
    expect(found.lossSum / count).toBeCloseTo(lossSum / count, 5)
  },
)
