/*
 * Writes a trained model as an ONNX file, which other programs can run: Python, phones, other
 * websites.
 */

import {
  buildTrainedModel,
  foldStandardization,
  getModelModality,
  joinNames,
  LabError,
  listTensors,
  modalities,
  type TrainedModel,
  usesBackbone,
} from '../../../engine/index.ts'
import { OnnxGraph } from './onnx-graph.ts'
import { writeOnnxLayers } from './onnx-layers.ts'
import { finishTableOnnx, writeCellEncoding } from './onnx-table.ts'

const explainMissingOnnxExport = (trainedModel: TrainedModel): string | null =>
  (usesBackbone(trainedModel) ? modalities.embeddings : getModelModality(trainedModel)).whyNot.onnx

/**
 * Writes a model as an ONNX file for onnxruntime and other programs. The input `pixels` is
 * [batch, channels, height, width], with red, green and blue from 0 to 1. The output
 * `probabilities` is [batch, classes]. The metadata contains the names of the classes. Models of
 * tables have the input and output of onnx-table.ts.
 * @throws LabError `model` for a modality that has no such file
 */
export function writeOnnx(trainedModel: TrainedModel): Uint8Array<ArrayBuffer> {
  const refusalReason = explainMissingOnnxExport(trainedModel)
  if (refusalReason) throw new LabError('model', `${refusalReason}; use the web page (--html)`)
  const { classNames, mean, std, layout: tableLayout } = trainedModel
  const model = buildTrainedModel(trainedModel)
  const [height, width, channels] = model.imageShape
  const graph = new OnnxGraph(trainedModel.model)
  const addChannelConstant = (values: number[]) => graph.addFloats(values, [channels, 1, 1])
  const input = tableLayout
    ? writeCellEncoding(graph, tableLayout)
    : graph.addNode('Div', [
        graph.addNode('Sub', ['pixels', addChannelConstant(mean)]),
        addChannelConstant(std),
      ])
  const values = new Map(
    listTensors(model, foldStandardization(model, trainedModel.weights)).map((tensor) => [
      tensor.name,
      tensor.values,
    ]),
  )
  const logits = writeOnnxLayers(graph, model, values, input)
  const metadata = { model: trainedModel.model, classNames: joinNames(classNames, ',') }
  if (tableLayout) return finishTableOnnx(graph, logits, tableLayout, metadata)
  graph.addNode('Softmax', [logits], { axis: -1 }, 'probabilities')
  return graph.encodeFile(
    { name: 'pixels', shape: [channels, height, width] },
    { name: 'probabilities', shape: [classNames.length] },
    metadata,
  )
}
