/*
 * Lets other threads compute parts of a batch for this one. The parts and the order in which they
 * are added up are fixed, so the result is bitwise equal with any number of helpers.
 */

import { type Remote, transfer, wrap } from 'comlink'
import { logIgnored } from '../../base/debug-log.ts'
import type { Batch } from '../../data/stored-images.ts'
import type { Model } from '../../models/types.ts'
import { type BatchPart, partOf } from '../parts.ts'
import { Plans } from '../plans.ts'
import type { BackendName, ThreadPort } from '../types.ts'
import { compileForCpu } from './compiled.ts'
import { openHeap } from './heap.ts'
import { PartComputer } from './part-computer.ts'
import { computeLayer, type LayerHelper, type LayerJob } from './shared-layers.ts'
import { SimdVector } from './vector.ts'

type HelpPurpose = 'gradient' | 'evaluation' | 'logits'

/** A request to another thread to compute parts of a batch. */
interface PartsJob {
  purpose: HelpPurpose
  /** the model itself the first time, and then its place among those that were sent */
  model: Model | number
  parameters: Float32Array<ArrayBuffer>
  /** as in `ModelRunner` */
  state: Float32Array | null
  parts: Batch[]
}

export interface PartResult {
  /** the plan's `results` region, or the logits */
  results: Float32Array<ArrayBuffer>
  /** null unless a gradient was asked for */
  gradient: Float32Array<ArrayBuffer> | null
  /**
   * what this part alone makes of the state; null without a gradient, and for models without state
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
  private readonly waiting = new Set<(nothing: null) => void>()
  private readonly sent: Model[] = []
  private hasEnded = false

  constructor(readonly port: ThreadPort) {
    this.remote = wrap(port)
  }

  computeParts(
    purpose: HelpPurpose,
    model: Model,
    at: Pick<PartsJob, 'parameters' | 'state'>,
    parts: Batch[],
  ) {
    const place = this.sent.indexOf(model)
    if (place < 0) this.sent.push(model)
    const job = { purpose, model: place < 0 ? model : place, ...at, parts }
    return this.ask(() => this.remote.computeParts(transfer(job, [at.parameters.buffer])))
  }

  computeLayer(layer: LayerJob) {
    return this.ask(() => this.remote.computeLayer(transfer(layer, [layer.values.buffer])))
  }

  /** To be called when the thread no longer helps. Comlink would wait for it forever. */
  end(): void {
    this.hasEnded = true
    for (const resolve of this.waiting) resolve(null)
  }

  private ask<Found>(call: () => Promise<Found>): Promise<Found | null> {
    return new Promise((resolve) => {
      if (this.hasEnded) return resolve(null)
      this.waiting.add(resolve)
      call()
        .then(resolve, () => resolve(null))
        .finally(() => this.waiting.delete(resolve))
    })
  }
}

/**
 * Divides consecutive parts among this thread, which gets the first ones, and its helpers.
 * @returns for each part the promise of a helper, or null
 */
export function shareOut(
  helpers: readonly Helper[],
  purpose: HelpPurpose,
  model: Model,
  { at, state }: { at: SimdVector; state: Float32Array | null },
  batch: Batch,
  parts: BatchPart[],
): (Promise<PartResult | null> | null)[] {
  const shares = Math.min(parts.length, helpers.length + 1)
  const shared: (Promise<PartResult | null> | null)[] = parts.map(() => null)
  for (let share = 1; share < shares; share++) {
    const [first, end] = [share, share + 1].map((s) => Math.floor((parts.length * s) / shares))
    // These must be copies, because sending a view would send its whole buffer.
    const own = parts.slice(first, end).map((part) => copyOf(partOf(model, batch, part)))
    const partResults = helpers[share - 1].computeParts(
      purpose,
      model,
      { parameters: at.copy(), state },
      own,
    )
    for (let i = first; i < end; i++)
      shared[i] = partResults.then((results) => results?.[i - first] ?? null)
  }
  return shared
}

/** Runs in another thread. */
export async function helperFunctions(backend: BackendName): Promise<HelperFunctions> {
  const heap = await openHeap(backend)
  const plans = new Plans((plan) => compileForCpu(plan, heap))
  const computers = new Map<Model, PartComputer>()
  const models: Model[] = []

  async function computeParts({
    purpose,
    model: asked,
    parameters,
    state,
    parts,
  }: PartsJob): Promise<PartResult[]> {
    const model = models[typeof asked === 'number' ? asked : models.push(asked) - 1]
    const computer = computers.get(model) ?? new PartComputer(model, heap, plans)
    computers.set(model, computer)
    const at = new SimdVector(model.size, heap)
    const gradient = purpose === 'gradient' ? new SimdVector(model.size, heap) : null
    try {
      at.write(parameters)
      const partResults: PartResult[] = []
      for (const part of parts) {
        if (state) computer.state?.write(state)
        partResults.push(
          gradient
            ? {
                results: await computer.learn(at, part, gradient.address),
                gradient: gradient.copy(),
                state: computer.state?.copy() ?? null,
              }
            : {
                results: await (purpose === 'logits'
                  ? computer.logits(at, part, 'evaluation')
                  : computer.evaluate(at, part)),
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
      at.dispose()
      gradient?.dispose()
    }
  }

  /** Jobs run one after the other, because their steps share memory. */
  let last: Promise<unknown> = Promise.resolve()
  function inTurn<Found>(compute: () => Found | Promise<Found>): Promise<Found> {
    const found = last.then(compute)
    last = found.catch(logIgnored('backend', 'a measurement'))
    return found
  }
  return {
    computeParts: (job) => inTurn(() => computeParts(job)),
    computeLayer: (job) =>
      inTurn(() => {
        computeLayer(job, heap)
        return transfer(job.values, [job.values.buffer])
      }),
  }
}

function copyOf({ images, labels, targets, seeds, mode }: Batch): Batch {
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
