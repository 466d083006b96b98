/*
 * Exports a model that was imported from PyTorch as a state_dict: its weights under their original
 * names, and in their original layouts.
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

/** Permutes a tensor's axes: axis i of the result is axis order[i] of the values. */
export function permuteAxes(
  values: Float32Array,
  shape: readonly number[],
  order: readonly number[],
): Float32Array {
  if (order.length < 2) return values
  const result = new Float32Array(values.length)
  const strides = order.map((axis) => computeProduct(shape.slice(axis + 1)))
  let targetIndex = 0
  const copyAxis = (depth: number, sourceIndex: number) => {
    const size = shape[order[depth]]
    const stride = strides[depth]
    if (depth < order.length - 1)
      for (let i = 0; i < size; i++) copyAxis(depth + 1, sourceIndex + i * stride)
    else for (let i = 0; i < size; i++) result[targetIndex++] = values[sourceIndex + i * stride]
  }
  copyAxis(0, 0)
  return result
}

/** Marks the names of tensors that the import has created, which are in no state_dict. */
export const SYNTHETIC_TENSOR_PREFIX = '#'

/**
 * Converts a tensor from the lab's memory layout to PyTorch's. An `OriginalTensor` is its name and
 * shape in PyTorch, and the permutation of axes that the import has applied.
 */
export const toOriginalLayout = (
  values: Float32Array,
  [, shape, order = []]: OriginalTensor,
): Float32Array =>
  permuteAxes(
    values,
    order.map((axis) => shape[axis]),
    order.map((_, axis) => order.indexOf(axis)),
  )

/**
 * Returns the state_dict of an imported model as a safetensors file. It lacks BatchNorm's
 * `num_batches_tracked`, which is in no ONNX file and which `load_state_dict` does not ask for.
 */
export function writeStateDict(trainedModel: TrainedModel): Uint8Array<ArrayBuffer> {
  const graph = readLayerGraph(trainedModel.layers)
  const head = findGraphHead(graph)
  const valuesByName = new Map(
    listTensors(buildTrainedModel(trainedModel), trainedModel.weights).map(({ name, values }) => [
      name,
      values,
    ]),
  )
  const classCount = trainedModel.classNames.length
  const newHeadTensors = head && countHeadClasses(head) !== classCount ? head.tensors : []
  const tensors = listGraphTensors(graph).flatMap((tensor): Tensor[] => {
    const [name, originalShape, order] = tensor
    if (name.startsWith(SYNTHETIC_TENSOR_PREFIX)) return []
    // A head that was replaced has another number of outputs than the file's. The outputs are the
    // last axis in the lab's layout.
    const shape = newHeadTensors?.includes(tensor)
      ? originalShape.with(order?.at(-1) ?? -1, classCount)
      : originalShape
    const values = toOriginalLayout(valuesByName.get(name) ?? new Float32Array(), [
      name,
      shape,
      order,
    ])
    const aliases = (graph.aliases ?? []).flatMap(([alias, target]) =>
      target === name ? [alias] : [],
    )
    return [name, ...aliases].map((name) => ({ name, shape, values }))
  })
  const { mean, std } = graph.normalization === 'dataset' ? trainedModel : graph.normalization
  return encodeSafetensors(tensors, {
    format: 'pt',
    classNames: JSON.stringify(trainedModel.classNames),
    mean: `${mean}`,
    std: `${std}`,
  })
}

/**
 * Returns the state_dict file to save next to the model file of this name, if the model was
 * imported.
 */
export const createStateDictSideFile = (
  modelFileName: string,
  trainedModel: TrainedModel,
): Record<string, Uint8Array> =>
  isImported(trainedModel)
    ? { [modelFileName.replace('model', 'state_dict')]: writeStateDict(trainedModel) }
    : {}
