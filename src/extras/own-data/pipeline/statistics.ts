/*
 * Measures the mean and the standard deviation with which a run normalizes the user's images.
 */

import { type ImageShape, type RunConfig, resolveInputFormat } from '../../../engine/index.ts'
import { hasColor } from './scale.ts'

/**
 * The number of images that are measured. This sample is read first, because it decides whether all
 * images are kept in color or in gray.
 */
const MAX_MEASURED_IMAGES = 500
const MIN_STD = 0.01

/** Returns some of the images that a run may train on, in this shape. */
export type ImageSampler = (shape: ImageShape) => Uint8Array[] | Promise<Uint8Array[]>

export function sampleForStatistics<Item>(items: readonly Item[]): Item[] {
  const length = Math.min(items.length, MAX_MEASURED_IMAGES)
  return Array.from({ length }, (_, i) => items[Math.floor(((i + 0.5) * items.length) / length)])
}

/**
 * Returns a value of the setting `imageStatistics`: the means, a slash, and the standard
 * deviations.
 */
export async function measureImageStatistics(
  sampleImages: ImageSampler,
  side: number,
): Promise<string> {
  const images = await sampleImages([side, side, 3])
  // Without images, the statistics of CIFAR-10 are used.
  if (images.length === 0) return 'cifar10'
  const channels = images.some((data) => hasColor({ width: side, height: side, data }))
    ? [0, 1, 2]
    : [0]
  return formatStatistics(channels.map((channel) => measureChannel(images, channel)))
}

/** Returns the mean and the mean square of a channel's bytes. */
function measureChannel(images: readonly Uint8Array[], channel: number): number[] {
  // Sums of whole numbers are exact, so the order of the images does not matter.
  let [count, total, sumOfSquares] = [0, 0, 0]
  for (const image of images)
    for (let i = channel; i < image.length; i += 3) {
      count++
      total += image[i]
      sumOfSquares += image[i] * image[i]
    }
  return [total / count, sumOfSquares / count]
}

function formatStatistics(momentsByChannel: readonly number[][]): string {
  const moments = momentsByChannel.map(([mean, meanSquare]) => {
    const std = Math.sqrt(Math.max(0, meanSquare - mean * mean))
    return { mean: mean / 255, std: Math.max(MIN_STD, std / 255) }
  })
  const round = (value: number) => Number(value.toFixed(4))
  const means = moments.map(({ mean }) => round(mean))
  const stds = moments.map(({ std }) => round(std))
  return `${means.join(',')}/${stds.join(',')}`
}

export function describeImageStatistics(config: RunConfig): string {
  const { imageShape, mean, std } = resolveInputFormat(config)
  const formatValues = (values: number[]) => values.map((value) => value.toFixed(4)).join(', ')
  return `Images are read as ${imageShape.join(' x ')}. Their mean is ${formatValues(mean)}, and their std ${formatValues(std)}.`
}

/** The owners in a room measure their images in this shape, whatever size the run has. */
export const POOLED_SHAPE: ImageShape = [32, 32, 3]
/** Moments are fixed-point integers, so that secure aggregation can add them. */
const MOMENT_SCALE = 2 ** 16

/**
 * Returns an owner's part of a room's statistics: its weight, and for each channel the weighted mean
 * and mean square.
 * @param images in `POOLED_SHAPE`
 * @param weight the rounded number of its images, which is public
 */
export function computeMomentSums(images: readonly Uint8Array[], weight: number): bigint[] {
  const moments = [0, 1, 2].flatMap((channel) => measureChannel(images, channel))
  return [1, ...moments].map((moment) =>
    images.length > 0 ? BigInt(Math.round(MOMENT_SCALE * weight * moment)) : 0n,
  )
}

/** Returns the setting `imageStatistics` from the sums of all owners. */
export function poolImageStatistics([weight, ...sums]: readonly bigint[]): string {
  if (weight <= 0n) return 'cifar10'
  const moments = sums.map((total) => Number(total) / Number(weight))
  return formatStatistics([0, 2, 4].map((i) => moments.slice(i, i + 2)))
}
