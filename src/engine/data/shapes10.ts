/*
 * Shapes-10, a synthetic data set that needs no files: ten classes of simple shapes, rendered from
 * seeded random numbers. Everybody gets the same images.
 */

import cosine from '@stdlib/math-base-special-cos'
import sine from '@stdlib/math-base-special-sin'
import { randomStream } from '../base/random.ts'
import { countImageBytes, type Dataset, type DatasetManifest } from './dataset.ts'

/** The width and height of an image in pixels. */
const IMAGE_SIZE = 32
const TRAIN_PER_CLASS = 1_000
const TEST_PER_CLASS = 200
/** The noise on each channel is uniform within ± this value, on a scale up to 255. */
const NOISE_AMPLITUDE = 20
/** The fraction of images whose shape is lighter than the background. */
const LIGHTER_FRACTION = 0.75
/** The range of a background's red, green and blue. */
const BACKGROUND_RANGE = [60, 150] as const
/**
 * Each image has a synthetic owner, which stands in for a person such as a writer. The owner
 * follows from the background color, whose three channels are each divided into this many bins.
 */
const OWNER_BINS = 4

/**
 * Signed distance in pixels from (x, y) to the edge of each shape, negative inside. The shape's
 * center is (0, 0) and its radius r.
 */
const distanceByShape: Record<string, (x: number, y: number, r: number) => number> = {
  circle: (x, y, r) => norm(x, y) - r,
  square: (x, y, r) => Math.max(Math.abs(x), Math.abs(y)) - 0.85 * r,
  triangle: (x, y, r) => Math.max(0.866 * Math.abs(x) - 0.5 * y, y) - 0.6 * r,
  plus: (x, y, r) => distanceToPlus(x, y, r),
  cross: (x, y, r) => distanceToPlus((x + y) * Math.SQRT1_2, (x - y) * Math.SQRT1_2, r),
  ring: (x, y, r) => Math.abs(norm(x, y) - 0.78 * r) - 0.22 * r,
  frame: (x, y, r) => Math.abs(Math.max(Math.abs(x), Math.abs(y)) - 0.7 * r) - 0.2 * r,
  rows: (x, y, r) => Math.max(Math.abs(x) - 0.9 * r, Math.abs(Math.abs(y) - 0.55 * r) - 0.25 * r),
  columns: (x, y, r) =>
    Math.max(Math.abs(y) - 0.9 * r, Math.abs(Math.abs(x) - 0.55 * r) - 0.25 * r),
  star: (x, y, r) => norm(x, y) - r * (0.62 + 0.38 * cosFivefold(-y / norm(x, y))),
}

function norm(x: number, y: number): number {
  return Math.sqrt(x * x + y * y)
}

/** Returns cos(5 a) for cos(a), which is the Chebyshev polynomial T5. */
function cosFivefold(cos: number): number {
  return cos * (5 + cos * cos * (16 * cos * cos - 20))
}

function distanceToPlus(x: number, y: number, r: number): number {
  return Math.min(distanceToBar(x, y, r), distanceToBar(y, x, r))
}

/** This is a separate function, because creating a closure for every pixel is slow. */
function distanceToBar(along: number, across: number, r: number): number {
  return Math.max(Math.abs(along) - r, Math.abs(across) - 0.28 * r)
}

const distanceByLabel = Object.values(distanceByShape)

const manifest: DatasetManifest = {
  schema: 'tabswarm/dataset/1',
  name: 'shapes10',
  title: 'Shapes-10',
  classes: distanceByLabel.length,
  classNames: Object.keys(distanceByShape),
  imageShape: [IMAGE_SIZE, IMAGE_SIZE, 3],
  mean: [0.5, 0.5, 0.5],
  std: [0.25, 0.25, 0.25],
  trainClassCounts: distanceByLabel.map(() => TRAIN_PER_CLASS),
  testRecords: TEST_PER_CLASS * distanceByLabel.length,
  owners: OWNER_BINS * OWNER_BINS * OWNER_BINS,
  source: 'drawn by this program',
}

/**
 * Ten shapes with random position, size, tilt and colors, lighter or darker than the background,
 * with noise. The data set is hard for a linear model. Every image follows from its index alone, so
 * a worker renders only its shard. For the partition by owners, images with similar backgrounds
 * have the same synthetic owner.
 */
export const shapes10: Dataset = {
  manifest,
  /** The training images are sorted by class. In their original order, the classes take turns. */
  async trainRecords() {
    const classes = distanceByLabel.length
    return Uint32Array.from(
      { length: classes * TRAIN_PER_CLASS },
      (_, i) => (i % TRAIN_PER_CLASS) * classes + Math.floor(i / TRAIN_PER_CLASS),
    )
  },
  async trainOwners() {
    return Uint32Array.from({ length: distanceByLabel.length * TRAIN_PER_CLASS }, (_, i) =>
      computeOwner(drawImageParameters(...toTrainImageKey(i))),
    )
  },
  async trainImages(start, count) {
    return renderImages(count, (i) => toTrainImageKey(start + i))
  },
  async testLabels() {
    return Uint8Array.from({ length: manifest.testRecords }, (_, i) => i % distanceByLabel.length)
  },
  async testImages(count) {
    return renderImages(count, (i) => [
      'test',
      i % distanceByLabel.length,
      Math.floor(i / distanceByLabel.length),
    ])
  },
}

type ImageKey = [split: string, label: number, index: number]

const toTrainImageKey = (i: number): ImageKey => [
  'train',
  Math.floor(i / TRAIN_PER_CLASS),
  i % TRAIN_PER_CLASS,
]

function renderImages(count: number, getKey: (i: number) => ImageKey): Uint8Array {
  const exampleBytes = countImageBytes(manifest.imageShape)
  const images = new Uint8Array(count * exampleBytes)
  for (let i = 0; i < count; i++) images.set(renderCached(getKey(i)), i * exampleBytes)
  return images
}

/**
 * Caches rendered images, because rendering takes a tenth of a short run, and comparisons train
 * many runs on the same images. The whole data set takes 37 MB.
 */
const imageCache = new Map<string, Uint8Array>()

function renderCached(imageKey: ImageKey): Uint8Array {
  const key = imageKey.join()
  let image = imageCache.get(key)
  if (!image) {
    image = new Uint8Array(countImageBytes(manifest.imageShape))
    renderImage(image, ...imageKey)
    imageCache.set(key, image)
  }
  return image
}

/** Draws an image's random parameters. The returned random source continues with its noise. */
function drawImageParameters(split: string, label: number, index: number) {
  const random = randomStream(10, 'shapes10', split, label, index)
  const drawBetween = (low: number, high: number) => low + (high - low) * random.uniform()
  const radius = drawBetween(7, 12)
  const [centerX, centerY] = [drawBetween(-4, 4), drawBetween(-4, 4)].map(
    (shift) => (IMAGE_SIZE - 1) / 2 + shift,
  )
  const tilt = drawBetween(-0.25, 0.25)
  const background = [0, 1, 2].map(() => drawBetween(...BACKGROUND_RANGE))
  const sign = random.uniform() < LIGHTER_FRACTION ? 1 : -1
  const foreground = background.map((value) => value + sign * drawBetween(50, 100))
  return { random, radius, centerX, centerY, tilt, background, foreground }
}

/**
 * Returns an image's synthetic owner: the bins of the background's three channels, read as the
 * digits of a number in base `OWNER_BINS`.
 */
function computeOwner({ background }: { background: number[] }): number {
  const [low, high] = BACKGROUND_RANGE
  return background.reduce(
    (owner, value) => owner * OWNER_BINS + Math.floor((OWNER_BINS * (value - low)) / (high - low)),
    0,
  )
}

function renderImage(pixels: Uint8Array, split: string, label: number, index: number): void {
  const { random, radius, centerX, centerY, tilt, background, foreground } = drawImageParameters(
    split,
    label,
    index,
  )
  const cos = cosine(tilt)
  const sin = sine(tilt)
  let outputIndex = 0
  for (let row = 0; row < IMAGE_SIZE; row++)
    for (let column = 0; column < IMAGE_SIZE; column++) {
      const dx = column - centerX
      const dy = row - centerY
      const distance = distanceByLabel[label](cos * dx + sin * dy, cos * dy - sin * dx, radius)
      const coverage = Math.min(1, Math.max(0, 0.5 - distance))
      const noise = random.bits()
      for (let channel = 0; channel < 3; channel++) {
        const byte = (noise >>> (8 * channel)) & 255
        const value =
          background[channel] +
          coverage * (foreground[channel] - background[channel]) +
          (byte / 127.5 - 1) * NOISE_AMPLITUDE
        pixels[outputIndex++] = Math.min(255, Math.max(0, Math.round(value)))
      }
    }
}
