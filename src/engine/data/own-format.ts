/*
 * The format in which a user's own images reach a model: their size, their channels, and the
 * statistics with which they are normalized.
 */

import { sum } from '../base/sums.ts'
import type { ImageFormat } from './dataset.ts'
import { cifarFormats } from './sets/cifar-formats.ts'

export const MIN_IMAGE_SIZE = 4
export const MAX_IMAGE_SIZE = 224

type ChannelStatistics = Pick<ImageFormat, 'mean' | 'std'>

export const IMAGE_STATISTICS_SYNTAX = 'MEAN/STD with one or three numbers each, such as 0.5/0.5'

/**
 * Parses the setting `imageStatistics`. Returns null if it does not follow
 * `IMAGE_STATISTICS_SYNTAX`.
 */
export function parseImageStatistics(text: string): ChannelStatistics | null {
  const lists = text.split('/').map((list) => list.split(',').map(parseNumber))
  if (lists.length !== 2 || !lists.every(isChannelList)) return null
  const [mean, std] = lists
  return std.every((deviation) => deviation > 0) ? { mean, std } : null
}

/** Unlike `Number`, this does not read an empty text as 0. */
const parseNumber = (text: string) => (text.trim() === '' ? Number.NaN : Number(text))

const isChannelList = (values: number[]) =>
  [1, 3].includes(values.length) && values.every(Number.isFinite)

/**
 * Returns the input shape [height, width, channels] of an imported model, or undefined if the model
 * is not imported. The setting `layers` holds an imported model's graph as JSON. This function is
 * called often, so it searches the JSON without parsing it.
 */
export const findImportedInputShape = (layers = ''): number[] | undefined =>
  /"input":\[(\d+),(\d+),(\d)\]/.exec(layers)?.slice(1).map(Number)

export interface OwnImageSettings {
  imageSize: number
  imageStatistics?: string
  layers?: string
}

/**
 * Returns the format of a user's own images. The default statistics are those of CIFAR-10. Images
 * are grayscale if the statistics or an imported model have one channel.
 */
export function resolveOwnImageFormat({
  imageSize,
  imageStatistics = '',
  layers,
}: OwnImageSettings): ImageFormat {
  const { mean, std } = parseImageStatistics(imageStatistics) ?? cifarFormats.cifar10
  const [, , importedChannels] = findImportedInputShape(layers) ?? []
  const channels = importedChannels === 1 ? 1 : Math.max(mean.length, std.length)
  const fitToChannels = (values: number[]) =>
    values.length === channels ? values : new Array(channels).fill(sum(values) / values.length)
  return {
    imageShape: [imageSize, imageSize, channels],
    mean: fitToChannels(mean),
    std: fitToChannels(std),
  }
}

/** Returns the settings that give own images the format on which a model was trained. */
export function toOwnImageSettings({ imageShape, mean, std }: ImageFormat): {
  imageSize: number
  imageStatistics: string
} {
  const hasDefaultStatistics =
    String([mean, std]) === String([cifarFormats.cifar10.mean, cifarFormats.cifar10.std])
  return {
    imageSize: imageShape[0],
    imageStatistics: hasDefaultStatistics ? 'cifar10' : `${mean}/${std}`,
  }
}
