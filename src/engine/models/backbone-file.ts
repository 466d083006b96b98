/*
 * Packs the pretrained backbone (DINOv2) into a quarter of its published size, by quantizing its
 * matrices to 8 bits. The packed file has the parameters of `embeddingModel` in their order,
 * without a header: a matrix as a float32 factor for each output and then a signed byte for each
 * weight, everything else as float32. Packing needs only + - * /, so a server and a browser make
 * the same file.
 */

import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import { backbone } from '../data/backbone.ts'
import { resizeBicubic } from '../data/resize.ts'
import { embeddingModel, PATCH_SIDE } from './dinov2.ts'
import type { Parameter } from './types.ts'

const MAX_BYTE = 127
const PACKED_TOKENS =
  1 + (backbone.input.imageShape[0] / PATCH_SIDE) * (backbone.input.imageShape[1] / PATCH_SIDE)

const isMatrix = ({ name }: Parameter) => name.endsWith('.weight')
const countPackedBytes = (parameter: Parameter) =>
  isMatrix(parameter) ? 4 * parameter.shape[1] + parameter.size : 4 * parameter.size

/** @param published the published safetensors file, whose checksum the caller has checked */
export function packBackbone(published: Uint8Array): Uint8Array<ArrayBuffer> {
  const readTensor = openSafetensors(published)
  const parameters = embeddingModel().base?.parameters ?? []
  const file = new Uint8Array(sum(parameters.map(countPackedBytes)))
  let byteOffset = 0
  for (const parameter of parameters) {
    const values = readPublishedParameter(parameter, readTensor)
    if (isMatrix(parameter)) packMatrix(values, parameter.shape, file.buffer, byteOffset)
    else new Float32Array(file.buffer, byteOffset, parameter.size).set(values)
    byteOffset += countPackedBytes(parameter)
  }
  return file
}

/** @param values [outputs, inputs] as in PyTorch; the lab's matrices are [inputs, outputs] */
function packMatrix(
  values: Float32Array,
  [inputs, outputs]: number[],
  buffer: ArrayBuffer,
  byteOffset: number,
): void {
  const factors = new Float32Array(buffer, byteOffset, outputs)
  const bytes = new Int8Array(buffer, byteOffset + 4 * outputs, values.length)
  for (let output = 0; output < outputs; output++) {
    const row = values.subarray(output * inputs, (output + 1) * inputs)
    let largest = 0
    for (let input = 0; input < inputs; input++) largest = Math.max(largest, Math.abs(row[input]))
    factors[output] = largest / MAX_BYTE
    for (let input = 0; input < inputs; input++)
      bytes[input * outputs + output] = Math.round(row[input] / factors[output])
  }
}

/**
 * Writes the backbone's tensors to their offsets in `weights`. For another input size, the packed
 * position embeddings are resized.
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
  let byteOffset = 0
  for (const parameter of parameters) {
    const { offset, shape, name } = parameter
    const isPosition = name === 'token.position'
    const end =
      byteOffset + (isPosition ? 4 * PACKED_TOKENS * shape[1] : countPackedBytes(parameter))
    if (isMatrix(parameter)) {
      const [inputs, outputs] = shape
      const factors = readFloats(file, byteOffset, byteOffset + 4 * outputs)
      const bytes = new Int8Array(
        file.buffer,
        file.byteOffset + byteOffset + 4 * outputs,
        parameter.size,
      )
      for (let input = 0, i = 0; input < inputs; input++)
        for (let output = 0; output < outputs; output++, i++)
          weights[offset + i] = bytes[i] * factors[output]
    } else
      weights.set(
        isPosition
          ? resizePositions(readFloats(file, byteOffset, end), shape)
          : readFloats(file, byteOffset, end),
        offset,
      )
    byteOffset = end
  }
}

/** Reads floats into a copy, because those in a file need not be aligned. */
const readFloats = (file: Uint8Array, from: number, to: number) =>
  new Float32Array(new Uint8Array(file.subarray(from, to)).buffer)

type TensorReader = (name: string) => Float32Array

/** Parses a safetensors file, and returns a function that reads a tensor by name. */
function openSafetensors(file: Uint8Array): TensorReader {
  const dataStart = 8 + new DataView(file.buffer, file.byteOffset).getUint32(0, true)
  const header: Record<string, { data_offsets: [number, number] }> = JSON.parse(
    new TextDecoder().decode(file.subarray(8, dataStart)),
  )
  return (name) =>
    readFloats(
      file,
      dataStart + header[name].data_offsets[0],
      dataStart + header[name].data_offsets[1],
    )
}

/**
 * Finds a parameter of `embeddingModel` among the published tensors. Matrices stay [outputs,
 * inputs].
 */
function readPublishedParameter(
  { name, shape }: Parameter,
  readTensor: TensorReader,
): Float32Array {
  const parts = name.split('.')
  const [layer, suffix] = parts.slice(-2)
  const publishedSuffix = suffix === 'scale' ? 'weight' : suffix
  const readBlockTensor = (name: string) => readTensor(`encoder.layer.${parts[0]}.${name}`)
  /** Reads a layer's tensor, with the factors of the LayerScale that follows it multiplied in. */
  const readScaled = (name: string, layerScaleName: string) => {
    const [values, factors] = [
      readBlockTensor(`${name}.${publishedSuffix}`),
      readBlockTensor(`${layerScaleName}.lambda1`),
    ]
    const valuesPerFactor = values.length / factors.length
    return values.map((value, i) => value * factors[Math.floor(i / valuesPerFactor)])
  }
  switch (layer) {
    case 'patch': {
      const values = readTensor(`embeddings.patch_embeddings.projection.${publishedSuffix}`)
      return publishedSuffix === 'weight' ? withChannelsLast(values, shape[0]) : values
    }
    case 'token':
      return suffix === 'class'
        ? readTensor('embeddings.cls_token')
        : resizePositions(readTensor('embeddings.position_embeddings'), shape)
    case 'qkv':
      return concatFloats(
        ['query', 'key', 'value'].map((part) =>
          readBlockTensor(`attention.attention.${part}.${publishedSuffix}`),
        ),
      )
    case 'out':
      return readScaled('attention.output.dense', 'layer_scale1')
    case 'fc1':
      return readBlockTensor(`mlp.fc1.${publishedSuffix}`)
    case 'fc2':
      return readScaled('mlp.fc2', 'layer_scale2')
    case 'norm':
      return readTensor(`layernorm.${publishedSuffix}`)
    default:
      return readBlockTensor(`${layer}.${publishedSuffix}`)
  }
}

function concatFloats(parts: Float32Array[]): Float32Array {
  const result = new Float32Array(sum(parts.map(({ length }) => length)))
  let offset = 0
  for (const part of parts) {
    result.set(part, offset)
    offset += part.length
  }
  return result
}

/** Turns the inputs of each output from [channel, pixel] into [pixel, channel]. */
function withChannelsLast(values: Float32Array, inputs: number): Float32Array {
  return values.map((_, i) => {
    const input = i % inputs
    return values[i - input + (input % 3) * (inputs / 3) + Math.floor(input / 3)]
  })
}

/**
 * Resizes position embeddings to another number of tokens. The first belongs to the class token;
 * the others form a square grid, which is interpolated.
 */
function resizePositions(published: Float32Array, [tokens, width]: number[]): Float32Array {
  const [oldSide, newSide] = [Math.sqrt(published.length / width - 1), Math.sqrt(tokens - 1)]
  return concatFloats([
    published.subarray(0, width),
    resizeBicubic(published.subarray(width), [oldSide, oldSide, width], newSide),
  ])
}
