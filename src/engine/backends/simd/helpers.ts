/*
 * Lets other threads compute parts of a batch for this one. The parts and the order in which they are added up are fixed, so the result is bitwise equal
 * with any number of helpers.
 */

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
  /** what this part alone makes of the state; null without a gradient, and for models without state */
  state: Float32Array | null
}

type Request = { number: number } & ({ parts: PartsJob } | { layer: LayerJob })

interface Answer {
  number: number
  /** null if the thread could not compute it */
  found: PartResult[] | LayerJob['values'] | null
}

/** Another thread, which computes parts of this one's batches. */
export class Helper implements LayerHelper {
  private readonly waiting = new Map<number, (found: Answer['found']) => void>()
  private readonly sent: Model[] = []
  private asked = 0
  private hasEnded = false

  constructor(readonly port: ThreadPort) {
    port.onmessage = ({ data }: { data: Answer }) => {
      this.waiting.get(data.number)?.(data.found)
      this.waiting.delete(data.number)
    }
  }

  /** Resolves with null if the thread is gone or has failed. The caller then computes the parts itself. */
  computeParts(purpose: HelpPurpose, model: Model, at: Pick<PartsJob, 'parameters' | 'state'>, parts: Batch[]) {
    const place = this.sent.indexOf(model)
    if (place < 0) this.sent.push(model)
    const job = { purpose, model: place < 0 ? model : place, ...at, parts }
    return this.ask<PartResult[]>({ number: this.asked++, parts: job }, at.parameters.buffer)
  }

  computeLayer(layer: LayerJob) {
    return this.ask<LayerJob['values']>({ number: this.asked++, layer }, layer.values.buffer)
  }

  /** To be called when the thread no longer helps: everything that it still had to compute resolves with null. */
  end(): void {
    this.hasEnded = true
    for (const resolve of this.waiting.values()) resolve(null)
    this.waiting.clear()
  }

  private async ask<T extends Answer['found']>(request: Request, handedOver: ArrayBuffer): Promise<T | null> {
    if (this.hasEnded) return null
    this.port.postMessage(request, [handedOver])
    return new Promise((resolve) => this.waiting.set(request.number, resolve as (found: Answer['found']) => void))
  }
}

/**
 * Divides consecutive parts among this thread, which gets the first ones, and its helpers. @returns for each part the promise of a helper, or
 * null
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
    const partResults = helpers[share - 1].computeParts(purpose, model, { parameters: at.copy(), state }, own)
    for (let i = first; i < end; i++) shared[i] = partResults.then((results) => results?.[i - first] ?? null)
  }
  return shared
}

/** Runs in another thread: resolves when it is ready, and from then on computes what a `Helper` asks for. */
export async function helpWithBatches(port: ThreadPort, backend: BackendName): Promise<void> {
  const heap = await openHeap(backend)
  const plans = new Plans((plan) => compileForCpu(plan, heap))
  const computers = new Map<Model, PartComputer>()
  const models: Model[] = []

  async function computeParts({ purpose, model: asked, parameters, state, parts }: PartsJob): Promise<PartResult[]> {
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
                results: await (purpose === 'logits' ? computer.logits(at, part, 'evaluation') : computer.evaluate(at, part)),
                gradient: null,
                state: null,
              },
        )
      }
      return partResults
    } finally {
      at.dispose()
      gradient?.dispose()
    }
  }

  async function compute(request: Request): Promise<[Answer['found'], ArrayBuffer[]]> {
    if ('layer' in request) {
      computeLayer(request.layer, heap)
      return [request.layer.values, [request.layer.values.buffer]]
    }
    const found = await computeParts(request.parts)
    return [found, found.flatMap(({ results, gradient }) => [results.buffer, ...(gradient ? [gradient.buffer] : [])])]
  }

  /** Requests run one after the other, because their steps share memory. */
  let last = Promise.resolve()
  port.onmessage = ({ data }: { data: Request }) => {
    last = last.then(async () => {
      const [found, buffers] = await compute(data).catch((): [null, []] => [null, []])
      port.postMessage({ number: data.number, found } satisfies Answer, buffers)
    })
  }
}

function copyOf({ images, labels, targets, seeds, isFrozen }: Batch): Batch {
  return {
    isFrozen,
    labels: labels.slice(),
    ...(targets && { targets: targets.slice() }),
    ...(seeds && { seeds: seeds.slice() }),
    images: images instanceof Float32Array ? images.slice() : { ...images, bytes: images.bytes.slice(), crops: images.crops.slice() },
  }
}
