/*
 * What every engine that computes gradients must be able to do, whether it uses the GPU, the CPU or
 * TensorFlow.js.
 */

import type { Vector, VectorSpace } from '../base/vector.ts'
import type { Batch, FrozenMode } from '../data/stored-images.ts'
import type { Mode, Model } from '../models/types.ts'

/**
 * The backends of the lab's own engine, which runs plans: training steps compiled into lists of
 * operations. The other backends are those of TensorFlow.js.
 */
export const compiledBackendNames = ['wgsl', 'wgsl-f16', 'simd', 'fma', 'int16'] as const
export type CompiledBackendName = (typeof compiledBackendNames)[number]
/** The compiled backends that compute on a WebGPU adapter. */
export type WgslName = Extract<CompiledBackendName, `wgsl${string}`>
export type BackendName = CompiledBackendName | 'wasm' | 'webgpu' | 'webgl' | 'cpu'

/** Which backend is used, and why. This is always on screen and in the results. */
export interface BackendChoice {
  name: BackendName
  /** one sentence for the user */
  reason: string
  /**
   * the WebGPU adapter that is available, e.g. "google swiftshader (software)"; null without one
   */
  adapter: string | null
  /** true only for a hardware WebGPU adapter */
  hardware: boolean
  /** result for the run's model on this backend; null before the test, and for tfjs */
  selfTest: SelfTest | null
}

export interface EvaluationResult {
  /**
   * the class with the largest logit for each image, or for text the likeliest token after each
   * token
   */
  predictions: Uint8Array
  /** the softmax probability of that class; for regression, the model's output */
  probabilities: Float32Array
  /** sum of cross-entropies in nats, or for regression of half the squared errors */
  lossSum: number
}

/** A forward pass in evaluation mode that pauses before BatchNorm layers, for their calibration. */
export interface PausedPass {
  /**
   * Continues up to the layer whose running mean begins at this offset of the state. Layers must be
   * requested in the order that `fuseLayers` gives them.
   */
  continueTo(meanOffset: number): Promise<LayerInput>
  dispose(): void
}

/**
 * The input of a BatchNorm: its `values`, with the channel as their last axis. Reading these from a
 * GPU would be slow, so it gives the `moments`: the mean of each channel, and then the mean squares.
 */
export type LayerInput = { values: Float32Array } | { moments: Float32Array }

/** Computes loss and gradient of one model on one backend. */
export interface ModelRunner {
  readonly model: Model
  /** Creates vectors with the length of the parameters, also for momentum, tracker and residual. */
  readonly space: VectorSpace
  /**
   * The model's state, which it keeps beside its parameters, such as running statistics:
   * [stateSize]. Null for a model without state.
   */
  readonly state: Vector | null
  /**
   * Writes the gradient of the batch's mean cross-entropy at these parameters into `into`, and
   * updates the state.
   */
  gradient(parameters: Vector, batch: Batch, into: Vector): Promise<void>
  /**
   * Does the same, and resolves with the gradient with respect to the images, in their shape. Only
   * the engine on the CPU can do this.
   */
  imageGradient?(parameters: Vector, batch: Batch, into: Vector): Promise<Float32Array>
  /**
   * Resolves with the mean cross-entropy of the last gradient before the call. A GPU starts with
   * everything recorded so far, and must finish it first.
   */
  loss(): Promise<number>
  /**
   * Number of steps or evaluated batches to give to a GPU before waiting for the result of the
   * first, so that it never runs out of work. 0 if results are computed immediately.
   */
  readonly stepsAhead: number
  /**
   * Number of images to evaluate at a time. A GPU needs many, while a CPU must handle messages in
   * between.
   */
  readonly evaluationBatch: number
  /**
   * Evaluates a batch in evaluation mode. If the batch's mode is `folded`, the CPU folds BatchNorm
   * into its convolutions, which is faster and rounds differently.
   */
  evaluate(parameters: Vector, batch: Batch): Promise<EvaluationResult>
  /**
   * Resolves with the output of the last node, which are the logits: [batch, ...its shape]
   * row-major. Does not change the state.
   */
  logits(parameters: Vector, batch: Batch, mode: Mode): Promise<Float32Array>
  /** Begins a forward pass that can pause. Other work may be computed while it does. */
  beginPass(parameters: Vector, batch: Batch): PausedPass
  /**
   * Prepares for training with such batches: compiles, and tests itself. Resolves with the result
   * of the test, or null if no test is needed.
   * @throws LabError `backend` if the test fails
   */
  prepare(batch: number, options?: PrepareOptions): Promise<SelfTest | null>
  dispose(): void
}

/** How a GPU compares with the CPU on a batch. */
export interface SelfTest {
  /** relative error of the loss */
  loss: number
  /** relative error of the gradient, L2 */
  gradient: number
  /** speed relative to one core of the CPU */
  speedup: number
  /** the variants of the kernels that autotuning has chosen */
  kernels?: string
}

/** One end of a channel to another thread: a MessagePort, a Worker, or the global scope of one. */
export interface ThreadPort extends Pick<EventTarget, 'addEventListener' | 'removeEventListener'> {
  postMessage(message: unknown, transfer?: Transferable[]): void
}

export interface Backend {
  readonly choice: BackendChoice
  vectors(size: number): VectorSpace
  /**
   * @param workerCount the number of workers that train this model in step. A GPU computes as many
   * of their gradients at once as it can, so `gradient` may wait for theirs.
   */
  runner(model: Model, workerCount?: number): ModelRunner
  /**
   * Lets other threads compute parts of each batch, with bitwise equal results. The ports lead to
   * threads that expose `openHelper`’s functions; with an empty list, this thread computes
   * everything itself again. Absent if threads are of no use.
   */
  shareBatches?(ports: ThreadPort[]): void
  /**
   * Returns false after the device was lost or has reported an error. Everything on it is then
   * lost, and another one must be opened.
   */
  usable(): boolean
  /**
   * Opens the same backend on another device, which all callers share. Absent if devices cannot be
   * lost.
   * @throws LabError `backend`
   */
  reopen?(): Promise<Backend>
  /**
   * Whether `reopen` falls back to other kernels and at last to the CPU, so that no number of
   * losses ends a run.
   */
  readonly fallsBack?: boolean
  /**
   * Returns the number of device objects that exist, or that were ever created if this only happens
   * at the start. For leak tests.
   */
  allocations(): number
}

export const backendNames = [
  'auto',
  'wgsl',
  'wgsl-f16',
  'simd',
  'fma',
  'int16',
  'wasm',
  'webgpu',
  'webgl',
  'cpu',
] as const

interface PrepareOptions {
  /** the number of examples that will be evaluated; by default a batch */
  evaluated?: number
  /** how the run will train once BatchNorm is frozen, which needs a plan of its own */
  frozenMode?: FrozenMode
  onProgress?(fraction: number): void
}
