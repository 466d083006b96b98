/*
 * Lines on white paper become pictures in one way, whether the drawing pad, the lab or a page that
 * was taken home has drawn them.
 */

/** Points from 0 to 1, from left to right and from top to bottom. */
export type Line = readonly (readonly [x: number, y: number])[]

const PAPER = 255
const INK = 30
/** width of the pen, as a share of the paper */
export const PEN = 0.055

/** Draws the lines as a square picture in color, in the form in which pictures are kept. */
export function pictureOf(lines: readonly Line[], size: number): Uint8Array {
  const covered = new Float32Array(size * size)
  const radius = (PEN * size) / 2
  const draw = ([ax, ay]: readonly number[], [bx, by]: readonly number[]) => {
    const [fromX, toX] = [Math.min(ax, bx), Math.max(ax, bx)].map((x) => x * size)
    const [fromY, toY] = [Math.min(ay, by), Math.max(ay, by)].map((y) => y * size)
    for (
      let y = Math.max(0, Math.floor(fromY - radius - 1));
      y < Math.min(size, toY + radius + 1);
      y++
    )
      for (
        let x = Math.max(0, Math.floor(fromX - radius - 1));
        x < Math.min(size, toX + radius + 1);
        x++
      ) {
        const distance = distanceTo(ax * size, ay * size, bx * size, by * size, x + 0.5, y + 0.5)
        // At the edge of a line, a pixel is partly covered.
        covered[y * size + x] = Math.max(
          covered[y * size + x],
          Math.min(1, Math.max(0, radius + 0.5 - distance)),
        )
      }
  }
  for (const line of lines) line.forEach((point, i) => draw(line[Math.max(0, i - 1)], point))
  return Uint8Array.from(
    { length: 3 * size * size },
    (_, i) => PAPER + (INK - PAPER) * covered[Math.floor(i / 3)],
  )
}

/** The distance of a point from the stretch between a and b. */
function distanceTo(ax: number, ay: number, bx: number, by: number, x: number, y: number): number {
  const [dx, dy] = [bx - ax, by - ay]
  const along = Math.min(1, Math.max(0, ((x - ax) * dx + (y - ay) * dy) / (dx * dx + dy * dy || 1)))
  return Math.hypot(x - ax - along * dx, y - ay - along * dy)
}

/**
 * Where on the paper the pointer has been since the last event. Pens report more places than the
 * screen shows pictures.
 */
export function pointsOf(paper: Element, event: PointerEvent): Line {
  const { left, top, width, height } = paper.getBoundingClientRect()
  const passed = event.getCoalescedEvents?.() ?? []
  return (passed.length > 0 ? passed : [event]).map(({ clientX, clientY }) => [
    (clientX - left) / width,
    (clientY - top) / height,
  ])
}
