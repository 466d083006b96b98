/*
 * Lets other threads compute parts of a batch for this one. The parts and the order in which they are added up are fixed, so the result has the same
 * bits with any number of helpers.
 */

import { buildModel, type ModelName } from '../../models/index.ts'
import type { Model } from '../../models/types.ts'
import { type BatchPart, partOf } from '../parts.ts'
import { Plans } from '../plans.ts'
import type { BackendName, Batch, PortToHelper } from '../types.ts'
import { compileForCpu } from './compiled.ts'
import { Heap, loadModule } from './heap.ts'
import { PartComputer } from './part-computer.ts'
import { SimdVector } from './vector.ts'

type HelpPurpose = 'gradient' | 'evaluation'

/** A request to another thread to compute parts of a batch. */
interface Request {
  number: number
  purpose: HelpPurpose
  model: Pick<Model, 'name' | 'extras' | 'imageShape' | 'classes'>
  parameters: Float32Array<ArrayBuffer>
  /** as in `ModelRunner` */
  state: Float32Array | null
  parts: Batch[]
}

export interface PartResult {
  /** the plan's `results` region */
  results: Float32Array<ArrayBuffer>
  /** null for an evaluation */
  gradient: Float32Array<ArrayBuffer> | null
  /** what this part alone makes of the state; null for an evaluation, and for models without state */
  state: Float32Array | null
}

interface Answer {
  number: number
  /** the result of each part; null if the thread could not compute them */
  partResults: PartResult[] | null
}

/** Another thread, which computes parts of this one's batches. */
export class Helper {
  private readonly waiting = new Map<number, (partResults: PartResult[] | null) => void>()
  private asked = 0

  constructor(readonly port: PortToHelper) {
    port.onmessage = ({ data }: { data: Answer }) => {
      this.waiting.get(data.number)?.(data.partResults)
      this.waiting.delete(data.number)
    }
  }

  /** Resolves with null if the thread is gone or has failed. The caller then computes the parts itself. */
  compute(purpose: HelpPurpose, model: Model, at: Pick<Request, 'parameters' | 'state'>, parts: Batch[]): Promise<PartResult[] | null> {
    const { name, extras, imageShape, classes } = model
    const request: Request = { number: this.asked++, purpose, model: { name, extras, imageShape, classes }, ...at, parts }
    this.port.postMessage(request, [at.parameters.buffer])
    return new Promise((resolve) => this.waiting.set(request.number, resolve))
  }

  /** To be called when the thread no longer helps: everything that it still had to compute resolves with null. */
  end(): void {
    for (const resolve of this.waiting.values()) resolve(null)
    this.waiting.clear()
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
    const partResults = helpers[share - 1].compute(purpose, model, { parameters: at.copy(), state }, own)
    for (let i = first; i < end; i++) shared[i] = partResults.then((results) => results?.[i - first] ?? null)
  }
  return shared
}

/** Runs in another thread: reports that it is ready, and from then on computes what a `Helper` asks for. */
export async function helpWithBatches(port: PortToHelper, backend: BackendName): Promise<void> {
  const heap = new Heap(await loadModule(backend))
  const plans = new Plans((plan) => compileForCpu(plan, heap))
  const computers = new Map<Model, PartComputer>()

  async function compute({ purpose, model: asked, parameters, state, parts }: Request): Promise<PartResult[]> {
    const model = buildModel(asked.name as ModelName, asked, asked.extras)
    const computer = computers.get(model) ?? new PartComputer(model, heap, plans)
    computers.set(model, computer)
    const at = new SimdVector(model.size, heap)
    const gradient = new SimdVector(model.size, heap)
    try {
      at.write(parameters)
      const partResults: PartResult[] = []
      for (const part of parts) {
        if (state) computer.state?.write(state)
        partResults.push(
          purpose === 'gradient'
            ? {
                results: await computer.learn(at, part, gradient.address),
                gradient: gradient.copy(),
                state: computer.state?.copy() ?? null,
              }
            : { results: await computer.evaluate(at, part), gradient: null, state: null },
        )
      }
      return partResults
    } finally {
      at.dispose()
      gradient.dispose()
    }
  }

  /** Requests run one after the other, because their steps share memory. */
  let last = Promise.resolve()
  port.onmessage = ({ data }: { data: Request }) => {
    last = last.then(async () => {
      const partResults = await compute(data).catch(() => null)
      const buffers = partResults?.flatMap(({ results, gradient }) => [results.buffer, ...(gradient ? [gradient.buffer] : [])])
      port.postMessage({ number: data.number, partResults } satisfies Answer, buffers ?? [])
    })
  }
  port.postMessage('ready', [])
}

function copyOf({ images, labels, seeds }: Batch): Batch {
  return {
    labels: labels.slice(),
    ...(seeds && { seeds: seeds.slice() }),
    images: images instanceof Float32Array ? images.slice() : { ...images, bytes: images.bytes.slice(), crops: images.crops.slice() },
  }
}
