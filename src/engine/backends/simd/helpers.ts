/*
 * Lets other threads, the *helpers*, compute parts of a batch for this one. The parts and the order
 * in which they are added up are fixed, so the result is bitwise equal with any number of helpers.
 */

import { type Remote, transfer, wrap } from 'comlink'
import { logIgnored } from '../../base/debug-log.ts'
import type { Vector } from '../../base/vector.ts'
import type { Batch } from '../../data/stored-images.ts'
import type { Model } from '../../models/types.ts'
import { type BatchPart, sliceBatch } from '../parts.ts'
import { PlanCache } from '../plans.ts'
import type { BackendName, ThreadPort } from '../types.ts'
import { compileForCpu } from './compiled.ts'
import { copyValues, getAddress } from './device.ts'
import { openHeap } from './heap.ts'
import { PartComputer } from './part-computer.ts'
import { computeLayer, type LayerHelper, type LayerJob } from './shared-layers.ts'

type PartPurpose = 'gradient' | 'evaluation' | 'logits'

/** A request to another thread to compute parts of a batch. */
interface PartsJob {
  purpose: PartPurpose
  /** The model itself the first time, and later its index among the models that were sent. */
  model: Model | number
  parameters: Float32Array<ArrayBuffer>
  /** BatchNorm's running statistics and the whitening filters; null if the model has neither. */
  state: Float32Array | null
  parts: Batch[]
}

export interface PartResult {
  /** The loss, class and probability of each prediction (plan/compile.ts), or the logits. */
  results: Float32Array<ArrayBuffer>
  /** null unless a gradient was asked for */
  gradient: Float32Array<ArrayBuffer> | null
  /**
   * The running statistics as this part alone updates them. Null without a gradient, and for models
   * without any.
   */
  state: Float32Array | null
}

/** What a helping thread exposes with Comlink. */
export interface HelperFunctions {
  computeParts(job: PartsJob): Promise<PartResult[]>
  computeLayer(job: LayerJob): Promise<LayerJob['values']>
}

/**
 * Another thread, which computes parts of this one's batches. If it is gone or has failed, the
 * answer is null, and the caller computes them itself.
 */
export class Helper implements LayerHelper {
  private readonly remote: Remote<HelperFunctions>
  private readonly pendingCalls = new Set<(nothing: null) => void>()
  private readonly sentModels: Model[] = []
  private hasEnded = false

  constructor(readonly port: ThreadPort) {
    this.remote = wrap(port)
  }

  computeParts(
    purpose: PartPurpose,
    model: Model,
    weights: Pick<PartsJob, 'parameters' | 'state'>,
    parts: Batch[],
  ) {
    const modelIndex = this.sentModels.indexOf(model)
    if (modelIndex < 0) this.sentModels.push(model)
    const job = { purpose, model: modelIndex < 0 ? model : modelIndex, ...weights, parts }
    return this.callRemote(() =>
      this.remote.computeParts(transfer(job, [weights.parameters.buffer])),
    )
  }

  computeLayer(job: LayerJob) {
    return this.callRemote(() => this.remote.computeLayer(transfer(job, [job.values.buffer])))
  }

  /**
   * Resolves all pending calls with null. Call this when the thread no longer helps, because
   * Comlink would wait for it forever.
   */
  end(): void {
    this.hasEnded = true
    for (const resolve of this.pendingCalls) resolve(null)
  }

  private callRemote<Result>(call: () => Promise<Result>): Promise<Result | null> {
    return new Promise((resolve) => {
      if (this.hasEnded) return resolve(null)
      this.pendingCalls.add(resolve)
      call()
        .then(resolve, () => resolve(null))
        .finally(() => this.pendingCalls.delete(resolve))
    })
  }
}

/**
 * Divides consecutive parts among this thread, which gets the first ones, and its helpers.
 * @returns for each part the promise of a helper, or null
 */
export function delegateParts(
  helpers: readonly Helper[],
  purpose: PartPurpose,
  model: Model,
  { parameters, state }: { parameters: Vector; state: Float32Array | null },
  batch: Batch,
  parts: BatchPart[],
): (Promise<PartResult | null> | null)[] {
  const threadCount = Math.min(parts.length, helpers.length + 1)
  const delegatedResults: (Promise<PartResult | null> | null)[] = parts.map(() => null)
  for (let thread = 1; thread < threadCount; thread++) {
    const [first, end] = [thread, thread + 1].map((boundary) =>
      Math.floor((parts.length * boundary) / threadCount),
    )
    // These must be copies, because sending a view would send its whole buffer.
    const helperParts = parts
      .slice(first, end)
      .map((part) => copyBatch(sliceBatch(model, batch, part)))
    const partResults = helpers[thread - 1].computeParts(
      purpose,
      model,
      { parameters: copyValues(parameters), state },
      helperParts,
    )
    for (let i = first; i < end; i++)
      delegatedResults[i] = partResults.then((results) => results?.[i - first] ?? null)
  }
  return delegatedResults
}

/** Creates what a helper's thread exposes. */
export async function createHelperFunctions(backend: BackendName): Promise<HelperFunctions> {
  const heap = await openHeap(backend)
  const plans = new PlanCache((plan) => compileForCpu(plan, heap))
  const computersByModel = new Map<Model, PartComputer>()
  const models: Model[] = []

  async function computeParts({
    purpose,
    model: modelOrIndex,
    parameters,
    state,
    parts,
  }: PartsJob): Promise<PartResult[]> {
    if (typeof modelOrIndex !== 'number') models.push(modelOrIndex)
    const model = typeof modelOrIndex === 'number' ? models[modelOrIndex] : modelOrIndex
    const computer = computersByModel.get(model) ?? new PartComputer(model, heap, plans)
    computersByModel.set(model, computer)
    const weights = computer.space.zeros()
    const gradient = purpose === 'gradient' ? computer.space.zeros() : null
    try {
      weights.write(parameters)
      const partResults: PartResult[] = []
      for (const part of parts) {
        if (state) computer.state?.write(state)
        partResults.push(
          gradient
            ? {
                results: await computer.computeGradient(weights, part, getAddress(gradient)),
                gradient: copyValues(gradient),
                state: computer.copyState(),
              }
            : {
                results: await (purpose === 'logits'
                  ? computer.logits(weights, part, 'evaluation')
                  : computer.evaluate(weights, part)),
                gradient: null,
                state: null,
              },
        )
      }
      return transfer(
        partResults,
        partResults.flatMap(({ results, gradient }) => [
          results.buffer,
          ...(gradient ? [gradient.buffer] : []),
        ]),
      )
    } finally {
      weights.dispose()
      gradient?.dispose()
    }
  }

  /** Jobs run one after the other, because their steps share memory. */
  let lastJob: Promise<unknown> = Promise.resolve()
  function enqueue<Result>(compute: () => Result | Promise<Result>): Promise<Result> {
    const result = lastJob.then(compute)
    lastJob = result.catch(logIgnored('backend', 'a helper’s job'))
    return result
  }
  return {
    computeParts: (job) => enqueue(() => computeParts(job)),
    computeLayer: (job) =>
      enqueue(() => {
        computeLayer(job, heap)
        return transfer(job.values, [job.values.buffer])
      }),
  }
}

function copyBatch({ images, labels, targets, seeds, mode }: Batch): Batch {
  return {
    mode,
    labels: labels.slice(),
    ...(targets && { targets: targets.slice() }),
    ...(seeds && { seeds: seeds.slice() }),
    images:
      images instanceof Float32Array
        ? images.slice()
        : { ...images, bytes: images.bytes.slice(), crops: images.crops.slice() },
  }
}
