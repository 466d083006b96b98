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
const HEAD_COUNT = 6
export const TRANSFORMER_BLOCK_COUNT = 12
export const PATCH_SIDE = 14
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
  loraBlocks: TRANSFORMER_BLOCK_COUNT,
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

const zeroInit: Init = { kind: 'constant', value: 0 }
/** A uniform initialization with variance 1 / inputs. */
const uniformInit = (inputs: number): Init => ({ kind: 'uniform', bound: Math.sqrt(3 / inputs) })

export function dinov2({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const { lora = DEFAULT_LORA, pixels: datasetNormalization = backbone.input } = extras
  const builder = new ModelBuilder(imageShape, { ...extras, whitening: false })
  // Images come normalized for their data set, and the backbone expects ImageNet's normalization.
  const { mean, std } = backbone.input
  const factors = std.map(
    (backboneValue, c) =>
      (datasetNormalization.std[c] ?? datasetNormalization.std[0]) / backboneValue,
  )
  const offsets = mean.map(
    (backboneValue, c) =>
      ((datasetNormalization.mean[c] ?? datasetNormalization.mean[0]) - backboneValue) / std[c],
  )
  const images = builder.resize('resized', builder.input, {
    side: lora.inputSize,
    factors,
    offsets,
  })
  builder.dense('head', addBackbone(builder, images, lora), classes, {
    weight: zeroInit,
    bias: zeroInit,
  })
  return layOutByGroups(builder.build(backbone.name), (name) =>
    /^head\.|\.lora_/.test(name) ? undefined : 'frozen',
  )
}

/** The backbone alone, whose output is the embedding of an image. */
export function embeddingModel(): Model {
  const builder = new ModelBuilder(backbone.input.imageShape)
  addBackbone(builder, builder.input, { ...DEFAULT_LORA, loraRank: 0 })
  return layOutByGroups(builder.build(backbone.name), () => 'frozen')
}

/** Gives a model the backbone's weights. @param packed the file of `packBackbone` */
export const withBackbone = (model: Model, packed: Uint8Array): Model => ({
  ...model,
  base: model.base && { ...model.base, packed },
})

/** Adds the transformer with its adapters to the graph, and returns its normalized class token. */
function addBackbone(
  builder: ModelBuilder,
  images: Wire,
  { loraRank, loraAlpha, loraTargets, loraBlocks }: Lora,
): Wire {
  const dense = (name: string, x: Wire, out: number) =>
    builder.dense(name, x, out, { weight: uniformInit(builder.shapeOf(x)[1]), bias: zeroInit })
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
    if (loraRank === 0 || block < TRANSFORMER_BLOCK_COUNT - loraBlocks) return y
    for (const [i, target] of targets.entries()) {
      if (!parseLoraTargets(loraTargets).includes(target)) continue
      const lowRank = builder.dense(`${block}.${target}.lora_A`, x, loraRank, {
        weight: uniformInit(WIDTH),
        bias: null,
      })
      const update = builder.dense(`${block}.${target}.lora_B`, lowRank, targetWidth, {
        weight: zeroInit,
        bias: null,
      })
      y = builder.addColumns(`${block}.${target}.adapted`, y, update, {
        first: i * targetWidth,
        factor: loraAlpha / loraRank,
      })
    }
    return y
  }
  let x = builder.tokens(
    'embedding',
    dense('patch', builder.patches('patches', images, { size: PATCH_SIDE, shift: 0 }), WIDTH),
  )
  for (let i = 0; i < TRANSFORMER_BLOCK_COUNT; i++) {
    const qkv = addAdaptedDense(
      i,
      'qkv',
      builder.layerNorm(`${i}.norm1`, x, EPSILON),
      ['query', 'key', 'value'],
      WIDTH,
    )
    const heads = builder.attention(`${i}.heads`, qkv, {
      heads: HEAD_COUNT,
      temperature: null,
      mask: 'none',
    })
    x = builder.add(`${i}.attention`, x, dense(`${i}.out`, heads, WIDTH))
    const hidden = addAdaptedDense(
      i,
      'fc1',
      builder.layerNorm(`${i}.norm2`, x, EPSILON),
      ['fc1'],
      4 * WIDTH,
    )
    x = builder.add(`${i}.mlp`, x, dense(`${i}.fc2`, builder.gelu(`${i}.gelu`, hidden), WIDTH))
  }
  return builder.layerNorm('norm', builder.firstToken('class', x), EPSILON)
}
