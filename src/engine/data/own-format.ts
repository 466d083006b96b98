/*
 * The format in which a user's own images reach a model: their size, their channels, and the
 * statistics with which they are normalized.
 */

import { sum } from '../base/sums.ts'
import type { ImageFormat } from './dataset.ts'
import { cifarFormats } from './sets/cifar-formats.ts'

export const [MIN_IMAGE_SIZE, MAX_IMAGE_SIZE] = [4, 224]

type Statistics = Pick<ImageFormat, 'mean' | 'std'>

export const STATISTICS_FORM = 'MEAN/STD with one or three numbers each, such as 0.5/0.5'

/** Null for a text of another form. */
export function readStatistics(text: string): Statistics | null {
  const lists = text
    .split('/')
    .map((list) =>
      list.split(',').map((number) => (number.trim() === '' ? Number.NaN : Number(number))),
    )
  const [mean, std] = lists
  const isList = (list: number[]) => [1, 3].includes(list.length) && list.every(Number.isFinite)
  return lists.length === 2 && lists.every(isList) && std.every((one) => one > 0)
    ? { mean, std }
    : null
}

/**
 * The images that an imported model takes; undefined for other layers. This is asked often, so the
 * graph is not parsed.
 */
export const importedInputOf = (layers = ''): number[] | undefined =>
  /"input":\[(\d+),(\d+),(\d)\]/.exec(layers)?.slice(1).map(Number)

export interface OwnFormatChoice {
  pictureSize: number
  imageStatistics?: string
  layers?: string
}

/**
 * Statistics that nobody has measured are those of CIFAR-10. Images are gray if the statistics or
 * an imported model have one channel.
 */
export function ownFormatOf({
  pictureSize,
  imageStatistics = '',
  layers,
}: OwnFormatChoice): ImageFormat {
  const { mean, std } = readStatistics(imageStatistics) ?? cifarFormats.cifar10
  const channels = importedInputOf(layers)?.[2] === 1 ? 1 : Math.max(mean.length, std.length)
  const fitted = (values: number[]) =>
    values.length === channels ? values : new Array(channels).fill(sum(values) / values.length)
  return { imageShape: [pictureSize, pictureSize, channels], mean: fitted(mean), std: fitted(std) }
}

/** The settings under which own images have the format that a model has learned from. */
export function settingsForFormat({ imageShape, mean, std }: ImageFormat): {
  pictureSize: number
  imageStatistics: string
} {
  const isUsual =
    String([mean, std]) === String([cifarFormats.cifar10.mean, cifarFormats.cifar10.std])
  return { pictureSize: imageShape[0], imageStatistics: isUsual ? 'cifar10' : `${mean}/${std}` }
}
