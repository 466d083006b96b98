import {
  type Backend,
  buildTrainedModel,
  createRunner,
  type Model,
  type ModelRunner,
  openCpu,
  type TrainedModel,
  type Vector,
  withBackbone,
} from '../../../engine/index.ts'

let cpuBackend: Promise<Backend> | null = null
/** Maps each model that has been opened to the same model with its pretrained backbone attached. */
const openedModels = new Map<Model, Model>()

/** A trained model in the memory of a runner. */
export interface OpenModel {
  runner: ModelRunner
  parameters: Vector
  dispose(): void
}

/**
 * Opens a trained model on the CPU. Works in a page, a worker and Node. A fine-tuned model (one
 * with a `base`) loads the pretrained backbone the first time that it is opened.
 */
export async function openModelOnCpu(
  trainedModel: TrainedModel,
  loadBackbone?: () => Promise<Uint8Array>,
): Promise<OpenModel> {
  cpuBackend ??= openCpu('to use a trained model')
  const backend = await cpuBackend
  const bareModel = buildTrainedModel(trainedModel)
  if (bareModel.base && !loadBackbone)
    throw new Error(`${bareModel.name} needs the pretrained backbone`)
  const packedBackbone = bareModel.base && !openedModels.has(bareModel) && (await loadBackbone?.())
  const model =
    openedModels.get(bareModel) ??
    (packedBackbone ? withBackbone(bareModel, packedBackbone) : bareModel)
  // Compiled kernels are freed with the last runner of their model. An extra runner stays open to
  // keep them, because the model is usually used again soon.
  if (!openedModels.has(bareModel)) backend.runner(model)
  openedModels.set(bareModel, model)

  const runner = createRunner(backend, model)
  const parameters = runner.space.zeros()
  parameters.write(trainedModel.weights.subarray(0, model.size))
  runner.state?.write(trainedModel.weights.subarray(model.size))
  return {
    runner,
    parameters,
    dispose() {
      parameters.dispose()
      runner.dispose()
    },
  }
}
