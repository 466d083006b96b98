// @module-tag long

import { expect, it } from 'vitest'
import { openSimdBackend } from '../../../engine/backends/simd/backend.ts'
import { textFormat } from '../../../engine/data/passages.ts'
import {
  buildModel,
  buildNormalizationTable,
  initialParameters,
  randomStream,
} from '../../../engine/index.ts'
import { textModelNames } from '../../../engine/models/gpt.ts'
import { IncrementalDecoder } from './incremental-decoder.ts'

it.each(textModelNames)('%s gives the same logits token by token as in one batch', async (name) => {
  const model = buildModel(name, { imageShape: textFormat.imageShape, classes: 2 })
  const random = randomStream(1, 'stepwise')
  const weights = initialParameters(model, 1).map((value) => 2 * value)
  const tokens = Uint8Array.from({ length: model.positions }, () => random.integer(256))

  const backend = await openSimdBackend({
    name: 'simd',
    reason: 'test',
    adapter: null,
    hardware: false,
    selfTest: null,
  })
  const runner = backend.runner(model)
  const at = runner.space.zeros()
  at.write(weights)
  const images = {
    bytes: tokens,
    crops: new Int8Array(3),
    table: buildNormalizationTable(textFormat),
  }
  const expected = await runner.logits(
    at,
    { images, labels: new Uint8Array(tokens.length) },
    'evaluation',
  )
  runner.dispose()

  const stepwise = new IncrementalDecoder(model, weights)
  const scale = Math.max(...expected.map(Math.abs))
  const differenceAt = (i: number) => {
    const logits = expected.subarray(i * model.classes, (i + 1) * model.classes)
    return (
      Math.max(...stepwise.feed(tokens[i]).map((logit, c) => Math.abs(logit - logits[c]))) / scale
    )
  }
  expect(Math.max(...Array.from(tokens.keys(), differenceAt))).toBeLessThan(1e-5)
  expect(() => stepwise.feed(0)).toThrow(`${name} reads ${model.positions} tokens at a time`)
  stepwise.tokenCount = 0
  expect(differenceAt(0)).toBeLessThan(1e-5)
})
