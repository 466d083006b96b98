// @module-tag long

import { expect, it } from 'vitest'
import {
  buildModel,
  buildTrainedModel,
  initialParameters,
  type TrainedModel,
  tokenize,
} from '../../../engine/index.ts'
import { continueText, type SamplingOptions } from './continue-text.ts'

const model = buildModel('gpt-tiny', { imageShape: [1, 257, 1], classes: 2 })

function trained(weights: Float32Array): TrainedModel {
  return {
    kind: 'text',
    model: 'gpt-tiny',
    imageShape: [1, 257, 1],
    mean: [0],
    std: [1 / 255],
    canFlip: false,
    classNames: ['a', 'b'],
    weights,
  }
}

/**
 * Returns a model in which each token of the text is followed by the next one, and the last by the
 * first. Its blocks change nothing.
 */
function reciting(text: string): TrainedModel {
  const first = initialParameters(model, 1)
  const weights = new Float32Array(model.size)
  const place = (name: string) =>
    model.parameters.find((parameter) => parameter.name === name)?.offset ?? Number.NaN
  const [token, head, scale, width] = [
    place('embedding.token'),
    place('head.weight'),
    place('norm.scale'),
    96,
  ]
  weights.fill(1, scale, scale + width)
  const tokens = tokenize(text)
  for (const [i, from] of tokens.entries())
    for (let c = 0; c < width; c++) {
      // Random embeddings are nearly orthogonal, so each token gives its successor the largest
      // logit.
      const value = first[token + from * width + c]
      weights[token + from * width + c] = value
      weights[head + c * 256 + tokens[(i + 1) % tokens.length]] = 10 * value
    }
  return trained(weights)
}

async function written(
  by: TrainedModel,
  beginning: string,
  count: number,
  options?: SamplingOptions,
): Promise<string[]> {
  const characters: string[] = []
  for await (const character of continueText(by, beginning, options))
    if (characters.push(character) === count) break
  return characters
}

it.each([
  ['shorter than the context', 'wor'],
  ['longer than the context', `${'hello '.repeat(30)}wor`],
])('continues a prompt %s, one character at a time', { tags: 'long' }, async (_, beginning) => {
  expect(await written(reciting('world é'), beginning, 8, { temperature: 0 })).toEqual([
    ...'ld éworl',
  ])
})

it('writes the same for the same seed, and something else for another', async () => {
  const model = trained(initialParameters(buildTrainedModel(reciting('')), 3))
  const texts = await Promise.all(
    [1, 1, 2].map((seed) => written(model, 'My fellow citizens', 20, { seed })),
  )
  expect(texts[1]).toEqual(texts[0])
  expect(texts[2]).not.toEqual(texts[0])
})

it('attends to the beginning, and not to what is behind it', async () => {
  const random = trained(initialParameters(model, 3).map((value) => 10 * value))
  const [after, afterOther] = await Promise.all(
    ['A state', 'B state'].map((beginning) => written(random, beginning, 12, { temperature: 0 })),
  )
  expect(after).not.toEqual(afterOther)
})

it('treats an empty prompt as a new line', async () => {
  expect(await written(reciting('\nab'), '', 4, { temperature: 0 })).toEqual([...'ab\na'])
})

it('replaces invisible characters, and keeps line breaks', async () => {
  expect(await written(reciting('a\u0007\u202e\n'), 'a', 4, { temperature: 0 })).toEqual([
    '\ufffd',
    '\ufffd',
    '\n',
    'a',
  ])
})

it('explains invalid models and arguments', async () => {
  const good = reciting('ab')
  await expect(written(good, 'a', 1, { temperature: -1 })).rejects.toThrow(
    'temperature: got -1; allowed: 0 to 10',
  )
  await expect(
    written({ ...good, weights: good.weights.map(() => Number.NaN) }, 'a', 1),
  ).rejects.toThrow('the model has diverged')
  const images: TrainedModel = {
    ...good,
    model: 'cnn-tiny',
    imageShape: [32, 32, 3],
    weights: new Float32Array(10_000),
  }
  await expect(written(images, 'a', 1)).rejects.toThrow(
    'cnn-tiny learns images; only a model of text, such as gpt-tiny, can continue one',
  )
})
