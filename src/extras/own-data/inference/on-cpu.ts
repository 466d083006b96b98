import {
  type Backend,
  buildTrainedModel,
  type Model,
  type ModelRunner,
  openCpu,
  type TrainedModel,
  type Vector,
  withBackbone,
} from '../../../engine/index.ts'

let opened: Promise<Backend> | null = null
/** Each model that has been opened, with its base. */
const inUse = new Map<Model, Model>()

/** A trained model in the memory of a runner. */
export interface OpenModel {
  runner: ModelRunner
  /** its parameters */
  at: Vector
  dispose(): void
}

/**
 * Opens a trained model on the CPU. Works in a page, a worker and Node. A fine-tuned one needs the
 * packed backbone, once.
 */
export async function openOnCpu(
  trained: TrainedModel,
  loadBackbone?: () => Promise<Uint8Array>,
): Promise<OpenModel> {
  opened ??= openCpu('to use a trained model')
  const backend = await opened
  const plain = buildTrainedModel(trained)
  if (plain.base && !loadBackbone) throw new Error(`${plain.name} needs the pretrained backbone`)
  const packed = plain.base && !inUse.has(plain) && (await loadBackbone?.())
  const model = inUse.get(plain) ?? (packed ? withBackbone(plain, packed) : plain)
  // Compiled plans are freed with their last runner. This runner stays open, because the next use
  // usually comes soon.
  if (!inUse.has(plain)) backend.runner(model)
  inUse.set(plain, model)

  const runner = backend.runner(model)
  const at = runner.space.zeros()
  at.write(trained.weights.subarray(0, model.size))
  runner.state?.write(trained.weights.subarray(model.size))
  return {
    runner,
    at,
    dispose() {
      at.dispose()
      runner.dispose()
    },
  }
}
