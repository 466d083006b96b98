import { roundPixels } from '../../../base/format.ts'

/** A point in pixels, from the upper left corner of the area between the axes. */
export type PixelPoint = readonly [x: number, y: number]

/** Returns the SVG path data of a line through points in pixels. Null makes a gap. */
export function toPathData(points: readonly (PixelPoint | null)[]): string {
  let data = ''
  let command = 'M'
  for (const point of points) {
    if (point) data += `${command}${roundPixels(point[0])} ${roundPixels(point[1])}`
    command = point ? 'L' : 'M'
  }
  return data
}
