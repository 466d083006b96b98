/*
 * A data set that needs no files: ten classes of simple shapes, drawn from random numbers.
 * Everybody gets the same images.
 */

import cosine from '@stdlib/math-base-special-cos'
import sine from '@stdlib/math-base-special-sin'
import { randomStream } from '../base/random.ts'
import { type Dataset, type DatasetManifest, imageBytes } from './dataset.ts'

/** width and height of an image in pixels */
const SIDE = 32
const TRAIN_PER_CLASS = 1_000
const TEST_PER_CLASS = 200
/** the noise on each channel is uniform between -NOISE and NOISE, on a scale up to 255 */
const NOISE = 20
/** share of images whose shape is lighter than the background */
const LIGHTER = 0.75
/** red, green and blue of a background are between these */
const GROUND = [60, 150] as const
/** Each painter keeps to one of so many ranges of red, green and blue. */
const GROUND_RANGES = 4

/**
 * Signed distance in pixels from (x, y) to the edge of each shape, negative inside. The shape's
 * center is (0, 0) and its radius r.
 */
const shapes: Record<string, (x: number, y: number, r: number) => number> = {
  circle: (x, y, r) => length(x, y) - r,
  square: (x, y, r) => Math.max(Math.abs(x), Math.abs(y)) - 0.85 * r,
  triangle: (x, y, r) => Math.max(0.866 * Math.abs(x) - 0.5 * y, y) - 0.6 * r,
  plus: (x, y, r) => plus(x, y, r),
  cross: (x, y, r) => plus((x + y) * Math.SQRT1_2, (x - y) * Math.SQRT1_2, r),
  ring: (x, y, r) => Math.abs(length(x, y) - 0.78 * r) - 0.22 * r,
  frame: (x, y, r) => Math.abs(Math.max(Math.abs(x), Math.abs(y)) - 0.7 * r) - 0.2 * r,
  rows: (x, y, r) => Math.max(Math.abs(x) - 0.9 * r, Math.abs(Math.abs(y) - 0.55 * r) - 0.25 * r),
  columns: (x, y, r) =>
    Math.max(Math.abs(y) - 0.9 * r, Math.abs(Math.abs(x) - 0.55 * r) - 0.25 * r),
  star: (x, y, r) => length(x, y) - r * (0.62 + 0.38 * fivefold(-y / length(x, y))),
}

function length(x: number, y: number): number {
  return Math.sqrt(x * x + y * y)
}

/** Returns cos(5 a) for cos(a). */
function fivefold(cos: number): number {
  return cos * (5 + cos * cos * (16 * cos * cos - 20))
}

function plus(x: number, y: number, r: number): number {
  return Math.min(bar(x, y, r), bar(y, x, r))
}

/** This is a separate function, because creating a closure for every pixel is slow. */
function bar(along: number, across: number, r: number): number {
  return Math.max(Math.abs(along) - r, Math.abs(across) - 0.28 * r)
}

const outlines = Object.values(shapes)

const manifest: DatasetManifest = {
  schema: 'tabswarm/dataset/1',
  name: 'shapes10',
  title: 'Shapes-10',
  classes: outlines.length,
  classNames: Object.keys(shapes),
  imageShape: [SIDE, SIDE, 3],
  mean: [0.5, 0.5, 0.5],
  std: [0.25, 0.25, 0.25],
  trainClassCounts: outlines.map(() => TRAIN_PER_CLASS),
  testRecords: TEST_PER_CLASS * outlines.length,
  owners: GROUND_RANGES * GROUND_RANGES * GROUND_RANGES,
  source: 'drawn by this program',
}

/**
 * Ten shapes with random position, size, tilt and colors, lighter or darker than the background,
 * with noise. The data set is built in, needs no download, and is hard for a linear model. Every
 * image follows from its number alone, so a worker draws only its shard. Its owners are imagined
 * painters, each with backgrounds of similar colors.
 */
export const shapes10: Dataset = {
  manifest,
  async trainRecords() {
    const classes = outlines.length
    return Uint32Array.from(
      { length: classes * TRAIN_PER_CLASS },
      (_, i) => (i % TRAIN_PER_CLASS) * classes + Math.floor(i / TRAIN_PER_CLASS),
    )
  },
  async trainOwners() {
    return Uint32Array.from({ length: outlines.length * TRAIN_PER_CLASS }, (_, i) =>
      painterOf(lookOf(...trainImage(i))),
    )
  },
  async trainImages(start, count) {
    return draw(count, (i) => trainImage(start + i))
  },
  async testLabels() {
    return Uint8Array.from({ length: manifest.testRecords }, (_, i) => i % outlines.length)
  },
  async testImages(count) {
    return draw(count, (i) => ['test', i % outlines.length, Math.floor(i / outlines.length)])
  },
}

type Which = [split: string, label: number, index: number]

const trainImage = (i: number): Which => [
  'train',
  Math.floor(i / TRAIN_PER_CLASS),
  i % TRAIN_PER_CLASS,
]

function draw(count: number, which: (i: number) => Which): Uint8Array {
  const size = imageBytes(manifest.imageShape)
  const images = new Uint8Array(count * size)
  for (let i = 0; i < count; i++) images.set(drawOnce(which(i)), i * size)
  return images
}

/**
 * Drawing takes a tenth of a short run, and comparisons train many on the same images. All of them
 * together have 37 MB.
 */
const drawnImages = new Map<string, Uint8Array>()

function drawOnce(which: Which): Uint8Array {
  const key = which.join()
  let image = drawnImages.get(key)
  if (!image) {
    image = new Uint8Array(imageBytes(manifest.imageShape))
    drawImage(image, ...which)
    drawnImages.set(key, image)
  }
  return image
}

/** Draws the random choices of an image, and leaves the random source where its noise begins. */
function lookOf(split: string, label: number, index: number) {
  const random = randomStream(10, 'shapes10', split, label, index)
  const between = (low: number, high: number) => low + (high - low) * random.uniform()
  const radius = between(7, 12)
  const [centerX, centerY] = [between(-4, 4), between(-4, 4)].map((shift) => (SIDE - 1) / 2 + shift)
  const tilt = between(-0.25, 0.25)
  const ground = [0, 1, 2].map(() => between(...GROUND))
  const sign = random.uniform() < LIGHTER ? 1 : -1
  const ink = ground.map((value) => value + sign * between(50, 100))
  return { random, radius, centerX, centerY, tilt, ground, ink }
}

/** Numbers painters by the colors of their backgrounds. */
function painterOf({ ground }: Pick<ReturnType<typeof lookOf>, 'ground'>): number {
  const [low, high] = GROUND
  return ground.reduce(
    (painter, value) =>
      painter * GROUND_RANGES + Math.floor((GROUND_RANGES * (value - low)) / (high - low)),
    0,
  )
}

function drawImage(into: Uint8Array, split: string, label: number, index: number): void {
  const { random, radius, centerX, centerY, tilt, ground, ink } = lookOf(split, label, index)
  const [cos, sin] = [cosine(tilt), sine(tilt)]
  let out = 0
  for (let row = 0; row < SIDE; row++)
    for (let column = 0; column < SIDE; column++) {
      const dx = column - centerX
      const dy = row - centerY
      const distance = outlines[label](cos * dx + sin * dy, cos * dy - sin * dx, radius)
      const coverage = Math.min(1, Math.max(0, 0.5 - distance))
      const noise = random.bits()
      for (let channel = 0; channel < 3; channel++) {
        const byte = (noise >>> (8 * channel)) & 255
        const value =
          ground[channel] + coverage * (ink[channel] - ground[channel]) + (byte / 127.5 - 1) * NOISE
        into[out++] = Math.min(255, Math.max(0, Math.round(value)))
      }
    }
}
