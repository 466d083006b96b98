/*
 * The store of the image classifiers that the screen "Teach it together" has trained or opened.
 */

import { create } from 'zustand'
import { fetchBackbone, readSafetensors, writeSafetensors } from '../../../../cluster/index.ts'
import { getModelModality, type TrainedModel } from '../../../../engine/index.ts'
import { classify } from '../../inference/classify.ts'
import { embedImage, getDatasetsUrl } from './embeddings.ts'
import { hasUsedImages } from './learned-images.ts'
import { listOwnImageBytes } from './own-images.ts'

/** The models of one run. These keys are stored in the browser. */
export interface TaughtModels {
  /** the average of all workers' models */
  together: TrainedModel
  /** weights of this tab's local model; null if they equal the average */
  own: Float32Array | null
  /**
   * weights trained on this tab's images alone, to show what the others contributed; null until
   * that is done, and if there were no others
   */
  alone: Float32Array | null
}

interface TaughtModelsState {
  /** null before the first evaluation of the first model */
  models: TaughtModels | null
  /**
   * the progress of the training on this tab's images alone, from 0 to 1; null when it is not
   * running
   */
  aloneProgress: number | null
  /** a model from a file, from which the next training continues */
  openedModel: {
    name: string
    trained: TrainedModel
    /** whether this tab knows from which of its images the model has learned */
    hasKnownSplit: boolean
  } | null
}

export const useTaughtModels = create<TaughtModelsState>()(() => ({
  models: null,
  aloneProgress: null,
  openedModel: null,
}))

/**
 * Shows a model from a file. The next training continues from it, unless it is forgotten before.
 */
export const openTaughtModel = (trainedModel: TrainedModel, name: string): void =>
  useTaughtModels.setState({
    models: { together: trainedModel, own: null, alone: null },
    openedModel: {
      name,
      trained: trainedModel,
      hasKnownSplit: hasKnownSplit(trainedModel),
    },
  })

function hasKnownSplit({ provenance = {}, weights }: TrainedModel): boolean {
  const { dataset = 'own', contentSplit, decoder, privacy } = provenance
  if (dataset !== 'own' || privacy || (contentSplit && !decoder)) return true
  return hasUsedImages(weights, listOwnImageBytes())
}

export const forgetOpenedModel = (): void => useTaughtModels.setState({ openedModel: null })

/** The class probabilities that each model gives for one image. */
export type ModelPredictions = Record<'together' | 'own' | 'alone', Float32Array | null>

export async function predictWithAllModels(
  { together, own, alone }: TaughtModels,
  image: Uint8Array,
): Promise<ModelPredictions> {
  const input = getModelModality(together).needsBackbone ? await embedImage(image) : image
  const predict = async (weights: Float32Array | null) =>
    weights &&
    (await classify({ ...together, weights }, input, () => fetchBackbone(getDatasetsUrl())))
  return {
    together: await predict(together.weights),
    own: await predict(own),
    alone: await predict(alone),
  }
}

/** The models as safetensors files, which later versions of the page can read or refuse. */
export type StoredModels = Record<keyof TaughtModels, Uint8Array | null>

export function serializeTaughtModels({ together, own, alone }: TaughtModels): StoredModels {
  const toSafetensors = (weights: Float32Array | null) =>
    weights && writeSafetensors({ ...together, weights })
  return {
    together: toSafetensors(together.weights),
    own: toSafetensors(own),
    alone: toSafetensors(alone),
  }
}

/** @throws LabError `model` */
export function deserializeTaughtModels(storedModels: StoredModels): TaughtModels | null {
  const [together, own, alone] = [storedModels.together, storedModels.own, storedModels.alone].map(
    (file) => file && readSafetensors(file),
  )
  return together && { together, own: own?.weights ?? null, alone: alone?.weights ?? null }
}

/**
 * Shows the model of a run in which this tab did not train. A reloaded tab may have it already, and
 * then keeps its local and solo models too.
 */
export function receiveImageModel(averagedModel: TrainedModel): void {
  const knownWeights = useTaughtModels.getState().models?.together.weights
  const isKnown =
    knownWeights?.length === averagedModel.weights.length &&
    knownWeights.every((weight, i) => weight === averagedModel.weights[i])
  if (!isKnown)
    useTaughtModels.setState({ models: { together: averagedModel, own: null, alone: null } })
}
