/*
 * Writes the input encoding and the output of an ONNX file for a model of tabular data. The input
 * `cells` is [rows, columns], in the order of the metadata `table`: a number as it is, a date in
 * days since 1970, a category by its index, and NaN for a missing cell. The output is
 * `probabilities`, or `value` for a regression.
 */

import {
  countTableFeatures,
  dequantizeFeature,
  quantizeFeature,
  steppedTargetValues,
  type TableLayout,
} from '../../../engine/index.ts'
import type { OnnxGraph } from './onnx-graph.ts'

/**
 * Adds the nodes that turn cells into features, as own-data/tables/encode.ts does, except that
 * numbers are not quantized to a byte.
 */
export function writeCellEncoding(graph: OnnxGraph, layout: TableLayout): string {
  const addVector = (values: number[]) => graph.addFloats(values, [values.length])
  const addQuantizedVector = (values: number[]) =>
    addVector(values.map((value) => dequantizeFeature(quantizeFeature(value))))
  const zero = addVector([0])
  // Features are clipped to the range that their quantized form can express.
  const clipBounds = [1, 255].map((byte) => graph.addFloats([dequantizeFeature(byte)], []))
  const features = layout.columns.flatMap((column, i) => {
    const cell = graph.addNode('Gather', ['cells', graph.addIntegers([i])], { axis: 1 })
    const isMissing = graph.addNode('IsNaN', [cell])
    if (column.kind === 'category') {
      // The one-hot vector is centered by subtracting each category's frequency.
      const { shares: categoryFrequencies } = column
      const oneHot = graph.addNode('Where', [
        graph.addNode('Equal', [cell, addVector([...categoryFrequencies.keys()])]),
        addQuantizedVector(categoryFrequencies.map((frequency) => 1 - frequency)),
        addQuantizedVector(categoryFrequencies.map((frequency) => -frequency)),
      ])
      return [graph.addNode('Where', [isMissing, zero, oneHot])]
    }
    const standardized = graph.addNode('Div', [
      graph.addNode('Sub', [cell, addVector([column.mean])]),
      addVector([column.deviation]),
    ])
    const value = graph.addNode('Clip', [
      graph.addNode('Where', [isMissing, zero, standardized]),
      ...clipBounds,
    ])
    // A column with missing values has a second feature, which marks them.
    return column.hasGaps
      ? [value, graph.addNode('Where', [isMissing, addQuantizedVector([1]), zero])]
      : [value]
  })
  return graph.addNode('Reshape', [
    graph.addNode('Concat', features, { axis: 1 }),
    graph.addIntegers([-1, 1, 1, countTableFeatures(layout)]),
  ])
}

/** Adds the output nodes for a classification or a regression, and returns the file. */
export function finishTableOnnx(
  graph: OnnxGraph,
  modelOutput: string,
  layout: TableLayout,
  { model, classNames }: Record<'model' | 'classNames', string>,
): Uint8Array<ArrayBuffer> {
  const { label: target, columns, version } = layout
  const input = { name: 'cells', shape: [columns.length] }
  const layoutJson = JSON.stringify(layout)
  if (target.kind === 'category') {
    graph.addNode('Softmax', [modelOutput], { axis: -1 }, 'probabilities')
    return graph.encodeFile(
      input,
      { name: 'probabilities', shape: [target.categories.length] },
      { model, classNames, table: layoutJson },
    )
  }
  // Layouts of early releases have no version. Their models predict a distribution over fixed
  // target values, whose mean is the result.
  const standardized = version
    ? modelOutput
    : graph.addNode('MatMul', [
        graph.addNode('Softmax', [modelOutput], { axis: -1 }),
        graph.addFloats([...steppedTargetValues], [steppedTargetValues.length, 1]),
      ])
  graph.addNode(
    'Add',
    [
      graph.addNode('Mul', [standardized, graph.addFloats([target.deviation], [])]),
      graph.addFloats([target.mean], []),
    ],
    {},
    'value',
  )
  return graph.encodeFile(input, { name: 'value', shape: [1] }, { model, table: layoutJson })
}
