import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import {
  buildBaseModel,
  copyToLayout,
  hasGroups,
  IMPORT_LIMITS,
  type InputSettings,
  initialParameters,
  initialState,
  isPretrained,
  joinWeights,
  LabError,
  type Lora,
  listTensors,
  loraOf,
  MODEL,
  type Provenance,
  parseProvenance,
  productOf,
  quoteValue,
  type RunConfig,
  readLayerGraph,
  readStartingSnapshot,
  resolveInputFormat,
  sum,
  type TrainedModel,
  tensorsOfGraph,
  withGroups,
} from '../../engine/index.ts'
import { zeroPayload } from '../../p2p/index.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import { extractSharedPart } from '../worker/run-model.ts'

/** Returns the model that a run has trained: the weights, and what is known about the images. */
export const trainedIn = (
  config: InputSettings &
    Pick<RunConfig, 'model'> &
    Partial<Pick<RunConfig, 'whitening' | 'layers'> & Lora>,
  weights: Float32Array,
): TrainedModel => ({
  model: config.model,
  ...(config.whitening && { whitening: true }),
  ...(config.model === 'own-layers' && { layers: config.layers }),
  ...(isPretrained(config.model) && loraOf(config)),
  weights,
  ...resolveInputFormat(config),
})

/**
 * The same with what a later run must know: its data, the model before it, and the privacy budget
 * that is spent.
 */
export function modelOfRun(
  config: RunConfig,
  weights: Float32Array,
  budget?: Provenance['privacy'] | null,
  ofData?: Provenance,
): TrainedModel {
  const { dataset, heldOutImages, parent } = config
  const privacy = budget ? { rho: budget.rho, isPublic: budget.isPublic } : undefined
  return {
    ...trainedIn(config, weights),
    provenance: { dataset, heldOutImages, ...ofData, privacy, from: parseProvenance(parent)?.from },
  }
}

export const hashOfWeights = ({ buffer, byteOffset, byteLength }: Float32Array): string =>
  bytesToHex(sha256(new Uint8Array(buffer, byteOffset, byteLength)))

const originalTensors = (layers: string) => tensorsOfGraph(readLayerGraph(layers))

/**
 * The number of values in the file of an imported model. Its graph may come from another tab;
 * running statistics are at most as many as parameters.
 */
export const countOfWeights = (layers: string): number =>
  Math.min(
    2 * IMPORT_LIMITS.parameters,
    sum(originalTensors(layers).map(([, shape]) => productOf(shape))),
  )

/**
 * What a run of an imported model begins with. The head is fresh if it has another number of
 * classes.
 * @param values as in `ImportedWeights`
 */
export function importedIn(config: RunConfig, values: Float32Array): TrainedModel {
  const model = buildBaseModel(config)
  const isWhole = values.length === model.size + model.stateSize
  const start = isWhole
    ? new Float32Array(values.length)
    : joinWeights(initialParameters(model, config.seed), initialState(model))
  const places = new Map(listTensors(model, start).map(({ name, values }) => [name, values]))
  let end = 0
  for (const [name, shape] of originalTensors(config.layers)) {
    const size = productOf(shape)
    end += size
    if (places.get(name)?.length === size) places.get(name)?.set(values.subarray(end - size, end))
  }
  return trainedIn(config, start)
}

/** The setting `parent` of a run that begins from this model. The hash is that of its weights. */
export function parentOf({ provenance, weights }: TrainedModel, file = ''): string {
  const from = { file: file.slice(-200), sha256: hashOfWeights(weights) }
  return JSON.stringify({ ...provenance, from } satisfies Provenance)
}

/**
 * Returns the workers of a run that starts from a trained model, as if they had been saved before
 * the first step. If the classes differ, the last layer is new.
 * @throws LabError `model` if the run trains another kind of model
 */
export function workersFrom(trained: TrainedModel, config: RunConfig): SimulatedWorkerState[] {
  if (trained.model !== config.model)
    throw new LabError(
      'model',
      `model: got ${config.model}, but the file has the model ${trained.model}; a run can only go on from its own kind`,
    )
  if ((trained.whitening ?? false) !== config.whitening)
    throw new LabError(
      'model',
      `whitening: got ${config.whitening}, but the model in the file ${trained.whitening ? 'whitens its images' : 'does not whiten images'}; a run can only go on from its own kind`,
    )
  if (trained.layers !== undefined && trained.layers !== config.layers)
    throw new LabError(
      'model',
      `layers: got ${quoteValue(config.layers)}; allowed: those of the file, ${trained.layers}`,
    )
  for (const [name, value] of Object.entries(isPretrained(config.model) ? loraOf(trained) : {}))
    if (value !== config[name as keyof Lora])
      throw new LabError(
        'model',
        `${name}: got ${quoteValue(config[name as keyof Lora])}; allowed: that of the file, ${value}`,
      )
  const [plain, whole] = [buildBaseModel(config), readStartingSnapshot(trained, config)]
  const { parameters, state } = extractSharedPart(config, plain, whole)
  const personal = {
    state: whole.state && copyToLayout(whole.state, plain.state, withGroups(plain, config).state),
  }
  return Array.from({ length: config.workers }, () => ({
    steps: 0,
    algorithm: { vectors: { [MODEL]: parameters }, values: {} },
    start: whole.parameters,
    ...(hasGroups(config) && { personal }),
    modelState: state,
    evaluated: null,
    batches: null,
    totals: {
      seconds: 0,
      otherMs: 0,
      sent: { payload: 0, framing: 0, control: 0, byKind: zeroPayload() },
      serverScalars: { up: 0, down: 0 },
      waitedForMs: {},
    },
  }))
}
