import { expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { noise } from '../contract/trial.fixture.ts'
import { withOutputs } from '../contract/window.fixture.ts'
import { convolveByRows, convolveByTaps } from './convolutions.ts'
import { openHeap } from './heap.ts'

it.each([
  { batch: 3, height: 1, width: 1, kernel: 3, stride: 1, pad: 1 },
  { batch: 35, height: 2, width: 2, kernel: 3, stride: 1, pad: 1 },
  { batch: 17, height: 6, width: 5, kernel: 3, stride: 2, pad: 1 },
  { batch: 1, height: 5, width: 5, kernel: 1, stride: 2, pad: 0 },
  { batch: 1, height: 3, width: 13, kernel: 5, stride: 1, pad: 2 },
])(
  'by taps and by rows, $kernel x $kernel over $height x $width is bitwise the same',
  async (given) => {
    const shape = { ...withOutputs({ ...given, channels: 80 }), outChannels: 32 }
    const { batch, height, width, channels, outHeight, outWidth, outChannels, kernel } = shape
    const heap = await openHeap('simd')
    const random = randomStream(1, 'conv')
    const filled = (size: number) => {
      const address = heap.allocate(size)
      heap.floats(address, size).set(noise(random, size))
      return address
    }
    const sizes = [
      batch * outHeight * outWidth * outChannels,
      batch * height * width * channels,
      kernel * kernel * channels * outChannels,
    ]
    const [dy, x, weight, bias] = [...sizes, outChannels].map(filled)
    const [taps, rows] = [convolveByTaps, convolveByRows].map((way) => {
      const { scratch, forward, inputGradient, filterGradient } = way(shape, heap.kernels)
      const results = sizes.map(filled)
      forward(x, weight, bias, results[0], filled(scratch.forward))
      inputGradient(dy, weight, x, results[1], filled(scratch.inputGradient))
      filterGradient(x, dy, results[2], filled(scratch.filterGradient))
      return results.map((address, i) => heap.integers(address, sizes[i]).join())
    })
    expect(taps.map((bits, i) => bits === rows[i])).toEqual([true, true, true])
  },
)
