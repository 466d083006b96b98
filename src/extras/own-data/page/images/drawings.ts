import { ownImageSizes, randomStream } from '../../../../engine/index.ts'
import { rasterizeStrokes, type Stroke } from '../../images/pen.ts'

/*
 * Generates random sketches of a fish, a sun and a house, as strokes in the unit square. They are
 * examples for users who would rather not draw, and the training data of the simulated workers
 * ("friends") who join a user who is alone in a room.
 */

type SketchGenerator = (random: () => number) => Stroke[]

const uniform = (random: () => number, min: number, max: number) => min + (max - min) * random()

/** Draws a wobbly ellipse, as a hand would. */
function drawEllipse(
  random: () => number,
  x: number,
  y: number,
  radiusX: number,
  radiusY: number,
): Stroke {
  const [wobble, phase] = [uniform(random, 0, 0.12), uniform(random, 0, 6)]
  return Array.from({ length: 25 }, (_, i) => {
    const angle = (i / 24) * 2 * Math.PI + phase
    const distance = 1 + wobble * Math.sin(2 * angle + phase)
    return [x + radiusX * distance * Math.cos(angle), y + radiusY * distance * Math.sin(angle)]
  })
}

/** Draws a polyline whose corners are each a little off. */
const drawPolyline = (random: () => number, ...corners: [x: number, y: number][]): Stroke =>
  corners.map(([x, y]) => [x + uniform(random, -0.025, 0.025), y + uniform(random, -0.025, 0.025)])

const drawFish: SketchGenerator = (random) => {
  const x = uniform(random, 0.42, 0.5)
  const y = uniform(random, 0.4, 0.6)
  const halfLength = uniform(random, 0.17, 0.26)
  const halfHeight = uniform(random, 0.09, 0.16)
  const tailDirection = random() < 0.5 ? -1 : 1
  const [tailStart, tailEnd] = [
    x + tailDirection * halfLength,
    x + tailDirection * (halfLength + uniform(random, 0.12, 0.17)),
  ]
  return [
    drawEllipse(random, x, y, halfLength, halfHeight),
    drawPolyline(random, [tailStart, y], [tailEnd, y - 0.1], [tailEnd, y + 0.1], [tailStart, y]),
  ]
}

const drawSun: SketchGenerator = (random) => {
  const x = uniform(random, 0.42, 0.58)
  const y = uniform(random, 0.42, 0.58)
  const radius = uniform(random, 0.13, 0.21)
  const rayCount = Math.round(uniform(random, 6, 12))
  const gap = uniform(random, 0.02, 0.07)
  const rayLength = uniform(random, 0.09, 0.17)
  const phase = uniform(random, 0, 1)
  return [
    drawEllipse(random, x, y, radius, radius),
    ...Array.from({ length: rayCount }, (_, i): Stroke => {
      const angle = ((i + phase) / rayCount) * 2 * Math.PI + uniform(random, -0.1, 0.1)
      const toPoint = (distance: number): [number, number] => [
        x + distance * Math.cos(angle),
        y + distance * Math.sin(angle),
      ]
      return [toPoint(radius + gap), toPoint(radius + gap + rayLength * uniform(random, 0.7, 1.3))]
    }),
  ]
}

const drawHouse: SketchGenerator = (random) => {
  const [left, right] = [uniform(random, 0.12, 0.32), uniform(random, 0.68, 0.88)]
  const ridgeY = uniform(random, 0.08, 0.25)
  const eavesY = uniform(random, 0.38, 0.52)
  const floorY = uniform(random, 0.75, 0.92)
  const ridgeX = (left + right) / 2 + uniform(random, -0.06, 0.06)
  const overhang = random() < 0.5 ? 0 : uniform(random, 0.03, 0.08)
  const strokes = [
    drawPolyline(random, [left, eavesY], [left, floorY], [right, floorY], [right, eavesY]),
    drawPolyline(
      random,
      [left - overhang, eavesY],
      [ridgeX, ridgeY],
      [right + overhang, eavesY],
      [left - overhang, eavesY],
    ),
  ]
  const doorWidth = uniform(random, 0.08, 0.14)
  const doorLeft = uniform(random, left + 0.08, right - doorWidth - 0.08)
  if (random() < 0.6)
    strokes.push(
      drawPolyline(
        random,
        [doorLeft, floorY],
        [doorLeft, floorY - 0.2],
        [doorLeft + doorWidth, floorY - 0.2],
        [doorLeft + doorWidth, floorY],
      ),
    )
  return strokes
}

/** What the lab can draw, by the name of the class. */
export const sketchGenerators: Readonly<Record<string, SketchGenerator>> = {
  Fish: drawFish,
  Sun: drawSun,
  House: drawHouse,
}

/** Returns rasterized sketches of a class. They are seeded, and so the same on every call. */
export function generateSketches(className: string, count: number): Uint8Array[] {
  const random = randomStream(1, 'drawings', className)
  return Array.from({ length: count }, () =>
    rasterizeStrokes(
      sketchGenerators[className](() => random.uniform()),
      ownImageSizes[1],
    ),
  )
}
