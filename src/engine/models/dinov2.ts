/*
 * ViT-S/14 of Oquab et al., "DINOv2: Learning Robust Visual Features without Supervision" (2023),
 * with frozen weights. For fine-tuning it gets a head, and low-rank adapters (LoRA; Hu et al.,
 * arXiv 2106.09685): an adapted layer computes x W + (alpha / rank) x A B, and B begins as zero.
 */

import { backbone } from '../data/backbone.ts'
import { ModelBuilder, type Wire } from './builder.ts'
import { layOutByGroups } from './groups.ts'
import type { DataShape, Init, Lora, Model, ModelExtras } from './types.ts'

const WIDTH = backbone.width
const HEADS = 6
export const BLOCKS = 12
export const PATCH = 14
const EPSILON = 1e-6

/**
 * The layers that can be adapted, by their names in Hugging Face's transformers. The two others of
 * a block have LayerScale multiplied into their packed weights, so their adapters could not be
 * exported.
 */
export const loraTargetNames = ['query', 'key', 'value', 'fc1'] as const

export const DEFAULT_LORA: Lora = {
  loraRank: 4,
  loraAlpha: 4,
  loraTargets: 'query,value',
  loraBlocks: BLOCKS,
  inputSize: backbone.input.imageShape[0],
}

export const isPretrained = (model: unknown): boolean => model === backbone.name

export const parseLoraTargets = (loraTargets: string): string[] =>
  loraTargets.split(',').map((name) => name.trim())

/** Picks the LoRA settings from those of a run or a trained model, with their defaults. */
export const pickLoraSettings = (settings: Partial<Lora>): Lora =>
  Object.fromEntries(
    Object.entries(DEFAULT_LORA).map(([name, defaultValue]) => [
      name,
      settings[name as keyof Lora] ?? defaultValue,
    ]),
  ) as Lora

const zero: Init = { kind: 'constant', value: 0 }
/** A uniform initialization with variance 1 / inputs. */
const uniformInit = (inputs: number): Init => ({ kind: 'uniform', bound: Math.sqrt(3 / inputs) })

export function dinov2({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const { lora = DEFAULT_LORA, pixels = backbone.input } = extras
  const g = new ModelBuilder(imageShape, { ...extras, whitening: false })
  // Images come normalized for their data set, and the backbone expects ImageNet's normalization.
  const { mean, std } = backbone.input
  const factors = std.map((backboneValue, c) => (pixels.std[c] ?? pixels.std[0]) / backboneValue)
  const offsets = mean.map(
    (backboneValue, c) => ((pixels.mean[c] ?? pixels.mean[0]) - backboneValue) / std[c],
  )
  const images = g.resize('resized', g.input, { side: lora.inputSize, factors, offsets })
  g.dense('head', addBackbone(g, images, lora), classes, { weight: zero, bias: zero })
  return layOutByGroups(g.build(backbone.name), (name) =>
    /^head\.|\.lora_/.test(name) ? undefined : 'frozen',
  )
}

/** The backbone alone, whose output is the embedding of an image. */
export function embeddingModel(): Model {
  const g = new ModelBuilder(backbone.input.imageShape)
  addBackbone(g, g.input, { ...DEFAULT_LORA, loraRank: 0 })
  return layOutByGroups(g.build(backbone.name), () => 'frozen')
}

/** Gives a model the backbone's weights. @param packed the file of `packBackbone` */
export const withBackbone = (model: Model, packed: Uint8Array): Model => ({
  ...model,
  base: model.base && { ...model.base, packed },
})

/** Adds the transformer with its adapters to the graph, and returns its normalized class token. */
function addBackbone(
  g: ModelBuilder,
  images: Wire,
  { loraRank, loraAlpha, loraTargets, loraBlocks }: Lora,
): Wire {
  const dense = (name: string, x: Wire, out: number) =>
    g.dense(name, x, out, { weight: uniformInit(g.shapeOf(x)[1]), bias: zero })
  /**
   * Adds a dense layer that computes several targets side by side, such as query, key and value,
   * with an adapter for each target that is chosen.
   */
  function addAdaptedDense(
    block: number,
    name: string,
    x: Wire,
    targets: string[],
    targetWidth: number,
  ): Wire {
    let y = dense(`${block}.${name}`, x, targets.length * targetWidth)
    if (loraRank === 0 || block < BLOCKS - loraBlocks) return y
    for (const [i, target] of targets.entries()) {
      if (!parseLoraTargets(loraTargets).includes(target)) continue
      const lowRank = g.dense(`${block}.${target}.lora_A`, x, loraRank, {
        weight: uniformInit(WIDTH),
        bias: null,
      })
      const update = g.dense(`${block}.${target}.lora_B`, lowRank, targetWidth, {
        weight: zero,
        bias: null,
      })
      y = g.addColumns(`${block}.${target}.adapted`, y, update, {
        first: i * targetWidth,
        factor: loraAlpha / loraRank,
      })
    }
    return y
  }
  let x = g.tokens(
    'embedding',
    dense('patch', g.patches('patches', images, { size: PATCH, shift: 0 }), WIDTH),
  )
  for (let i = 0; i < BLOCKS; i++) {
    const qkv = addAdaptedDense(
      i,
      'qkv',
      g.layerNorm(`${i}.norm1`, x, EPSILON),
      ['query', 'key', 'value'],
      WIDTH,
    )
    const heads = g.attention(`${i}.heads`, qkv, { heads: HEADS, temperature: null, mask: 'none' })
    x = g.add(`${i}.attention`, x, dense(`${i}.out`, heads, WIDTH))
    const hidden = addAdaptedDense(
      i,
      'fc1',
      g.layerNorm(`${i}.norm2`, x, EPSILON),
      ['fc1'],
      4 * WIDTH,
    )
    x = g.add(`${i}.mlp`, x, dense(`${i}.fc2`, g.gelu(`${i}.gelu`, hidden), WIDTH))
  }
  return g.layerNorm('norm', g.firstToken('class', x), EPSILON)
}
