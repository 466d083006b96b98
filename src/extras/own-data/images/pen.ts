/*
 * Rasterizes pen strokes into an image. The drawing pad, the lab and exported pages all use this
 * code, so that a model gets the same kind of image everywhere.
 */

/**
 * The points of one pen stroke. Coordinates go from 0 to 1, from left to right and from top to
 * bottom.
 */
export type Stroke = readonly (readonly [x: number, y: number])[]

const PAPER_GRAY = 255
const INK_GRAY = 30
/** The width of the pen, as a fraction of the image's width. */
export const PEN_WIDTH = 0.055

/** Returns a square RGB image of the strokes, with one byte per channel, row by row. */
export function rasterizeStrokes(strokes: readonly Stroke[], size: number): Uint8Array {
  const coverage = new Float32Array(size * size)
  const radius = (PEN_WIDTH * size) / 2
  const drawSegment = ([ax, ay]: readonly number[], [bx, by]: readonly number[]) => {
    const [fromX, toX] = [Math.min(ax, bx), Math.max(ax, bx)].map((x) => x * size)
    const [fromY, toY] = [Math.min(ay, by), Math.max(ay, by)].map((y) => y * size)
    // Only the pixels in the segment's bounding box, widened by the pen, can be covered.
    const left = Math.max(0, Math.floor(fromX - radius - 1))
    const right = Math.min(size, toX + radius + 1)
    const top = Math.max(0, Math.floor(fromY - radius - 1))
    const bottom = Math.min(size, toY + radius + 1)
    for (let y = top; y < bottom; y++)
      for (let x = left; x < right; x++) {
        const distance = distanceToSegment(
          ax * size,
          ay * size,
          bx * size,
          by * size,
          x + 0.5,
          y + 0.5,
        )
        // At the edge of a line, a pixel is partly covered.
        coverage[y * size + x] = Math.max(
          coverage[y * size + x],
          Math.min(1, Math.max(0, radius + 0.5 - distance)),
        )
      }
  }
  for (const stroke of strokes)
    stroke.forEach((point, i) => drawSegment(stroke[Math.max(0, i - 1)], point))
  return Uint8Array.from(
    { length: 3 * size * size },
    (_, i) => PAPER_GRAY + (INK_GRAY - PAPER_GRAY) * coverage[Math.floor(i / 3)],
  )
}

/** Returns the distance of the point (x, y) from the line segment between a and b. */
function distanceToSegment(
  ax: number,
  ay: number,
  bx: number,
  by: number,
  x: number,
  y: number,
): number {
  const [dx, dy] = [bx - ax, by - ay]
  const t = Math.min(1, Math.max(0, ((x - ax) * dx + (y - ay) * dy) / (dx * dx + dy * dy || 1)))
  // biome-ignore lint/plugin: a drawing is rasterized once, on one device, and then stored as pixels
  return Math.hypot(x - ax - t * dx, y - ay - t * dy)
}

/**
 * Returns the points of the drawing pad that the pointer has passed since the last event. Pens
 * report several points per frame.
 */
export function readPointerPath(pad: Element, event: PointerEvent): Stroke {
  const { left, top, width, height } = pad.getBoundingClientRect()
  const coalescedEvents = event.getCoalescedEvents?.() ?? []
  return (coalescedEvents.length > 0 ? coalescedEvents : [event]).map(({ clientX, clientY }) => [
    (clientX - left) / width,
    (clientY - top) / height,
  ])
}
