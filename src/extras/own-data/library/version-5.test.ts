import { expect, it } from 'vitest'
import { scaleImageAsInVersion5 } from './version-5.ts'

it('center-crops and scales an image, on a white background', () => {
  const pixels = [
    [9, 9, 9, 255],
    [0, 0, 0, 255],
    [200, 100, 0, 0],
    [9, 9, 9, 255],
  ]
  const wide = { width: 4, height: 2, data: Uint8Array.from([...pixels, ...pixels].flat()) }
  expect([...scaleImageAsInVersion5(wide, [1, 1, 3])]).toEqual([128, 128, 128])
  expect([...scaleImageAsInVersion5(wide, [4, 4, 1]).subarray(0, 4)]).toEqual([0, 0, 255, 255])
})
