/*
 * Runs a language model one token at a time, for generation. A KV cache keeps the keys and values
 * of earlier tokens, so a token costs as much as one row of a batch. Plain JavaScript is fast
 * enough for that, and gives bitwise equal results on every device.
 */

import erfc from '@stdlib/math-base-special-erfc'
import exp from '@stdlib/math-base-special-exp'
import { LabError, type Layer, type Model, type Parameter } from '../../../engine/index.ts'

type Row = Float64Array<ArrayBuffer>

export class IncrementalDecoder {
  /**
   * The number of tokens in the KV cache, at most `model.positions`. Lowering it rewinds the text,
   * and 0 begins a new one.
   */
  tokenCount = 0
  private readonly activations: Row[]
  /** q, k and v of all tokens so far, for each node with attention */
  private readonly kvCaches: Row[]

  constructor(
    private readonly model: Model,
    private readonly weights: Float32Array,
  ) {
    this.activations = model.nodes.map(({ shape }) => new Float64Array(shape[shape.length - 1]))
    this.kvCaches = model.nodes.map(
      ({ layer, shape }) =>
        new Float64Array(layer.op === 'attention' ? 3 * shape[0] * shape[1] : 0),
    )
  }

  /** Feeds a token, and returns the logits of the one after it. The next call overwrites them. */
  feed(token: number): Row {
    const { nodes, name, positions } = this.model
    if (this.tokenCount === positions)
      throw new RangeError(`${name} reads ${positions} tokens at a time`)
    for (const [i, { layer, inputs }] of nodes.entries()) {
      const [x, other] = inputs.map((input) => this.activations[input])
      const y = this.activations[i]
      if (layer.op === 'input') y[0] = token
      else if (layer.op === 'add') for (let c = 0; c < y.length; c++) y[c] = x[c] + other[c]
      else if (layer.op === 'attention') this.attend(layer.heads, x, this.kvCaches[i], y)
      else this.applyLayer(layer, x, y)
    }
    this.tokenCount++
    return this.activations[this.activations.length - 1]
  }

  private applyLayer(layer: Layer, x: Row, y: Row): void {
    switch (layer.op) {
      case 'embedding': {
        const [tokenEmbeddings, positionEmbeddings] = [
          this.getValues(layer.token),
          this.getValues(layer.position),
        ]
        for (let c = 0; c < y.length; c++)
          y[c] =
            tokenEmbeddings[x[0] * y.length + c] +
            positionEmbeddings[this.tokenCount * y.length + c]
        return
      }
      case 'layer-norm': {
        const [scale, bias] = [this.getValues(layer.scale), this.getValues(layer.bias)]
        let [mean, variance] = [0, 0]
        for (const value of x) mean += value / x.length
        for (const value of x) variance += ((value - mean) * (value - mean)) / x.length
        const deviation = Math.sqrt(variance + layer.epsilon)
        for (let c = 0; c < y.length; c++) y[c] = ((x[c] - mean) / deviation) * scale[c] + bias[c]
        return
      }
      case 'dense': {
        const weight = this.getValues(layer.weight)
        const width = y.length
        if (layer.bias) y.set(this.getValues(layer.bias))
        else y.fill(0)
        // Unrolling by four rows doubles the speed. The widths of all models are multiples of four.
        for (let k = 0; k < x.length; k += 4) {
          const [a, b, c, d] = x.subarray(k, k + 4)
          for (let i = 0, offset = k * width; i < width; i++, offset++)
            y[i] +=
              a * weight[offset] +
              b * weight[offset + width] +
              c * weight[offset + 2 * width] +
              d * weight[offset + 3 * width]
        }
        return
      }
      case 'gelu':
        for (let c = 0; c < y.length; c++) y[c] = (x[c] * erfc(-x[c] * Math.SQRT1_2)) / 2
        return
      default:
        throw new LabError(
          'model',
          `${this.model.name} learns images; only a model of text, such as gpt-tiny, can continue one`,
        )
    }
  }

  /**
   * Computes softmax(q kᵀ / sqrt(headSize)) v for each head, over this token and all earlier ones.
   * `qkv` is this token's query, key and value, concatenated.
   */
  private attend(heads: number, qkv: Row, kvCache: Row, y: Row): void {
    const width = y.length
    const headSize = y.length / heads
    const count = this.tokenCount + 1
    kvCache.set(qkv, this.tokenCount * qkv.length)
    y.fill(0)
    const weights = new Float64Array(count)
    for (let headOffset = 0; headOffset < width; headOffset += headSize) {
      for (let t = 0; t < count; t++) {
        const keyOffset = t * qkv.length + width + headOffset
        let product = 0
        for (let c = 0; c < headSize; c++) product += qkv[headOffset + c] * kvCache[keyOffset + c]
        weights[t] = product / Math.sqrt(headSize)
      }
      const maxScore = weights.reduce((a, b) => Math.max(a, b))
      let total = 0
      for (let t = 0; t < count; t++) total += weights[t] = exp(weights[t] - maxScore)
      for (let t = 0; t < count; t++) {
        const valueOffset = t * qkv.length + 2 * width + headOffset
        for (let c = 0; c < headSize; c++)
          y[headOffset + c] += (weights[t] / total) * kvCache[valueOffset + c]
      }
    }
  }

  private getValues({ offset, size }: Parameter): Float32Array {
    return this.weights.subarray(offset, offset + size)
  }
}
