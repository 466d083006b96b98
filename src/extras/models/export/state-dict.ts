/*
 * The way back to PyTorch for a model that came from there: its weights under their original names,
 * and in their original layouts.
 */

import { encodeSafetensors } from '../../../cluster/index.ts'
import {
  buildTrainedModel,
  computeProduct,
  countHeadClasses,
  findGraphHead,
  isImported,
  listGraphTensors,
  listTensors,
  type OriginalTensor,
  readLayerGraph,
  type Tensor,
  type TrainedModel,
} from '../../../engine/index.ts'

export const STATE_DICT_FILE = 'state_dict.safetensors'

/** Axis i of the result is axis order[i] of the values. */
export function permuted(
  values: Float32Array,
  shape: readonly number[],
  order: readonly number[],
): Float32Array {
  if (order.length < 2) return values
  const result = new Float32Array(values.length)
  const strides = order.map((axis) => computeProduct(shape.slice(axis + 1)))
  let to = 0
  const copy = (depth: number, from: number) => {
    const [size, stride] = [shape[order[depth]], strides[depth]]
    if (depth < order.length - 1) for (let i = 0; i < size; i++) copy(depth + 1, from + i * stride)
    else for (let i = 0; i < size; i++) result[to++] = values[from + i * stride]
  }
  copy(0, 0)
  return result
}

/** Begins the name of a tensor that is in no state_dict. */
export const UNNAMED = '#'

/** From the lab's layout to PyTorch's. */
export const inOriginalLayout = (
  values: Float32Array,
  [, shape, order = []]: OriginalTensor,
): Float32Array =>
  permuted(
    values,
    order.map((axis) => shape[axis]),
    order.map((_, axis) => order.indexOf(axis)),
  )

/**
 * BatchNorm's `num_batches_tracked` is in no ONNX file, and `load_state_dict` does not ask for it.
 * @param trained an imported model
 */
export function writeStateDict(trained: TrainedModel): Uint8Array<ArrayBuffer> {
  const graph = readLayerGraph(trained.layers)
  const head = findGraphHead(graph)
  const own = new Map(
    listTensors(buildTrainedModel(trained), trained.weights).map(({ name, values }) => [
      name,
      values,
    ]),
  )
  const classes = trained.classNames.length
  const fresh = head && countHeadClasses(head) !== classes ? head.tensors : []
  const tensors = listGraphTensors(graph).flatMap((tensor): Tensor[] => {
    const [name, original, order] = tensor
    if (name.startsWith(UNNAMED)) return []
    // The lab keeps the outputs last.
    const shape = fresh?.includes(tensor) ? original.with(order?.at(-1) ?? -1, classes) : original
    const values = inOriginalLayout(own.get(name) ?? new Float32Array(), [name, shape, order])
    const aliases = (graph.aliases ?? []).flatMap(([alias, of]) => (of === name ? [alias] : []))
    return [name, ...aliases].map((name) => ({ name, shape, values }))
  })
  const { mean, std } = graph.normalization === 'dataset' ? trained : graph.normalization
  return encodeSafetensors(tensors, {
    format: 'pt',
    classNames: JSON.stringify(trained.classNames),
    mean: `${mean}`,
    std: `${std}`,
  })
}

/** The file that a run of an imported model leaves beside the model with this name. */
export const stateDictBeside = (name: string, trained: TrainedModel): Record<string, Uint8Array> =>
  isImported(trained) ? { [name.replace('model', 'state_dict')]: writeStateDict(trained) } : {}
