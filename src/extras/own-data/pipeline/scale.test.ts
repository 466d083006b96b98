import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { randomStream } from '../../../engine/index.ts'
import { cropAndScaleImage, describeCropping, toModelImage } from './scale.ts'

const random = randomStream(1, 'pixels')
const noise = (width: number, height: number) => ({
  width,
  height,
  data: new Uint8Array(3 * width * height).map(() => random.integer(256)),
})

it('shrinks like repeating every pixel, and then averaging whole blocks', async () => {
  const size = fc.integer({ min: 5, max: 14 })
  const check = (width: number, height: number, side: number) => {
    const [image, own] = [noise(width, height), Math.min(width, height)]
    const sums = new Float64Array(3 * side * side)
    for (let y = 0; y < own * side; y++)
      for (let x = 0; x < own * side; x++) {
        const from =
          (((height - own) >> 1) + Math.floor(y / side)) * width +
          ((width - own) >> 1) +
          Math.floor(x / side)
        for (let color = 0; color < 3; color++)
          sums[3 * (Math.floor(y / own) * side + Math.floor(x / own)) + color] +=
            image.data[3 * from + color]
      }
    expect(cropAndScaleImage(image, [side, side, 3])).toEqual(
      Uint8Array.from(sums, (total) => Math.round(total / (own * own))),
    )
  }
  await fc.assert(fc.property(size, size, fc.integer({ min: 1, max: 5 }), check), {
    seed: 1,
    numRuns: 30,
  })
})

it.each([32, 64, 98])('leaves an image of %i pixels as it is', (side) => {
  const image = noise(side, side)
  expect(toModelImage(image, [side, side, 3])).toEqual(image.data)
})

it('puts what is transparent on white, and weighs colors for gray', () => {
  const pixel = (...data: number[]) => ({ width: 1, height: 1, data: Uint8Array.from(data) })
  expect([
    ...cropAndScaleImage(pixel(0, 0, 0, 0), [2, 2, 1]),
    ...cropAndScaleImage(pixel(0, 255, 0), [1, 1, 1]),
  ]).toEqual([255, 255, 255, 255, 150])
})

it.each([
  { ink: [255, 255, 255, 255], expected: [255, 0] },
  { ink: [245, 245, 245, 128], expected: [123, 0] },
  { ink: [0, 0, 0, 255], expected: [0, 255] },
  { ink: [180, 180, 180, 255], expected: [180, 255] },
])('keeps a line of the color $ink visible on a transparent background', ({ ink, expected }) => {
  const data = Uint8Array.from([ink, [0, 0, 0, 0], ink, [0, 0, 0, 0]].flat())
  expect([...cropAndScaleImage({ width: 2, height: 2, data }, [2, 2, 1])]).toEqual([
    ...expected,
    ...expected,
  ])
})

it('says how much is cropped', () => {
  expect(describeCropping([noise(20, 19)])).toEqual([])
  expect(describeCropping([noise(3, 9), noise(2, 2)])).toEqual([
    expect.stringMatching(/^Cropped 1 of 2 images .* up to 67 %/),
  ])
})
