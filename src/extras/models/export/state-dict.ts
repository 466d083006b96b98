/* The way back to PyTorch for a model that came from there: its weights under their original names, and in their original layouts. */

import { safetensorsOf } from '../../../cluster/index.ts'
import {
  headOfGraph,
  isImported,
  modelOf,
  productOf,
  readLayerGraph,
  type Tensor,
  type TrainedModel,
  tensorsOf,
} from '../../../engine/index.ts'

export const STATE_DICT_FILE = 'state_dict.safetensors'

/** Axis i of the result is axis order[i] of the values. */
export function permuted(values: Float32Array, shape: readonly number[], order: readonly number[]): Float32Array {
  const result = new Float32Array(values.length)
  const strides = order.map((axis) => productOf(shape.slice(axis + 1)))
  let to = 0
  const copy = (depth: number, from: number) => {
    const [size, stride] = [shape[order[depth]], strides[depth]]
    if (depth < order.length - 1) for (let i = 0; i < size; i++) copy(depth + 1, from + i * stride)
    else for (let i = 0; i < size; i++) result[to++] = values[from + i * stride]
  }
  copy(0, 0)
  return result
}

/** BatchNorm's `num_batches_tracked` is in no ONNX file, and `load_state_dict` does not ask for it. @param trained an imported model */
export function writeStateDict(trained: TrainedModel): Uint8Array<ArrayBuffer> {
  const graph = readLayerGraph(trained.layers)
  const head = headOfGraph(graph)
  const own = new Map(tensorsOf(modelOf(trained), trained.weights).map(({ name, values }) => [name, values]))
  const tensors = graph.steps.flatMap((step) =>
    (step.tensors ?? []).map(([name, original, order = [...original.keys()]]): Tensor => {
      // The lab keeps the outputs last.
      const shape = step === head ? original.with(order[order.length - 1], trained.classNames.length) : original
      const kept = order.map((axis) => shape[axis])
      const back = order.map((_, axis) => order.indexOf(axis))
      return { name, shape, values: permuted(own.get(name) ?? new Float32Array(), kept, back) }
    }),
  )
  const { mean, std } = graph.normalization === 'dataset' ? trained : graph.normalization
  return safetensorsOf(tensors, { format: 'pt', classNames: JSON.stringify(trained.classNames), mean: `${mean}`, std: `${std}` })
}

/** The file that a run of an imported model leaves beside the model with this name. */
export const stateDictBeside = (name: string, trained: TrainedModel): Record<string, Uint8Array> =>
  isImported(trained) ? { [name.replace('model', 'state_dict')]: writeStateDict(trained) } : {}
