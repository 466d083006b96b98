import { ModelBuilder, type Wire } from './builder.ts'
import type { Model } from './types.ts'

/** `context` is the number of tokens that a model sees at once. */
const sizes = {
  'gpt-tiny': { context: 64, width: 96, blocks: 3 },
  'gpt-small': { context: 256, width: 256, blocks: 6 },
}

/** The models that learn text. All others learn images. */
export const textModelNames = Object.keys(sizes) as (keyof typeof sizes)[]

export function isTextModel(name: string): name is keyof typeof sizes {
  return name in sizes
}

/** A token is a byte: see data/vocabulary.ts. */
const VOCABULARY = 256
const HEAD_WIDTH = 32
/** The standard deviation of the initial weights. */
const INIT_STD = 0.02

/**
 * GPT-2 (Radford et al., "Language Models are Unsupervised Multitask Learners", 2019) in small:
 * blocks that normalize first, learned positions, GELU, and an MLP of four times the width. As in
 * Karpathy's nanoGPT, dense layers have no bias, and there is no dropout. Weights start normal with
 * std 0.02, and those that add to the residual with 0.02 / sqrt(number of them) (GPT-2, section
 * 2.3). Unlike there, the last layer has weights of its own: with 256 tokens, sharing those of the
 * embedding would save little.
 */
export function gpt(name: keyof typeof sizes): Model {
  const { context, width, blocks } = sizes[name]
  const g = new ModelBuilder([1, context, 1])
  const dense = (layerName: string, x: Wire, out: number, std = INIT_STD) =>
    g.dense(layerName, x, out, { weight: { kind: 'normal', std }, bias: null })
  const residualStd = INIT_STD / Math.sqrt(2 * blocks)

  let x = g.embedding('embedding', g.input, { vocabulary: VOCABULARY, width, std: INIT_STD })
  for (let i = 0; i < blocks; i++) {
    const block = `block${i}`
    let h = dense(`${block}.attention.qkv`, g.layerNorm(`${block}.norm1`, x), 3 * width)
    h = g.attention(`${block}.attention.heads`, h, {
      heads: width / HEAD_WIDTH,
      temperature: null,
      mask: 'later',
    })
    x = g.add(`${block}.attention`, x, dense(`${block}.attention.out`, h, width, residualStd))
    h = dense(`${block}.mlp.dense1`, g.layerNorm(`${block}.norm2`, x), 4 * width)
    h = dense(`${block}.mlp.dense2`, g.gelu(`${block}.mlp.gelu`, h), width, residualStd)
    x = g.add(block, x, h)
  }
  dense('head', g.layerNorm('norm', x), VOCABULARY)
  return g.build(name)
}
