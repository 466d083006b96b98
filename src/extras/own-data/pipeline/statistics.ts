/* Measures the mean and the standard deviation with which a run normalizes own images. */

import { type ImageShape, type RunConfig, resolveInputFormat } from '../../../engine/index.ts'
import { hasColor } from './scale.ts'

/** They decide whether the others are kept in color, so they are read first. */
const MAX_MEASURED = 500
const MIN_STD = 0.01

/** Returns some of the images that a run may train on, in this shape. */
export type Sampler = (shape: ImageShape) => Uint8Array[] | Promise<Uint8Array[]>

export function sampleOf<Item>(all: readonly Item[]): Item[] {
  const length = Math.min(all.length, MAX_MEASURED)
  return Array.from({ length }, (_, i) => all[Math.floor(((i + 0.5) * all.length) / length)])
}

/** @returns a value of the setting `imageStatistics` */
export async function measuredStatistics(sample: Sampler, side: number): Promise<string> {
  const images = await sample([side, side, 3])
  if (images.length === 0) return 'cifar10'
  const channels = images.some((data) => hasColor({ width: side, height: side, data }))
    ? [0, 1, 2]
    : [0]
  const moments = channels.map((channel) => {
    // Sums of whole numbers are exact, so the order of the images does not matter.
    let [total, squares] = [0, 0]
    for (const image of images)
      for (let i = channel; i < image.length; i += 3) {
        total += image[i]
        squares += image[i] * image[i]
      }
    const count = images.length * side * side
    const mean = total / count
    return [
      mean / 255,
      Math.max(MIN_STD, Math.sqrt(Math.max(0, squares / count - mean * mean)) / 255),
    ]
  })
  return [0, 1].map((k) => moments.map((own) => Number(own[k].toFixed(4)))).join('/')
}

export function aboutStatistics(config: RunConfig): string {
  const { imageShape, mean, std } = resolveInputFormat(config)
  const told = (values: number[]) => values.map((value) => value.toFixed(4)).join(', ')
  return `Images are read as ${imageShape.join(' x ')}. Their mean is ${told(mean)}, and their std ${told(std)}.`
}
