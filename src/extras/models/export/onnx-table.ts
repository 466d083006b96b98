/*
 * What an ONNX file of a table's model has around its layers. The input `cells` is [rows, columns]
 * in the order of the metadata `table`: a number as it is, a date in days since 1970, a category by
 * its position, and NaN for a missing cell. The output is `probabilities`, or `value` for a
 * regression.
 */

import {
  countTableFeatures,
  dequantizeFeature,
  quantizeFeature,
  steppedTargetValues,
  type TableLayout,
} from '../../../engine/index.ts'
import type { OnnxGraph } from './onnx-graph.ts'

/** Encodes as own-data/tables/encode.ts does, except that numbers are not rounded to a byte. */
export function encodedCells(g: OnnxGraph, layout: TableLayout): string {
  const row = (values: number[]) => g.floats(values, [values.length])
  const stored = (values: number[]) =>
    row(values.map((value) => dequantizeFeature(quantizeFeature(value))))
  const zero = row([0])
  const reach = [1, 255].map((byte) => g.floats([dequantizeFeature(byte)], []))
  const features = layout.columns.flatMap((column, i) => {
    const cell = g.node('Gather', ['cells', g.integers([i])], { axis: 1 })
    const isMissing = g.node('IsNaN', [cell])
    if (column.kind === 'category') {
      const { shares } = column
      const oneHot = g.node('Where', [
        g.node('Equal', [cell, row([...shares.keys()])]),
        stored(shares.map((share) => 1 - share)),
        stored(shares.map((share) => -share)),
      ])
      return [g.node('Where', [isMissing, zero, oneHot])]
    }
    const standard = g.node('Div', [
      g.node('Sub', [cell, row([column.mean])]),
      row([column.deviation]),
    ])
    const value = g.node('Clip', [g.node('Where', [isMissing, zero, standard]), ...reach])
    return column.hasGaps ? [value, g.node('Where', [isMissing, stored([1]), zero])] : [value]
  })
  return g.node('Reshape', [
    g.node('Concat', features, { axis: 1 }),
    g.integers([-1, 1, 1, countTableFeatures(layout)]),
  ])
}

export function tableFile(
  g: OnnxGraph,
  last: string,
  layout: TableLayout,
  { model, classNames }: Record<'model' | 'classNames', string>,
): Uint8Array<ArrayBuffer> {
  const { label, columns, version } = layout
  const [input, table] = [{ name: 'cells', shape: [columns.length] }, JSON.stringify(layout)]
  if (label.kind === 'category') {
    g.node('Softmax', [last], { axis: -1 }, 'probabilities')
    return g.file(
      input,
      { name: 'probabilities', shape: [label.categories.length] },
      { model, classNames, table },
    )
  }
  const standard = version
    ? last
    : g.node('MatMul', [
        g.node('Softmax', [last], { axis: -1 }),
        g.floats([...steppedTargetValues], [steppedTargetValues.length, 1]),
      ])
  g.node(
    'Add',
    [g.node('Mul', [standard, g.floats([label.deviation], [])]), g.floats([label.mean], [])],
    {},
    'value',
  )
  return g.file(input, { name: 'value', shape: [1] }, { model, table })
}
