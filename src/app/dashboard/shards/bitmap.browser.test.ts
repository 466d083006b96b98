import { expect, test } from 'vitest'
import { toBitmapUrl } from './bitmap.ts'

/** What the browser draws, as red, green and blue of each pixel. */
async function pixelsOf(url: string, width: number, height: number): Promise<number[]> {
  const image = new Image()
  image.src = url
  await image.decode()
  expect([image.naturalWidth, image.naturalHeight]).toEqual([width, height])
  const context = new OffscreenCanvas(width, height).getContext('2d')
  context?.drawImage(image, 0, 0)
  return [...(context?.getImageData(0, 0, width, height).data ?? [])].filter((_, i) => i % 4 < 3)
}

test('the browser draws the same pixels, in color and in gray, also where rows need padding', async () => {
  const color = Uint8Array.from({ length: 5 * 3 * 3 }, (_, i) => (i * 37) % 256)
  expect(await pixelsOf(toBitmapUrl(color, [3, 5, 3]), 5, 3)).toEqual([...color])
  const gray = Uint8Array.of(0, 50, 100, 150, 200, 250)
  expect(await pixelsOf(toBitmapUrl(gray, [2, 3, 1]), 3, 2)).toEqual(
    [...gray].flatMap((value) => [value, value, value]),
  )
})
