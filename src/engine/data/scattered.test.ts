import { expect, it } from 'vitest'
import { randomStream, shuffle } from '../base/random.ts'
import type { Dataset } from './dataset.ts'
import { readScattered } from './scattered.ts'

/** Each image is its own place in the file, in four bytes. */
const dataset = { manifest: { imageShape: [1, 1, 4] } } as Dataset

async function scattered(places: number[], maxGap: number) {
  const requests: [start: number, count: number][] = []
  const read = async (start: number, count: number) => {
    requests.push([start, count])
    return new Uint8Array(Uint32Array.from({ length: count }, (_, i) => start + i).buffer)
  }
  const images = await readScattered(dataset, Uint32Array.from(places), { read, maxGap })
  return { found: [...new Uint32Array(images.buffer)], requests }
}

it.each([0, 1, 50])(
  'returns the images in the order asked for, with gaps of %i',
  async (maxGap) => {
    for (const count of [0, 1, 30, 11_000, 12_000]) {
      const places = shuffle(
        [...new Array(12_000).keys()],
        randomStream(count, 'sample', maxGap),
      ).slice(0, count)
      const { found, requests } = await scattered(places, maxGap)
      expect(found).toEqual(places)
      expect(requests.filter(([, length]) => length > 5_000)).toEqual([])
    }
  },
)

it('reads nearby images in one request, and no unneeded images with a gap of 0', async () => {
  const places = [20, 4, 3, 7]
  expect((await scattered(places, 0)).requests.join(' ')).toBe('3,2 7,1 20,1')
  expect((await scattered(places, 2)).requests.join(' ')).toBe('3,5 20,1')
})
