/*
 * A trained model as files store it, and how a new run begins from one. Two stored keys need
 * explaining: `layout` describes the columns of a table, and `rowsFrom` names the pretrained
 * backbone whose embeddings are the model's inputs.
 */

import { LabError, truncateText } from '../base/errors.ts'
import { backbone } from '../data/backbone.ts'
import { type ImageShape, ownImageSizes } from '../data/dataset.ts'
import { type RunInputFormat, resolveInputFormat } from '../data/input-format.ts'
import { getHeadOptions, type TableLayout } from '../data/layout.ts'
import type { Provenance } from '../data/provenance.ts'
import { findUserData } from '../modalities/index.ts'
import { isPretrained, pickLoraSettings } from '../models/dinov2.ts'
import { isTextModel } from '../models/gpt.ts'
import { isImported } from '../models/imported.ts'
import { buildModel } from '../models/index.ts'
import { initialParameters } from '../models/initialize.ts'
import type { Lora, Model, Parameter, StateSlot } from '../models/types.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { Snapshot } from './worker-state.ts'

/**
 * The form in which a program has passed its data to the library. `predict` then accepts inputs and
 * returns labels in the same form.
 */
export interface LibraryInputFormat {
  /** The type of the labels. If absent, they are strings. */
  labels?: 'boolean' | 'number'
  /** The length of a row, if rows were passed as arrays. */
  rowLength?: number
}

/** A trained model, with everything needed to use it. */
export interface TrainedModel extends RunInputFormat, Partial<Lora> {
  model: RunConfig['model']
  /** whether its first layer whitens images; absent: it does not */
  whitening?: boolean
  /** For the model `own-layers`: its layers, as JSON. */
  layers?: string
  /** Present if the model was trained through the library. */
  given?: LibraryInputFormat
  /** absent in files of release 0.2.0 */
  provenance?: Provenance
  /** the parameters, followed by the running statistics if the model has any */
  weights: Float32Array
}

export const buildTrainedModel = ({
  model,
  imageShape,
  classNames,
  whitening,
  layout,
  layers,
  mean,
  std,
  ...otherFields
}: Omit<TrainedModel, 'weights'>): Model =>
  buildModel(
    model,
    { imageShape, classes: classNames.length },
    {
      ...getHeadOptions(layout),
      ...(whitening && { whitening }),
      ...(model === 'own-layers' && { layers }),
      ...(isPretrained(model) && { lora: pickLoraSettings(otherFields) }),
      ...((isPretrained(model) || isImported({ model, layers })) && { pixels: { mean, std } }),
    },
  )

/**
 * Returns the shape of the images that a model takes. For a model that was trained on the
 * backbone's embeddings, this is the backbone's input shape.
 */
export const getInputShape = ({ rowsFrom, imageShape }: TrainedModel): ImageShape =>
  rowsFrom ? backbone.input.imageShape : imageShape

/** A named part of a model's weights. */
export interface Tensor {
  name: string
  shape: number[]
  values: Float32Array
}

/** Returns the named parts of a model's weights. */
export function listTensors(model: Model, weights: Float32Array): Tensor[] {
  const sliceTensor = ({ name, size }: Parameter | StateSlot, offset: number, shape: number[]) => ({
    name,
    shape,
    values: weights.subarray(offset, offset + size),
  })
  return [
    ...model.parameters.map((parameter) =>
      sliceTensor(parameter, parameter.offset, parameter.shape),
    ),
    ...model.state.map((slot) => sliceTensor(slot, model.size + slot.offset, [slot.size])),
  ]
}

export function joinWeights(parameters: Float32Array, state: Float32Array | null): Float32Array {
  if (!state) return parameters
  const weights = new Float32Array(parameters.length + state.length)
  weights.set(parameters)
  weights.set(state, parameters.length)
  return weights
}

/**
 * Returns a text that is equal for two table layouts if the same model fits both. `hasGaps` counts,
 * because a column with missing cells gets a second feature.
 */
const serializeInputs = (layout?: TableLayout) =>
  JSON.stringify([
    getHeadOptions(layout),
    layout?.columns.map((column) => [
      column.name,
      column.kind === 'category' ? column.categories : column.hasGaps,
    ]),
  ])

const describeInputs = (layout?: TableLayout) =>
  layout
    ? `predicts ${layout.label.name} from ${truncateText(layout.columns.map(({ name }) => name).join(', '))}`
    : 'takes no table'

/**
 * Returns a hint for an error message: the `imageSize` that scales the user's own pictures to
 * this model's input. It is empty if no size fits.
 */
function suggestImageSize(
  { imageShape: [height, width, channels] }: TrainedModel,
  { dataset }: RunConfig,
): string {
  const size = ownImageSizes.find((size) => size === height && size === width)
  return findUserData({ dataset })?.settings.includes('imageSize') && size && channels === 3
    ? `; take imageSize ${size}`
    : ''
}

/**
 * Returns the initial model of a run that continues from a trained one. If the classes differ, the
 * last layer is initialized anew. A text model keeps that layer: it predicts tokens, and its
 * classes are only the authors.
 * @throws LabError `model` if the trained model takes other inputs
 */
export function readStartingSnapshot(trainedModel: TrainedModel, config: RunConfig): Snapshot {
  const { imageShape, classNames, layout, rowsFrom } = resolveInputFormat(config)
  if (rowsFrom !== trainedModel.rowsFrom)
    throw new LabError(
      'model',
      `startFrom: got ${config.startFrom}, but the trained model has learned ${trainedModel.rowsFrom ? 'behind the pretrained backbone; allowed: backbone' : 'without the pretrained backbone; allowed: scratch'}`,
    )
  if (serializeInputs(layout) !== serializeInputs(trainedModel.layout))
    throw new LabError(
      'model',
      `the trained model ${describeInputs(trainedModel.layout)}, and this run ${describeInputs(layout)}; their columns and categories must be the same`,
    )
  if (String(imageShape) !== String(trainedModel.imageShape))
    throw new LabError(
      'model',
      `the trained model takes images of ${trainedModel.imageShape.join(' x ')}, not ${imageShape.join(' x ')}${suggestImageSize(trainedModel, config)}`,
    )
  const originalModel = buildTrainedModel(trainedModel)
  const model = buildTrainedModel({ ...trainedModel, classNames })
  const state = model.stateSize > 0 ? trainedModel.weights.slice(originalModel.size) : null
  if (
    isTextModel(trainedModel.model) ||
    JSON.stringify(trainedModel.classNames) === JSON.stringify(classNames)
  )
    return { parameters: trainedModel.weights.slice(0, model.size), state }
  const parameters = initialParameters(model, config.seed)
  const lastLayerPrefix = `${model.nodes.findLast(({ layer }) => 'weight' in layer)?.name}.`
  const trainedTensors = new Map(
    listTensors(originalModel, trainedModel.weights).map(({ name, values }) => [name, values]),
  )
  for (const { name, offset } of model.parameters)
    if (!name.startsWith(lastLayerPrefix)) parameters.set(trainedTensors.get(name) ?? [], offset)
  return { parameters, state }
}
