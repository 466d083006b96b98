import { randomStream } from '../../../../engine/index.ts'
import { rasterizeStrokes, type Stroke } from '../../images/pen.ts'
import { MAX_STORED_IMAGE_SIDE } from './own-images.ts'

/*
 * Generates random sketches of a fish, a sun and a house, as strokes in the unit square. They are
 * examples for users who would rather not draw, and the training data of the simulated workers
 * ("friends") who join a user who is alone in a room.
 */

type Draw = (random: () => number) => Stroke[]

const uniform = (random: () => number, min: number, max: number) => min + (max - min) * random()

/** Draws a wobbly ellipse, as a hand would. */
function drawEllipse(
  random: () => number,
  x: number,
  y: number,
  width: number,
  height: number,
): Stroke {
  const [wobble, phase] = [uniform(random, 0, 0.12), uniform(random, 0, 6)]
  return Array.from({ length: 25 }, (_, i) => {
    const angle = (i / 24) * 2 * Math.PI + phase
    const distance = 1 + wobble * Math.sin(2 * angle + phase)
    return [x + width * distance * Math.cos(angle), y + height * distance * Math.sin(angle)]
  })
}

/** Draws a polyline whose corners are each a little off. */
const drawPolyline = (random: () => number, ...corners: [x: number, y: number][]): Stroke =>
  corners.map(([x, y]) => [x + uniform(random, -0.025, 0.025), y + uniform(random, -0.025, 0.025)])

const drawFish: Draw = (random) => {
  const x = uniform(random, 0.42, 0.5)
  const y = uniform(random, 0.4, 0.6)
  const length = uniform(random, 0.17, 0.26)
  const height = uniform(random, 0.09, 0.16)
  const tailDirection = random() < 0.5 ? -1 : 1
  const [tailStart, tailEnd] = [
    x + tailDirection * length,
    x + tailDirection * (length + uniform(random, 0.12, 0.17)),
  ]
  return [
    drawEllipse(random, x, y, length, height),
    drawPolyline(random, [tailStart, y], [tailEnd, y - 0.1], [tailEnd, y + 0.1], [tailStart, y]),
  ]
}

const drawSun: Draw = (random) => {
  const x = uniform(random, 0.42, 0.58)
  const y = uniform(random, 0.42, 0.58)
  const radius = uniform(random, 0.13, 0.21)
  const rays = Math.round(uniform(random, 6, 12))
  const gap = uniform(random, 0.02, 0.07)
  const length = uniform(random, 0.09, 0.17)
  const phase = uniform(random, 0, 1)
  return [
    drawEllipse(random, x, y, radius, radius),
    ...Array.from({ length: rays }, (_, i): Stroke => {
      const angle = ((i + phase) / rays) * 2 * Math.PI + uniform(random, -0.1, 0.1)
      const toPoint = (distance: number): [number, number] => [
        x + distance * Math.cos(angle),
        y + distance * Math.sin(angle),
      ]
      return [toPoint(radius + gap), toPoint(radius + gap + length * uniform(random, 0.7, 1.3))]
    }),
  ]
}

const drawHouse: Draw = (random) => {
  const [left, right] = [uniform(random, 0.12, 0.32), uniform(random, 0.68, 0.88)]
  const top = uniform(random, 0.08, 0.25)
  const eaves = uniform(random, 0.38, 0.52)
  const floor = uniform(random, 0.75, 0.92)
  const ridge = (left + right) / 2 + uniform(random, -0.06, 0.06)
  const overhang = random() < 0.5 ? 0 : uniform(random, 0.03, 0.08)
  const lines = [
    drawPolyline(random, [left, eaves], [left, floor], [right, floor], [right, eaves]),
    drawPolyline(
      random,
      [left - overhang, eaves],
      [ridge, top],
      [right + overhang, eaves],
      [left - overhang, eaves],
    ),
  ]
  const width = uniform(random, 0.08, 0.14)
  const door = uniform(random, left + 0.08, right - width - 0.08)
  if (random() < 0.6)
    lines.push(
      drawPolyline(
        random,
        [door, floor],
        [door, floor - 0.2],
        [door + width, floor - 0.2],
        [door + width, floor],
      ),
    )
  return lines
}

/** What the lab can draw, by the name of the class. */
export const sketchGenerators: Readonly<Record<string, Draw>> = {
  Fish: drawFish,
  Sun: drawSun,
  House: drawHouse,
}

/** Returns rasterized sketches of a class. They are seeded, and so the same on every call. */
export function generateSketches(name: string, count: number): Uint8Array[] {
  const random = randomStream(1, 'drawings', name)
  return Array.from({ length: count }, () =>
    rasterizeStrokes(
      sketchGenerators[name](() => random.uniform()),
      MAX_STORED_IMAGE_SIDE,
    ),
  )
}
