/*
 * Writes a trained model as an ONNX file, which other programs can run: Python, phones, other
 * websites.
 */

import {
  buildTrainedModel,
  getModelModality,
  joinNames,
  LabError,
  listTensors,
  modalities,
  type TrainedModel,
  usesBackbone,
} from '../../../engine/index.ts'
import { OnnxGraph } from './onnx-graph.ts'
import { writeLayers } from './onnx-layers.ts'
import { encodedCells, tableFile } from './onnx-table.ts'

const whyNoOnnx = (trained: TrainedModel): string | null =>
  (usesBackbone(trained) ? modalities.embeddings : getModelModality(trained)).whyNot.onnx

/**
 * Writes a model as an ONNX file for onnxruntime and other programs. The input `pixels` is
 * [pictures, channels, height, width], with red, green and blue from 0 to 1. The output
 * `probabilities` is [pictures, classes]. The metadata contains the names of the classes. Models of
 * tables have the input and output of onnx-table.ts.
 * @throws LabError `model` for a modality that has no such file
 */
export function writeOnnx(trained: TrainedModel): Uint8Array<ArrayBuffer> {
  const why = whyNoOnnx(trained)
  if (why) throw new LabError('model', `${why}; use the web page (--html)`)
  const { classNames, mean, std, layout } = trained
  const model = buildTrainedModel(trained)
  const [height, width, channels] = model.imageShape
  const g = new OnnxGraph(trained.model)
  const byChannel = (values: number[]) => g.floats(values, [channels, 1, 1])
  const input = layout
    ? encodedCells(g, layout)
    : g.node('Div', [g.node('Sub', ['pixels', byChannel(mean)]), byChannel(std)])
  const values = new Map(
    listTensors(model, trained.weights).map((tensor) => [tensor.name, tensor.values]),
  )
  const logits = writeLayers(g, model, values, input)
  const metadata = { model: trained.model, classNames: joinNames(classNames, ',') }
  if (layout) return tableFile(g, logits, layout, metadata)
  g.node('Softmax', [logits], { axis: -1 }, 'probabilities')
  return g.file(
    { name: 'pixels', shape: [channels, height, width] },
    { name: 'probabilities', shape: [classNames.length] },
    metadata,
  )
}
