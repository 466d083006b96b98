/*
 * Computes the widths of the links in the drawing of the topology, and places the labels that show
 * their bytes. Each worker is drawn as a rectangular tile, and a link is the line between two
 * tiles.
 */

import type { GraphPoint } from './layout.ts'

type Size = { width: number; height: number }

export const LINK_LABEL_SIZE: Size = { width: 62, height: 18 }
const MIN_WIDTH = 1.4
const MAX_WIDTH = 14
/** The busiest link has `BASE_WIDTH` up to `BASE_BYTES`, and widens with each factor of ten. */
const BASE_BYTES = 100_000
const BASE_WIDTH = 3
const WIDTH_PER_DECADE = 2.5

/**
 * Within a run, widths are proportional to the bytes. The width of the busiest link grows with the
 * logarithm of its bytes above 100 kB, so that a run that sends little looks thinner than one that
 * sends much.
 */
export function computeLinkWidth(bytes: number, busiestBytes: number): number {
  if (bytes === 0) return MIN_WIDTH
  const decades = Math.max(0, Math.log10(busiestBytes / BASE_BYTES))
  const busiestWidth = Math.min(MAX_WIDTH, BASE_WIDTH + WIDTH_PER_DECADE * decades)
  return Math.max(MIN_WIDTH, (busiestWidth * bytes) / busiestBytes)
}

/**
 * The positions along a link at which a label is tried, best first. The middle is skipped where
 * other links cross it.
 */
const LABEL_FRACTIONS = [0.5, 0.38, 0.62, 0.28, 0.72]

/**
 * Returns a position on each link at which its label covers no tile and no other label, or null if
 * there is none.
 */
export function placeLinkLabels(
  edges: readonly (readonly [number, number])[],
  tileCenters: readonly GraphPoint[],
  tileSize: Size,
): (GraphPoint | null)[] {
  const findPoint = ([i, j]: readonly [number, number], fraction: number) => ({
    x: tileCenters[i].x + fraction * (tileCenters[j].x - tileCenters[i].x),
    y: tileCenters[i].y + fraction * (tileCenters[j].y - tileCenters[i].y),
  })
  const middles = edges.map((edge) => findPoint(edge, 0.5))
  const labelPositions: (GraphPoint | null)[] = []
  for (const [index, edge] of edges.entries()) {
    const otherLabels = [...labelPositions, ...middles.slice(index + 1)].filter(
      (position) => position !== null,
    )
    const isFree = (position: GraphPoint) =>
      !tileCenters.some((center) => doesLabelOverlap(position, center, tileSize)) &&
      !otherLabels.some((center) => doesLabelOverlap(position, center, LINK_LABEL_SIZE))
    const isMiddleShared = middles.some(
      (middle, otherIndex) =>
        otherIndex !== index && doesLabelOverlap(middles[index], middle, LINK_LABEL_SIZE),
    )
    const fractions = isMiddleShared ? LABEL_FRACTIONS.slice(1) : LABEL_FRACTIONS
    labelPositions.push(fractions.map((fraction) => findPoint(edge, fraction)).find(isFree) ?? null)
  }
  return labelPositions
}

/** Whether a label centered at `label` overlaps the rectangle with this center and size. */
const doesLabelOverlap = (label: GraphPoint, center: GraphPoint, size: Size) =>
  Math.abs(label.x - center.x) < (LINK_LABEL_SIZE.width + size.width) / 2 &&
  Math.abs(label.y - center.y) < (LINK_LABEL_SIZE.height + size.height) / 2
