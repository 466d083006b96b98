/*
 * Computes a model of text one token at a time, to write with it. A KV cache keeps the keys and
 * values of earlier tokens, so a token takes as long as one row of a batch. Plain numbers are fast
 * enough for that, and give bitwise equal results on every device.
 */

import erfc from '@stdlib/math-base-special-erfc'
import exp from '@stdlib/math-base-special-exp'
import { LabError, type Layer, type Model, type Parameter } from '../../../engine/index.ts'

type Row = Float64Array<ArrayBuffer>

export class Stepwise {
  /**
   * Number of tokens that the model has read; at most `model.positions`. If it is set back, the
   * text goes on from there, and with 0 a new one begins.
   */
  read = 0
  private readonly rows: Row[]
  /** q, k and v of all tokens so far, for each node with attention */
  private readonly remembered: Row[]

  constructor(
    private readonly model: Model,
    private readonly weights: Float32Array,
  ) {
    this.rows = model.nodes.map(({ shape }) => new Float64Array(shape[shape.length - 1]))
    this.remembered = model.nodes.map(
      ({ layer, shape }) =>
        new Float64Array(layer.op === 'attention' ? 3 * shape[0] * shape[1] : 0),
    )
  }

  /**
   * Reads the next token, and returns the logits of the one after it. The following call uses their
   * memory again.
   */
  next(token: number): Row {
    const { nodes, name, positions } = this.model
    if (this.read === positions) throw new RangeError(`${name} reads ${positions} tokens at a time`)
    for (const [i, { layer, inputs }] of nodes.entries()) {
      const [x, other] = inputs.map((input) => this.rows[input])
      const y = this.rows[i]
      if (layer.op === 'input') y[0] = token
      else if (layer.op === 'add') for (let c = 0; c < y.length; c++) y[c] = x[c] + other[c]
      else if (layer.op === 'attention') this.attend(layer.heads, x, this.remembered[i], y)
      else this.compute(layer, x, y)
    }
    this.read++
    return this.rows[this.rows.length - 1]
  }

  private compute(layer: Layer, x: Row, y: Row): void {
    switch (layer.op) {
      case 'embedding': {
        const [token, position] = [this.valuesOf(layer.token), this.valuesOf(layer.position)]
        for (let c = 0; c < y.length; c++)
          y[c] = token[x[0] * y.length + c] + position[this.read * y.length + c]
        return
      }
      case 'layer-norm': {
        const [scale, bias] = [this.valuesOf(layer.scale), this.valuesOf(layer.bias)]
        let [mean, variance] = [0, 0]
        for (const value of x) mean += value / x.length
        for (const value of x) variance += ((value - mean) * (value - mean)) / x.length
        const deviation = Math.sqrt(variance + layer.epsilon)
        for (let c = 0; c < y.length; c++) y[c] = ((x[c] - mean) / deviation) * scale[c] + bias[c]
        return
      }
      case 'dense': {
        const weight = this.valuesOf(layer.weight)
        const width = y.length
        if (layer.bias) y.set(this.valuesOf(layer.bias))
        else y.fill(0)
        // Four rows at a time are twice as fast. Widths of models are multiples of four.
        for (let k = 0; k < x.length; k += 4) {
          const [a, b, c, d] = x.subarray(k, k + 4)
          for (let i = 0, at = k * width; i < width; i++, at++)
            y[i] +=
              a * weight[at] +
              b * weight[at + width] +
              c * weight[at + 2 * width] +
              d * weight[at + 3 * width]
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

  /** Softmax(q k' / sqrt(size)) v for each head, over this token and all earlier ones. */
  private attend(heads: number, x: Row, all: Row, y: Row): void {
    const [width, size, count] = [y.length, y.length / heads, this.read + 1]
    all.set(x, this.read * x.length)
    y.fill(0)
    const weights = new Float64Array(count)
    for (let head = 0; head < width; head += size) {
      for (let t = 0; t < count; t++) {
        const key = t * x.length + width + head
        let product = 0
        for (let c = 0; c < size; c++) product += x[head + c] * all[key + c]
        weights[t] = product / Math.sqrt(size)
      }
      const most = weights.reduce((a, b) => Math.max(a, b))
      let total = 0
      for (let t = 0; t < count; t++) total += weights[t] = exp(weights[t] - most)
      for (let t = 0; t < count; t++) {
        const value = t * x.length + 2 * width + head
        for (let c = 0; c < size; c++) y[head + c] += (weights[t] / total) * all[value + c]
      }
    }
  }

  private valuesOf({ offset, size }: Parameter): Float32Array {
    return this.weights.subarray(offset, offset + size)
  }
}
