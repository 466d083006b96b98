import { rasterizeStrokes, type Stroke } from '../../../../app/api/base.ts'
import { randomStream } from '../../../../engine/index.ts'
import { largestPicture } from './own-images.ts'

/*
 * Drawings that the lab makes: for people who cannot draw, and for the simulated friends, with whom
 * one person alone can see what others contribute.
 */

type Draw = (random: () => number) => Stroke[]

const between = (random: () => number, least: number, most: number) =>
  least + (most - least) * random()

/** A closed curve around a center, as unsteady as a hand. */
function roundish(
  random: () => number,
  x: number,
  y: number,
  width: number,
  height: number,
): Stroke {
  const [wobble, turn] = [between(random, 0, 0.12), between(random, 0, 6)]
  return Array.from({ length: 25 }, (_, i) => {
    const angle = (i / 24) * 2 * Math.PI + turn
    const far = 1 + wobble * Math.sin(2 * angle + turn)
    return [x + width * far * Math.cos(angle), y + height * far * Math.sin(angle)]
  })
}

/** The corners of a shape, each a little off. */
const shaky = (random: () => number, ...corners: [x: number, y: number][]): Stroke =>
  corners.map(([x, y]) => [x + between(random, -0.025, 0.025), y + between(random, -0.025, 0.025)])

const fish: Draw = (random) => {
  const [x, y, length, height] = [
    between(random, 0.42, 0.5),
    between(random, 0.4, 0.6),
    between(random, 0.17, 0.26),
    between(random, 0.09, 0.16),
  ]
  const toTail = random() < 0.5 ? -1 : 1
  const [begin, end] = [x + toTail * length, x + toTail * (length + between(random, 0.12, 0.17))]
  return [
    roundish(random, x, y, length, height),
    shaky(random, [begin, y], [end, y - 0.1], [end, y + 0.1], [begin, y]),
  ]
}

const sun: Draw = (random) => {
  const [x, y, radius] = [
    between(random, 0.42, 0.58),
    between(random, 0.42, 0.58),
    between(random, 0.13, 0.21),
  ]
  const rays = Math.round(between(random, 6, 12))
  const [gap, length, turn] = [
    between(random, 0.02, 0.07),
    between(random, 0.09, 0.17),
    between(random, 0, 1),
  ]
  return [
    roundish(random, x, y, radius, radius),
    ...Array.from({ length: rays }, (_, i): Stroke => {
      const angle = ((i + turn) / rays) * 2 * Math.PI + between(random, -0.1, 0.1)
      const at = (far: number): [number, number] => [
        x + far * Math.cos(angle),
        y + far * Math.sin(angle),
      ]
      return [at(radius + gap), at(radius + gap + length * between(random, 0.7, 1.3))]
    }),
  ]
}

const house: Draw = (random) => {
  const [left, right] = [between(random, 0.12, 0.32), between(random, 0.68, 0.88)]
  const [top, eaves, floor] = [
    between(random, 0.08, 0.25),
    between(random, 0.38, 0.52),
    between(random, 0.75, 0.92),
  ]
  const ridge = (left + right) / 2 + between(random, -0.06, 0.06)
  const overhang = random() < 0.5 ? 0 : between(random, 0.03, 0.08)
  const lines = [
    shaky(random, [left, eaves], [left, floor], [right, floor], [right, eaves]),
    shaky(
      random,
      [left - overhang, eaves],
      [ridge, top],
      [right + overhang, eaves],
      [left - overhang, eaves],
    ),
  ]
  const width = between(random, 0.08, 0.14)
  const door = between(random, left + 0.08, right - width - 0.08)
  if (random() < 0.6)
    lines.push(
      shaky(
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
export const drawers: Readonly<Record<string, Draw>> = { Fish: fish, Sun: sun, House: house }

/** Drawings of one friend: the same ones whenever somebody asks. */
export function drawingsOf(name: string, count: number): Uint8Array[] {
  const random = randomStream(1, 'drawings', name)
  return Array.from({ length: count }, () =>
    rasterizeStrokes(
      drawers[name](() => random.uniform()),
      largestPicture,
    ),
  )
}
