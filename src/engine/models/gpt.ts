import { ModelBuilder, type Wire } from './builder.ts'
import type { Model } from './types.ts'

/** `context` is the number of tokens that a model sees at once. */
const sizesByModel = {
  'gpt-tiny': { context: 64, width: 96, blocks: 3 },
  'gpt-small': { context: 256, width: 256, blocks: 6 },
}

/** The models that learn text. All others learn images. */
export const textModelNames = Object.keys(sizesByModel) as (keyof typeof sizesByModel)[]

export function isTextModel(name: string): name is keyof typeof sizesByModel {
  return name in sizesByModel
}

/** A token is a byte: see data/vocabulary.ts. */
const VOCABULARY_SIZE = 256
const HEAD_WIDTH = 32
/** The standard deviation of the initial weights. */
const INIT_STD = 0.02

/**
 * A small GPT-2 (Radford et al., "Language Models are Unsupervised Multitask Learners", 2019):
 * pre-norm blocks, learned positions, GELU, and an MLP of four times the width. As in Karpathy's
 * nanoGPT, dense layers have no bias, and there is no dropout. Weights start normal with std 0.02,
 * and those of the residual projections with 0.02 / sqrt(number of these projections) (GPT-2,
 * section 2.3). Unlike in GPT-2, the last layer is not tied to the embedding: with 256 tokens, that
 * would save little.
 */
export function gpt(name: keyof typeof sizesByModel): Model {
  const { context, width, blocks } = sizesByModel[name]
  const builder = new ModelBuilder([1, context, 1])
  const dense = (layerName: string, x: Wire, out: number, std = INIT_STD) =>
    builder.dense(layerName, x, out, { weight: { kind: 'normal', std }, bias: null })
  const residualStd = INIT_STD / Math.sqrt(2 * blocks)

  let x = builder.embedding('embedding', builder.input, {
    vocabulary: VOCABULARY_SIZE,
    width,
    std: INIT_STD,
  })
  for (let i = 0; i < blocks; i++) {
    const block = `block${i}`
    let h = dense(`${block}.attention.qkv`, builder.layerNorm(`${block}.norm1`, x), 3 * width)
    h = builder.attention(`${block}.attention.heads`, h, {
      heads: width / HEAD_WIDTH,
      temperature: null,
      mask: 'later',
    })
    x = builder.add(`${block}.attention`, x, dense(`${block}.attention.out`, h, width, residualStd))
    h = dense(`${block}.mlp.dense1`, builder.layerNorm(`${block}.norm2`, x), 4 * width)
    h = dense(`${block}.mlp.dense2`, builder.gelu(`${block}.mlp.gelu`, h), width, residualStd)
    x = builder.add(block, x, h)
  }
  dense('head', builder.layerNorm('norm', x), VOCABULARY_SIZE)
  return builder.build(name)
}
