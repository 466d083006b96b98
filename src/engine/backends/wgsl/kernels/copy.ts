/*
 * WGSL for strided copies, which crop, transpose and concatenate tensors (../kernel.ts explains the
 * names in shaders). A *box* (plan/boxes.ts) lists the axes of the copied part, each with its
 * length and its strides in the source (`from`) and in the target (`to`).
 */

import { countBoxValues, mergeBoxAxes } from '../../../plan/boxes.ts'
import type { OperationOf } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, repeatLines, vectorType } from '../kernel.ts'

/**
 * Each thread writes one vector. With `clearsRest`, y is zero outside the box. Then there is a
 * thread for every vector of y, which finds out whether its vector is in the box.
 */
export function copy({ box, clearsRest, x, y }: OperationOf<'copy'>): Kernel {
  const axes = mergeBoxAxes(box)
  const innermostAxis = axes[axes.length - 1]
  const outerStrides = axes.slice(0, -1).flatMap(({ from, to }) => [from, to])
  const vectorWidth =
    innermostAxis.from === 1 && innermostAxis.to === 1
      ? chooseVectorWidth(innermostAxis.count, box.from, box.to, y.size, ...outerStrides)
      : 1
  const vectorAxes = axes.map((axis) =>
    axis === innermostAxis
      ? { ...axis, count: axis.count / vectorWidth }
      : { ...axis, from: axis.from / vectorWidth, to: axis.to / vectorWidth },
  )
  const integers = vectorAxes.flatMap(({ count, from, to }, k) => [
    [`count${k}`, count],
    [`from${k}`, from],
    [`to${k}`, to],
  ])
  const computeIndex = (side: string) =>
    `g.${side}Start${axes.map((_, k) => ` + j${k} * g.${side}${k}`).join('')}`
  const lastAxis = axes.length - 1
  return {
    name: 'copy',
    buffers: {
      x: { memory: x, type: vectorType(vectorWidth), floats: countBoxValues(box) },
      y: {
        memory: y,
        type: vectorType(vectorWidth),
        writes: true,
        floats: clearsRest ? y.size : countBoxValues(box),
      },
    },
    integers: {
      fromStart: box.from / vectorWidth,
      toStart: box.to / vectorWidth,
      ...Object.fromEntries(integers),
    },
    threads: (clearsRest ? y.size : countBoxValues(box)) / vectorWidth,
    body: clearsRest
      ? `
var rest = i - g.toStart;
${repeatLines(axes.length, (k) => `let j${k} = rest / g.to${k};\nrest -= j${k} * g.to${k};`)}
var value = ${vectorType(vectorWidth)}();
if (i >= g.toStart && rest == 0${axes.map((_, k) => ` && j${k} < g.count${k}`).join('')}) { value = load_x(${computeIndex('from')}); }
store_y(i, value);`
      : `
var rest = i;
${repeatLines(axes.length, (k) => `let j${lastAxis - k} = rest % g.count${lastAxis - k};\nrest /= g.count${lastAxis - k};`)}
store_y(${computeIndex('to')}, load_x(${computeIndex('from')}));`,
  }
}

/**
 * Two layers that share a parameter both write its gradient. This kernel either saves the first
 * layer's gradient in `savedGradient`, or adds that to the second layer's.
 */
export const tiedGradient = ({
  parameter: { offset, size },
  savedGradient,
  adds: addsSavedGradient,
}: OperationOf<'tied-gradient'>): Kernel => ({
  name: 'tied gradient',
  buffers: {
    own: { memory: 'gradient', type: 'f32', ...(addsSavedGradient && { writes: true }) },
    saved: { memory: savedGradient, type: 'f32', ...(!addsSavedGradient && { writes: true }) },
  },
  integers: { offset },
  threads: size,
  body: addsSavedGradient
    ? 'store_own(g.offset + i, load_own(g.offset + i) + load_saved(i));'
    : 'store_saved(i, load_own(g.offset + i));',
})
