/* Some engines compute two operations at once. The result must be that of one after the other. */

import { describe, expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import type { ConvShape, Norm, Operation, Region } from '../../plan/operations.ts'
import { pairFusableOperations } from '../../plan/pairs.ts'
import { expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'

const random = randomStream(1, 'pairs')

/**
 * Compares pairs of operations that a device computes at once with the same operations one by one,
 * which the other contracts compare with float64.
 */
export function describePairsContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  /**
   * Returns what the operations give one by one. @param operations two pairs, forward and backward
   */
  async function check(trial: Trial, operations: Operation[], results: Region[]) {
    expect(pairFusableOperations(operations).map(({ length }) => length)).toEqual([2, 2])
    // If another operation reads the value between the two, they are not paired.
    const apart = operations.flatMap((operation): Operation[] => {
      const between =
        operation.op === 'conv'
          ? operation.y
          : operation.op === 'conv-input-gradient'
            ? operation.dx
            : null
      return between
        ? [operation, { op: 'relu', x: between, y: trial.output(between.size) }]
        : [operation]
    })
    const [together, expected] = [await trial.run(operations), await trial.run(apart)]
    for (const region of results) expectClose(together.of(region), expected.of(region), region.name)
    for (const operation of operations)
      if (operation.op === 'group-norm' || operation.op === 'batch-norm')
        for (const parameter of [operation.scale, operation.bias])
          expectClose(
            together.gradient(parameter),
            expected.gradient(parameter),
            'gradient of scale or bias',
          )
    return expected
  }

  describe('fused pairs of operations match the separate operations', () => {
    const convOf = (
      side: number,
      channels: number,
      outChannels: number,
      [kernel, stride]: number[],
    ): ConvShape => {
      const sides = { height: side, width: side, outHeight: side / stride, outWidth: side / stride }
      return { batch: 2, ...sides, channels, outChannels, kernel, stride, pad: (kernel - 1) / 2 }
    }
    // `before` and `after` are kernel and stride of the convolutions around the normalization,
    // whose images have this side.
    it.each([
      { side: 32, from: 3, channels: 16, residual: false, before: [3, 1], after: [3, 1] },
      { side: 8, from: 6, channels: 64, residual: true, before: [3, 1], after: [3, 1] },
      { side: 16, from: 8, channels: 16, residual: true, before: [3, 2], after: [3, 2] },
      { side: 16, from: 6, channels: 32, residual: false, before: [1, 2], after: [1, 2] },
      { side: 16, from: 4, channels: 16, residual: true, before: [5, 1], after: [1, 1] },
    ])(
      'group normalization of side $side with $channels channels, between $before and $after, residual: $residual',
      async (given) => {
        const { side, from, channels, residual, before, after } = given
        const [shape, next] = [
          convOf(side * before[1], from, channels, before),
          convOf(side, channels, 12, after),
        ]
        const [{ batch }, groups] = [shape, 2]
        const size = batch * side * side * channels
        const trial = new Trial(target, { variant: 1 })
        const weightOf = ({ kernel, channels, outChannels }: ConvShape) =>
          trial.parameter(noise(random, kernel ** 2 * channels * outChannels))
        const sizes = [
          batch * shape.height ** 2 * from,
          size,
          batch * next.outHeight ** 2 * next.outChannels,
        ]
        const [x, addend, dy] = sizes.map((count) => trial.input(noise(random, count)))
        const [h, y, dNext, dz, dx] = Array.from({ length: 5 }, () => trial.output(size))
        const norm: Norm = {
          shape: { batch, positions: side * side, channels },
          epsilon: 1e-5,
          relu: true,
          scale: trial.parameter(noise(random, channels)),
          bias: trial.parameter(noise(random, channels)),
          x: h,
          // Far from zero, so that rounding h to float16 does not decide what passes the ReLU.
          residual: residual
            ? trial.input(noise(random, size).map((value) => value + 5 * Math.sign(value)))
            : null,
          y,
          statistics: trial.output(batch * groups * 2),
        }
        const operations: Operation[] = [
          { op: 'conv', shape, x, weight: weightOf(shape), bias: null, addend: null, y: h },
          { op: 'group-norm', groups, ...norm },
          {
            op: 'conv-input-gradient',
            shape: next,
            dy,
            weight: weightOf(next),
            addend: residual ? addend : null,
            dx: dNext,
          },
          { op: 'group-norm-gradient', groups, ...norm, dy: dNext, dz, dx },
        ]
        const expected = await check(trial, operations, [
          h,
          y,
          norm.statistics,
          dx,
          ...(residual ? [dz] : []),
        ])
        // Without gradients, a device need not write h.
        if (residual)
          expectClose(
            (await trial.run(operations.slice(0, 2))).of(y),
            expected.of(y),
            'y in an evaluation',
          )
      },
    )

    // The rows do not fill the last tile of the convolution, whose shape depends on the channels.
    it.each([
      { side: 7, channels: 16, relu: true },
      { side: 5, channels: 32, relu: false },
      { side: 3, channels: 64, relu: true },
      { side: 25, channels: 16, relu: true },
    ])('batch normalization of side $side with $channels channels', async (given) => {
      const { side, channels, relu } = given
      const [shape, next] = [convOf(side, 16, channels, [3, 1]), convOf(side, channels, 16, [1, 1])]
      const rows = shape.batch * side * side
      const trial = new Trial(target, { variant: 1 })
      const parameter = (size: number) => trial.parameter(noise(random, size))
      const [x, dy, addend] = [16, 16, channels].map((width) =>
        trial.input(noise(random, rows * width)),
      )
      const [h, y, dNext, dx, masked] = Array.from({ length: 5 }, () =>
        trial.output(rows * channels),
      )
      const dz = relu ? masked : dNext
      const [mean, variance] = [0, 1].map(() => trial.state(noise(random, channels)))
      const norm: Norm = {
        shape: { batch: shape.batch, positions: side * side, channels },
        epsilon: 1e-5,
        relu,
        scale: parameter(channels),
        bias: parameter(channels),
        x: h,
        // Far from zero, so that rounding h to float16 does not decide what passes the ReLU.
        residual: trial.input(noise(random, h.size).map((value) => value + 7 * Math.sign(value))),
        y,
        statistics: trial.output(2 * channels),
      }
      const [weight, nextWeight] = [parameter(9 * 16 * channels), parameter(channels * 16)]
      const operations: Operation[] = [
        { op: 'conv', shape, x, weight, bias: parameter(channels), addend: null, y: h },
        { op: 'batch-norm', from: 'batch', update: 0, mean, variance, ...norm },
        { op: 'conv-input-gradient', shape: next, dy, weight: nextWeight, addend, dx: dNext },
        { op: 'batch-norm-gradient', from: 'batch', ...norm, dy: dNext, dz, dx },
      ]
      await check(trial, operations, [h, y, norm.statistics, dz, dx])
    })

    it('matrix product and GELU', async () => {
      const [rows, channels, outChannels] = [5, 16, 32]
      const shape: ConvShape = {
        batch: 1,
        height: rows,
        width: 1,
        outHeight: rows,
        outWidth: 1,
        channels,
        outChannels,
        kernel: 1,
        stride: 1,
        pad: 0,
      }
      const trial = new Trial(target, { variant: 1 })
      const weight = () => trial.parameter(noise(random, channels * outChannels))
      const [x, dy] = [channels, channels].map((width) => trial.input(noise(random, rows * width)))
      const [h, y, dh, dx] = Array.from({ length: 4 }, () => trial.output(rows * outChannels))
      const next = { ...shape, channels: outChannels, outChannels: channels }
      const operations: Operation[] = [
        {
          op: 'conv',
          shape,
          x,
          weight: weight(),
          bias: trial.parameter(noise(random, outChannels)),
          addend: null,
          y: h,
        },
        { op: 'gelu', x: h, y },
        { op: 'conv-input-gradient', shape: next, dy, weight: weight(), addend: null, dx: dh },
        { op: 'gelu-gradient', x: h, dy: dh, dx },
      ]
      await check(trial, operations, [h, y, dx])
    })
  })
}
