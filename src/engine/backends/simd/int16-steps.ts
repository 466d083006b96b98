/* The operations that the backend int16 computes with integers. Their shape alone decides, so results are the same on every machine. */

import type { ConvShape, Operation } from '../../plan/index.ts'
import type { Kernels } from './heap.ts'
import type { BoundOperation, Layout } from './steps.ts'

/** Rounding a value costs about as much as this many products with it save. */
const MIN_SIDE = 32

const rowsOf = ({ batch, height, width }: ConvShape) => batch * height * width

function isLargeDense(shape: ConvShape): boolean {
  const { kernel, stride, pad, channels, outChannels } = shape
  const isDense = kernel === 1 && stride === 1 && pad === 0
  return isDense && channels % 8 === 0 && outChannels % 8 === 0 && Math.min(rowsOf(shape), channels, outChannels) >= MIN_SIDE
}

/** Null for an operation that stays on floats. */
export function int16StepOf(operation: Operation, k: Kernels, { of }: Layout): BoundOperation | null {
  if (!('weight' in operation) || !isLargeDense(operation.shape)) return null
  const { channels, outChannels } = operation.shape
  const rows = rowsOf(operation.shape)
  const weight = 4 * operation.weight.offset
  return {
    scratch: k.int16Scratch(operation.op === 'conv-input-gradient' ? channels : outChannels),
    run({ parameters, gradient, scratch }) {
      if (operation.op === 'conv') {
        const { x, y, bias, addend } = operation
        const added = bias ? parameters + 4 * bias.offset : 0
        k.int16Multiply(of(x), 0, parameters + weight, 0, of(y), rows, channels, outChannels, added, 0, scratch)
        if (addend) k.add(of(addend), of(y), of(y), y.size)
      } else if (operation.op === 'conv-input-gradient') {
        const { dy, dx, addend } = operation
        k.int16Multiply(of(dy), 0, parameters + weight, 1, of(dx), rows, outChannels, channels, addend ? of(addend) : 0, channels, scratch)
      } else {
        const { x, dy, bias } = operation
        k.int16Multiply(of(x), 1, of(dy), 0, gradient + weight, channels, rows, outChannels, 0, 0, scratch)
        if (bias) k.rowSum(of(dy), rows, outChannels, gradient + 4 * bias.offset)
      }
    },
  }
}
