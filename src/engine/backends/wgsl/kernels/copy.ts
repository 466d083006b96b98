import { mergedAxes, volumeOf } from '../../../plan/boxes.ts'
import type { OperationOf } from '../../../plan/operations.ts'
import { type Kernel, lines, typeOf, widthFor } from '../kernel.ts'

/**
 * Each thread writes one vector. A copy that clears has a thread for all of y, which finds out
 * whether it is in the box.
 */
export function copy({ box, clears, x, y }: OperationOf<'copy'>): Kernel {
  const axes = mergedAxes(box)
  const inner = axes[axes.length - 1]
  const distances = axes.slice(0, -1).flatMap(({ from, to }) => [from, to])
  const width =
    inner.from === 1 && inner.to === 1
      ? widthFor(inner.count, box.from, box.to, y.size, ...distances)
      : 1
  const inVectors = axes.map((axis) =>
    axis === inner
      ? { ...axis, count: axis.count / width }
      : { ...axis, from: axis.from / width, to: axis.to / width },
  )
  const integers = inVectors.flatMap(({ count, from, to }, k) => [
    [`count${k}`, count],
    [`from${k}`, from],
    [`to${k}`, to],
  ])
  const place = (name: string) =>
    `g.${name}Start${axes.map((_, k) => ` + j${k} * g.${name}${k}`).join('')}`
  const last = axes.length - 1
  return {
    name: 'copy',
    buffers: {
      x: { at: x, as: typeOf(width), floats: volumeOf(box) },
      y: { at: y, as: typeOf(width), writes: true, floats: clears ? y.size : volumeOf(box) },
    },
    integers: {
      fromStart: box.from / width,
      toStart: box.to / width,
      ...Object.fromEntries(integers),
    },
    threads: (clears ? y.size : volumeOf(box)) / width,
    body: clears
      ? `
var rest = i - g.toStart;
${lines(axes.length, (k) => `let j${k} = rest / g.to${k};\nrest -= j${k} * g.to${k};`)}
var value = ${typeOf(width)}();
if (i >= g.toStart && rest == 0${axes.map((_, k) => ` && j${k} < g.count${k}`).join('')}) { value = load_x(${place('from')}); }
store_y(i, value);`
      : `
var rest = i;
${lines(axes.length, (k) => `let j${last - k} = rest % g.count${last - k};\nrest /= g.count${last - k};`)}
store_y(${place('to')}, load_x(${place('from')}));`,
  }
}

export const tiedGradient = ({
  parameter: { offset, size },
  aside,
  adds,
}: OperationOf<'tied-gradient'>): Kernel => ({
  name: 'tied gradient',
  buffers: {
    own: { at: 'gradient', as: 'f32', ...(adds && { writes: true }) },
    aside: { at: aside, as: 'f32', ...(!adds && { writes: true }) },
  },
  integers: { offset },
  threads: size,
  body: adds
    ? 'store_own(g.offset + i, load_own(g.offset + i) + load_aside(i));'
    : 'store_aside(i, load_own(g.offset + i));',
})
