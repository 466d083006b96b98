import { create } from 'zustand'
import { fetchBackbone, readSafetensors, writeSafetensors } from '../../../../cluster/index.ts'
import { getModelModality, type TrainedModel } from '../../../../engine/index.ts'
import { classify } from '../../inference/classify.ts'
import { datasetsUrl, rowOf } from './embeddings.ts'

/** The models that “Teach it together” has trained. */
export interface TaughtModels {
  /** the mean of all workers' models, which everybody has taught */
  together: TrainedModel
  /** weights of this tab's local model; null if it equals the mean */
  own: Float32Array | null
  /**
   * weights trained on this tab's pictures alone, to show what the others contributed; null until
   * that is done, and if there were no others
   */
  alone: Float32Array | null
}

interface Taught {
  /** null before the first evaluation of the first model */
  models: TaughtModels | null
  /**
   * progress of the training on this tab's pictures alone, from 0 to 1; null when it is not running
   */
  aloneProgress: number | null
  /** a model from a file, from which the next training continues */
  opened: { name: string; trained: TrainedModel } | null
}

export const useTaught = create<Taught>()(() => ({
  models: null,
  aloneProgress: null,
  opened: null,
}))

/**
 * Shows a model from a file. The next training continues from it, unless it is forgotten before.
 */
export const openTaught = (trained: TrainedModel, name: string): void =>
  useTaught.setState({
    models: { together: trained, own: null, alone: null },
    opened: { name, trained },
  })

export const forgetOpened = (): void => useTaught.setState({ opened: null })

/** The answers of all models for one picture: a probability for each class. */
export type Answers = Record<'together' | 'own' | 'alone', Float32Array | null>

export async function answersOf(
  { together, own, alone }: TaughtModels,
  picture: Uint8Array,
): Promise<Answers> {
  const images = getModelModality(together).needsBackbone ? await rowOf(picture) : picture
  const ask = async (weights: Float32Array | null) =>
    weights &&
    (await classify({ ...together, weights }, images, () => fetchBackbone(datasetsUrl())))
  return { together: await ask(together.weights), own: await ask(own), alone: await ask(alone) }
}

/** The models as safetensors files, which later versions of the page can read or refuse. */
export type KeptModels = Record<keyof TaughtModels, Uint8Array | null>

export function packModels({ together, own, alone }: TaughtModels): KeptModels {
  const pack = (weights: Float32Array | null) =>
    weights && writeSafetensors({ ...together, weights })
  return { together: pack(together.weights), own: pack(own), alone: pack(alone) }
}

/** @throws LabError `model` */
export function unpackModels(kept: KeptModels): TaughtModels | null {
  const [together, own, alone] = [kept.together, kept.own, kept.alone].map(
    (file) => file && readSafetensors(file),
  )
  return together && { together, own: own?.weights ?? null, alone: alone?.weights ?? null }
}
