/* Every engine must compute convolutions and their gradients like this plain code in float64. */

import * as fc from 'fast-check'
import { describe, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { type ConvShape, countTaps } from '../../plan/operations.ts'
import { isWgsl } from '../choose.ts'
import { expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'
import { forEachTap, type WindowCase, withOutputs } from './window.fixture.ts'

interface Case extends WindowCase, Pick<ConvShape, 'outChannels' | 'groups'> {
  /** floats in front of the weights */
  gap: number
  bias: boolean
  addend: boolean
  /** as in Target.run */
  variant: number
}

const random = randomStream(1, 'conv')
/** Compares the kernels of convolutions with float64, for both usual and unusual sizes. */
export function describeConvContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  /** Compares a convolution and both of its gradients with plain loops. */
  async function check({ gap, bias, addend, variant, ...given }: Case): Promise<void> {
    const shape = withOutputs(given)
    const { batch, height, width, channels, outHeight, outWidth, outChannels, groups = 1 } = shape
    const [inputs, outputs] = [channels / groups, outChannels / groups]
    const [xs, ws] = [
      noise(random, batch * height * width * channels),
      noise(random, countTaps(shape) * inputs * outChannels),
    ]
    const [bs, residual, dys, before] = [
      noise(random, outChannels),
      noise(random, batch * outHeight * outWidth * outChannels),
      noise(random, batch * outHeight * outWidth * outChannels),
      noise(random, xs.length),
    ]
    const trial = new Trial(target, { gap, variant })
    const [weight, biases] = [trial.parameter(ws), trial.parameter(bs)]
    const [x, dy, sum, added] = [
      trial.input(xs),
      trial.input(dys),
      trial.input(before),
      trial.input(residual),
    ]
    const [y, dx] = [trial.output(dys.length), trial.output(xs.length)]
    const outcome = await trial.run([
      {
        op: 'conv',
        shape,
        x,
        weight,
        bias: bias ? biases : null,
        addend: addend ? added : null,
        y,
      },
      { op: 'conv-input-gradient', shape, dy, weight, addend: addend ? sum : null, dx },
      { op: 'conv-filter-gradient', shape, x, dy, weight, bias: bias ? biases : null },
    ])

    const ys = Float64Array.from(
      dys,
      (_, i) => (bias ? bs[i % outChannels] : 0) + (addend ? residual[i] : 0),
    )
    const dxs = Float64Array.from(xs, (_, i) => (addend ? before[i] : 0))
    const dws = new Float64Array(ws.length)
    forEachTap(shape, (pixel, tap, output) => {
      for (let ci = 0; ci < inputs; ci++)
        for (let co = 0; co < outChannels; co++) {
          const x = pixel * channels + Math.floor(co / outputs) * inputs + ci
          const [w, y] = [(tap * inputs + ci) * outChannels + co, output * outChannels + co]
          ys[y] += xs[x] * ws[w]
          dxs[x] += dys[y] * ws[w]
          dws[w] += xs[x] * dys[y]
        }
    })
    const dbs = new Float64Array(outChannels)
    dys.forEach((value, i) => {
      dbs[i % outChannels] += value
    })
    expectClose(outcome.of(y), ys, 'y')
    expectClose(outcome.of(dx), dxs, 'dx')
    expectClose(outcome.gradient(weight), dws, 'weight gradient')
    if (bias) expectClose(outcome.gradient(biases), dbs, 'bias gradient')
  }

  describe('convolution, its gradients and that of a bias', () => {
    it.each([
      // width, channels, out, kernel, stride, pad, batch
      [1, 1, 1, 1, 1, 0, 1],
      [5, 3, 8, 3, 1, 1, 2],
      [7, 6, 5, 3, 2, 1, 1],
      [16, 8, 12, 3, 2, 1, 2],
      [16, 12, 8, 1, 2, 0, 1],
      [33, 3, 6, 5, 3, 2, 1],
      [33, 8, 8, 3, 1, 1, 1],
      [16, 4, 3, 2, 2, 0, 3],
      [5, 1, 4, 1, 1, 1, 2],
      [7, 4, 4, 5, 1, 0, 2],
    ])(
      'width %i, %i to %i channels, kernel %i, stride %i, pad %i, batch %i',
      (width, channels, outChannels, kernel, stride, pad, batch) =>
        check({
          batch,
          height: width === 1 ? 1 : 7,
          width,
          channels,
          outChannels,
          kernel,
          stride,
          pad,
          gap: batch === 2 ? 5 : 4,
          bias: width % 2 === 0,
          addend: width % 2 === 1,
          variant: 0,
        }),
    )

    // The CPU's fast algorithm takes outputs whose sides and channels are multiples of 4. The last
    // two cases have more tiles than it computes at once.
    const fast = [
      // height, width, channels, out, pad, batch
      [4, 4, 4, 4, 1, 1],
      [12, 16, 12, 20, 1, 3],
      [4, 8, 16, 32, 1, 2],
      [8, 4, 20, 16, 1, 5],
      [6, 10, 8, 4, 0, 3],
      [24, 32, 4, 8, 1, 2],
      [26, 30, 12, 20, 0, 2],
    ]
    it.each(isWgsl(target.name) ? fast.slice(0, 1) : fast)(
      '3x3 over %i x %i, %i to %i channels, pad %i, batch %i',
      (height, width, channels, outChannels, pad, batch) =>
        check({
          batch,
          height,
          width,
          channels,
          outChannels,
          kernel: 3,
          stride: 1,
          pad,
          gap: 4,
          bias: batch < 3,
          addend: batch > 2,
          variant: 0,
        }),
    )

    // The CPU reads so many weights only once.
    it.skipIf(isWgsl(target.name)).each([3, 4])(
      'a dense layer of %i rows with more than a million weights',
      (width) =>
        check({
          batch: 1,
          height: 1,
          width,
          channels: 15_492,
          outChannels: 68,
          kernel: 1,
          stride: 1,
          pad: 0,
          gap: 4,
          bias: width < 4,
          addend: width > 1,
          variant: 0,
        }),
    )

    // GPUs compute multiples of 16 channels in tiles. Here the last rows and columns of tiles are
    // incomplete.
    it.each([
      // height, width, channels, out, kernel, stride, batch
      [5, 7, 16, 48, 3, 1, 2],
      [6, 9, 32, 16, 3, 2, 1],
      [5, 13, 48, 64, 1, 1, 3],
      [1, 5, 64, 32, 1, 1, 1],
    ])(
      'tiles of %i x %i, %i to %i channels, kernel %i, stride %i, batch %i',
      (height, width, channels, outChannels, kernel, stride, batch) =>
        check({
          batch,
          height,
          width,
          channels,
          outChannels,
          kernel,
          stride,
          pad: kernel >> 1,
          gap: 4,
          bias: width % 2 === 1,
          addend: batch > 1,
          variant: 1,
        }),
    )

    const usual = {
      batch: 2,
      height: 7,
      width: 6,
      kernel: 3,
      stride: 1,
      pad: 1,
      gap: 4,
      bias: true,
      addend: false,
      variant: 0,
    }
    const others: Record<string, Partial<Case> & Pick<Case, 'channels' | 'outChannels'>> = {
      depthwise: { channels: 20, outChannels: 20, groups: 20, batch: 4, variant: 1 },
      'depthwise 5x5 with a stride': {
        channels: 19,
        outChannels: 19,
        groups: 19,
        kernel: 5,
        stride: 2,
        pad: 2,
        addend: true,
      },
      'depthwise over one pixel': {
        channels: 8,
        outChannels: 8,
        groups: 8,
        height: 1,
        width: 1,
        gap: 5,
        bias: false,
      },
      'two outputs for each input': { channels: 3, outChannels: 6, groups: 3 },
      'groups of 16': {
        channels: 32,
        outChannels: 32,
        groups: 2,
        batch: 5,
        stride: 2,
        addend: true,
        variant: 1,
      },
      'groups of 1x1': { channels: 10, outChannels: 22, groups: 2, kernel: 1, pad: 0, batch: 4 },
      '1x7': {
        channels: 16,
        outChannels: 16,
        kernel: 1,
        pad: 0,
        across: { kernel: 7, stride: 1, pad: 3 },
        variant: 1,
      },
      'two strides, and padding only behind': {
        channels: 3,
        outChannels: 5,
        pad: 0,
        across: { kernel: 2, stride: 3, pad: 0 },
        more: 2,
      },
      '7x7 with stride 2': {
        channels: 3,
        outChannels: 8,
        height: 12,
        kernel: 7,
        stride: 2,
        pad: 3,
        variant: 1,
      },
      '11x11 with stride 4': {
        channels: 3,
        outChannels: 6,
        height: 19,
        width: 15,
        kernel: 11,
        stride: 4,
        pad: 2,
      },
      '4x4 with stride 4': {
        channels: 3,
        outChannels: 8,
        height: 8,
        width: 13,
        kernel: 4,
        stride: 4,
        pad: 0,
        variant: 1,
      },
      'many weights over one pixel': {
        channels: 96,
        outChannels: 80,
        height: 1,
        width: 1,
        batch: 3,
        variant: 1,
      },
      'many weights from 2x2 pixels to one': {
        channels: 80,
        outChannels: 96,
        height: 2,
        width: 2,
        stride: 2,
        addend: true,
      },
    }
    it.each(Object.keys(others))('%s', { tags: 'long' }, (name) =>
      check({ ...usual, ...others[name] }),
    )

    const few = fc.constantFrom(1, 3, 6, 8, 12)
    const cases: fc.Arbitrary<Case> = fc
      .record({
        batch: fc.constantFrom(1, 2, 3),
        height: fc.constantFrom(1, 4, 7),
        width: fc.constantFrom(1, 5, 7, 16, 33),
        channels: few,
        outChannels: few,
        kernel: fc.constantFrom(1, 2, 3, 5),
        stride: fc.constantFrom(1, 2, 3),
        pad: fc.constantFrom(0, 1, 2),
        gap: fc.constantFrom(4, 5),
        bias: fc.boolean(),
        addend: fc.boolean(),
        variant: fc.nat(100),
      })
      .filter(({ height, width, kernel, pad }) => Math.min(height, width) + 2 * pad >= kernel)
    it('matches the reference for random shapes and variants', { tags: 'long' }, () =>
      fc.assert(fc.property(cases, check), { seed: 1, numRuns: 8, endOnFailure: true }),
    )
  })
}
