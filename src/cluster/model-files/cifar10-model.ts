import { inBrowser, LabError, type TrainedModel } from '../../engine/index.ts'
import { readSafetensors } from './safetensors.ts'

let modelPromise: Promise<TrainedModel> | null = null

/**
 * Loads the `cnn` trained on CIFAR-10 that comes with the lab, once per thread.
 * docs/guides/own-images.md says how it was made.
 * @throws LabError `model`
 */
export function loadCifar10Model(): Promise<TrainedModel> {
  modelPromise ??= (inBrowser() ? fetchModelFile() : readModelFile())
    .then(readSafetensors)
    .catch((error) => {
      // Lets the next call try again.
      modelPromise = null
      throw error
    })
  return modelPromise
}

async function fetchModelFile(): Promise<Uint8Array> {
  const { modelUrl } = await import('./cifar10-model-url.ts')
  const response = await fetch(modelUrl)
  if (!response.ok)
    throw new LabError(
      'model',
      `the model to start from could not be loaded (${response.status} for ${modelUrl})`,
    )
  return new Uint8Array(await response.arrayBuffer())
}

async function readModelFile(): Promise<Uint8Array> {
  // The name is in a variable so that the bundler of the pages ignores this import.
  const fileSystem = 'node:fs/promises'
  const { readFile } = await import(/* @vite-ignore */ fileSystem)
  return readFile(new URL('./cifar10-cnn.safetensors', import.meta.url))
}
