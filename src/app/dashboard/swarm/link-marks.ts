/* How wide the links of the swarm are, and where their amounts stand. */

import type { GraphPoint } from './layout.ts'

type Size = { width: number; height: number }

export const LABEL: Size = { width: 62, height: 18 }
const MIN_WIDTH = 1.4
const MAX_WIDTH = 14
const WIDTH_PER_DECADE = 2.5

/**
 * Within a run, widths are proportional to the bytes. The busiest link grows with their logarithm
 * from 100 kB on, so that a run that sends little looks thinner than one that sends much.
 */
export function computeLinkWidth(bytes: number, busiestBytes: number): number {
  if (bytes === 0) return MIN_WIDTH
  const decades = Math.max(0, Math.log10(busiestBytes / 1e5))
  const busiestWidth = Math.min(MAX_WIDTH, 3 + WIDTH_PER_DECADE * decades)
  return Math.max(MIN_WIDTH, (busiestWidth * bytes) / busiestBytes)
}

/** Places along a link, the best first. The middle of a diagonal is where others cross it. */
const SHARES = [0.5, 0.38, 0.62, 0.28, 0.72]

/** A place on each link that covers no tile and no other label; null where there is none. */
export function placeLinkLabels(
  edges: readonly (readonly [number, number])[],
  positions: readonly GraphPoint[],
  tile: Size,
): (GraphPoint | null)[] {
  const findPoint = ([i, j]: readonly [number, number], share: number) => ({
    x: positions[i].x + share * (positions[j].x - positions[i].x),
    y: positions[i].y + share * (positions[j].y - positions[i].y),
  })
  const middles = edges.map((edge) => findPoint(edge, 0.5))
  const places: (GraphPoint | null)[] = []
  for (const [index, edge] of edges.entries()) {
    const labels = [...places, ...middles.slice(index + 1)].filter((place) => place !== null)
    const isFree = (place: GraphPoint) =>
      !positions.some((center) => isCovering(place, center, tile)) &&
      !labels.some((center) => isCovering(place, center, LABEL))
    const isShared = middles.some(
      (middle, other) => other !== index && isCovering(middles[index], middle, LABEL),
    )
    const shares = isShared ? SHARES.slice(1) : SHARES
    places.push(shares.map((share) => findPoint(edge, share)).find(isFree) ?? null)
  }
  return places
}

const isCovering = (label: GraphPoint, center: GraphPoint, size: Size) =>
  Math.abs(label.x - center.x) < (LABEL.width + size.width) / 2 &&
  Math.abs(label.y - center.y) < (LABEL.height + size.height) / 2
