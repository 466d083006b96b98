/*
 * A trained model as files store it, and how a new run begins from one.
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
 * How a program has passed its data to the library, so that `predict` takes and answers in the same
 * way.
 */
export interface LibraryInputFormat {
  /** absent: strings */
  labels?: 'boolean' | 'number'
  /** of rows that were arrays */
  rowLength?: number
}

/** A trained model, with everything needed to use it. */
export interface TrainedModel extends RunInputFormat, Partial<Lora> {
  model: RunConfig['model']
  /** whether its first layer whitens images; absent: it does not */
  whitening?: boolean
  /** those of `own-layers`, as JSON */
  layers?: string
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
  ...others
}: Omit<TrainedModel, 'weights'>): Model =>
  buildModel(
    model,
    { imageShape, classes: classNames.length },
    {
      ...getHeadOptions(layout),
      ...(whitening && { whitening }),
      ...(model === 'own-layers' && { layers }),
      ...(isPretrained(model) && { lora: pickLoraSettings(others) }),
      ...((isPretrained(model) || isImported({ model, layers })) && { pixels: { mean, std } }),
    },
  )

/** The shape in which a model should be shown pictures. */
export const getInputShape = ({ rowsFrom, imageShape }: TrainedModel): ImageShape =>
  rowsFrom ? backbone.input.imageShape : imageShape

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

const listInputs = (layout?: TableLayout) =>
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

/** Names the setting that scales own pictures for this model, if there is one. */
function suggestImageSize(
  { imageShape: [height, width, channels] }: TrainedModel,
  { dataset }: RunConfig,
): string {
  const size = ownImageSizes.find((size) => size === height && size === width)
  return findUserData({ dataset })?.settings.includes('pictureSize') && size && channels === 3
    ? `; take pictureSize ${size}`
    : ''
}

/**
 * Returns the initial model of a run that continues from a trained one. If the classes differ, the
 * last layer starts anew. For text, classes are authors, of whom the model knows nothing.
 * @throws LabError `model` if the images have another shape
 */
export function readStartingSnapshot(trained: TrainedModel, config: RunConfig): Snapshot {
  const { imageShape, classNames, layout, rowsFrom } = resolveInputFormat(config)
  if (rowsFrom !== trained.rowsFrom)
    throw new LabError(
      'model',
      `startFrom: got ${config.startFrom}, but the trained model has learned ${trained.rowsFrom ? 'behind the pretrained backbone; allowed: backbone' : 'without the pretrained backbone; allowed: scratch'}`,
    )
  if (listInputs(layout) !== listInputs(trained.layout))
    throw new LabError(
      'model',
      `the trained model ${describeInputs(trained.layout)}, and this run ${describeInputs(layout)}; their columns and categories must be the same`,
    )
  if (String(imageShape) !== String(trained.imageShape))
    throw new LabError(
      'model',
      `the trained model takes images of ${trained.imageShape.join(' x ')}, not ${imageShape.join(' x ')}${suggestImageSize(trained, config)}`,
    )
  const trainedGraph = buildTrainedModel(trained)
  const model = buildTrainedModel({ ...trained, classNames })
  const state = model.stateSize > 0 ? trained.weights.slice(trainedGraph.size) : null
  if (
    isTextModel(trained.model) ||
    JSON.stringify(trained.classNames) === JSON.stringify(classNames)
  )
    return { parameters: trained.weights.slice(0, model.size), state }
  const parameters = initialParameters(model, config.seed)
  const lastLayerPrefix = `${model.nodes.findLast(({ layer }) => 'weight' in layer)?.name}.`
  const trainedTensors = new Map(
    listTensors(trainedGraph, trained.weights).map(({ name, values }) => [name, values]),
  )
  for (const { name, offset } of model.parameters)
    if (!name.startsWith(lastLayerPrefix)) parameters.set(trainedTensors.get(name) ?? [], offset)
  return { parameters, state }
}
