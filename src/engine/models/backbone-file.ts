/*
 * The backbone in a quarter of its published size. The packed file has the parameters of
 * `embeddingModel` in their order, without a header: a matrix as a float32 factor for each output
 * and then a signed byte for each weight, everything else as float32. Packing needs only + - * /,
 * so a server and a browser make the same file.
 */

import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import { backbone } from '../data/backbone.ts'
import { resizeBicubic } from '../data/resize.ts'
import { embeddingModel, PATCH } from './dinov2.ts'
import type { Parameter } from './types.ts'

const MAX_BYTE = 127
const PACKED_TOKENS =
  1 + (backbone.input.imageShape[0] / PATCH) * (backbone.input.imageShape[1] / PATCH)

const isMatrix = ({ name }: Parameter) => name.endsWith('.weight')
const packedBytes = (parameter: Parameter) =>
  isMatrix(parameter) ? 4 * parameter.shape[1] + parameter.size : 4 * parameter.size

/** @param published the published safetensors file, whose checksum the caller has checked */
export function packBackbone(published: Uint8Array): Uint8Array<ArrayBuffer> {
  const tensor = tensorsIn(published)
  const parameters = embeddingModel().base?.parameters ?? []
  const file = new Uint8Array(sum(parameters.map(packedBytes)))
  let at = 0
  for (const parameter of parameters) {
    const values = valuesOf(parameter, tensor)
    if (isMatrix(parameter)) packMatrix(values, parameter.shape, file.buffer, at)
    else new Float32Array(file.buffer, at, parameter.size).set(values)
    at += packedBytes(parameter)
  }
  return file
}

/** @param values [outputs, inputs] as in PyTorch; the lab's matrices are [inputs, outputs] */
function packMatrix(
  values: Float32Array,
  [inputs, outputs]: number[],
  buffer: ArrayBuffer,
  at: number,
): void {
  const factors = new Float32Array(buffer, at, outputs)
  const bytes = new Int8Array(buffer, at + 4 * outputs, values.length)
  for (let output = 0; output < outputs; output++) {
    const own = values.subarray(output * inputs, (output + 1) * inputs)
    let largest = 0
    for (let input = 0; input < inputs; input++) largest = Math.max(largest, Math.abs(own[input]))
    factors[output] = largest / MAX_BYTE
    for (let input = 0; input < inputs; input++)
      bytes[input * outputs + output] = Math.round(own[input] / factors[output])
  }
}

/**
 * Writes the backbone's tensors to their places. For another input size, the packed position
 * embeddings are scaled.
 * @throws LabError `model` for a file of another length
 */
export function unpackBackbone(
  file: Uint8Array,
  parameters: readonly Parameter[],
  weights: Float32Array,
): void {
  const { bytes: expected } = backbone.packed
  if (file.length !== expected)
    throw new LabError(
      'model',
      `the pretrained backbone has ${file.length} bytes; expected ${expected}`,
    )
  let at = 0
  for (const parameter of parameters) {
    const { offset, shape, name } = parameter
    const isPosition = name === 'token.position'
    const end = at + (isPosition ? 4 * PACKED_TOKENS * shape[1] : packedBytes(parameter))
    if (isMatrix(parameter)) {
      const [inputs, outputs] = shape
      const factors = floatsIn(file, at, at + 4 * outputs)
      const bytes = new Int8Array(file.buffer, file.byteOffset + at + 4 * outputs, parameter.size)
      for (let input = 0, i = 0; input < inputs; input++)
        for (let output = 0; output < outputs; output++, i++)
          weights[offset + i] = bytes[i] * factors[output]
    } else
      weights.set(
        isPosition ? resizedPositions(floatsIn(file, at, end), shape) : floatsIn(file, at, end),
        offset,
      )
    at = end
  }
}

/** A copy, because floats in a file need not be aligned. */
const floatsIn = (file: Uint8Array, from: number, to: number) =>
  new Float32Array(new Uint8Array(file.subarray(from, to)).buffer)

type Tensors = (name: string) => Float32Array

function tensorsIn(file: Uint8Array): Tensors {
  const start = 8 + new DataView(file.buffer, file.byteOffset).getUint32(0, true)
  const header: Record<string, { data_offsets: [number, number] }> = JSON.parse(
    new TextDecoder().decode(file.subarray(8, start)),
  )
  return (name) =>
    floatsIn(file, start + header[name].data_offsets[0], start + header[name].data_offsets[1])
}

/**
 * Finds a parameter of `embeddingModel` among the published tensors. Matrices stay [outputs,
 * inputs].
 */
function valuesOf({ name, shape }: Parameter, tensor: Tensors): Float32Array {
  const parts = name.split('.')
  const [layer, own] = parts.slice(-2)
  const kind = own === 'scale' ? 'weight' : own
  const inBlock = (name: string) => tensor(`encoder.layer.${parts[0]}.${name}`)
  /** The factors that follow a layer are multiplied into it. */
  const scaled = (name: string, by: string) => {
    const [values, factors] = [inBlock(`${name}.${kind}`), inBlock(`${by}.lambda1`)]
    const each = values.length / factors.length
    return values.map((value, i) => value * factors[Math.floor(i / each)])
  }
  switch (layer) {
    case 'patch': {
      const values = tensor(`embeddings.patch_embeddings.projection.${kind}`)
      return kind === 'weight' ? withChannelsLast(values, shape[0]) : values
    }
    case 'token':
      return own === 'class'
        ? tensor('embeddings.cls_token')
        : resizedPositions(tensor('embeddings.position_embeddings'), shape)
    case 'qkv':
      return joined(
        ['query', 'key', 'value'].map((part) => inBlock(`attention.attention.${part}.${kind}`)),
      )
    case 'out':
      return scaled('attention.output.dense', 'layer_scale1')
    case 'fc1':
      return inBlock(`mlp.fc1.${kind}`)
    case 'fc2':
      return scaled('mlp.fc2', 'layer_scale2')
    case 'norm':
      return tensor(`layernorm.${kind}`)
    default:
      return inBlock(`${layer}.${kind}`)
  }
}

function joined(parts: Float32Array[]): Float32Array {
  const all = new Float32Array(sum(parts.map(({ length }) => length)))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

/** Turns the inputs of each output from [channel, pixel] into [pixel, channel]. */
function withChannelsLast(values: Float32Array, inputs: number): Float32Array {
  return values.map((_, i) => {
    const input = i % inputs
    return values[i - input + (input % 3) * (inputs / 3) + Math.floor(input / 3)]
  })
}

/**
 * The published positions are those of a larger picture. The first belongs to the class token; the
 * others are a square, which is scaled.
 */
function resizedPositions(published: Float32Array, [tokens, width]: number[]): Float32Array {
  const [from, to] = [Math.sqrt(published.length / width - 1), Math.sqrt(tokens - 1)]
  return joined([
    published.subarray(0, width),
    resizeBicubic(published.subarray(width), [from, from, width], to),
  ])
}
