/*
 * Talking to a GPU costs more time than many of its computations. So dispatches, copies and uploads
 * are recorded here, and submitted together when a result is read: a training step is one
 * submission, and all results of a submission are one read-back. Buffers for uploads and results
 * are created once and reused.
 */

import { logIgnored } from '../../base/debug-log.ts'
import { LabError } from '../../base/errors.ts'
import { sleep, yieldToMessages } from '../../base/yield.ts'

/** The largest number of uploaded bytes in one submission. */
const UPLOAD_BUFFER_BYTES = 8 << 20
/**
 * Results share one read-back up to this size. That is enough for several copies of a ViT's
 * weights.
 */
const RESULTS_BUFFER_BYTES = 16 << 20
/**
 * The largest amount of work in one submission. Systems reset a GPU that is busy with one for
 * seconds, and slow ones need 0.2 s for this much.
 */
const MAX_FLOPS_PER_SUBMISSION = 20e9
/**
 * The most compute passes in one submission. On a Mac, Firefox loses its device beyond about 1,364
 * (gfx-rs/wgpu#8047).
 */
const MAX_PASSES_PER_SUBMISSION = 500
const MIN_STAGING_BYTES = 4_096
/** alignment of uniform blocks at changing offsets */
const UNIFORM_ALIGNMENT_BYTES = 256
export const MAX_UPLOAD_BYTES = UPLOAD_BUFFER_BYTES / 4
/** When reading fails, this is how long to wait for the reason. A busy browser takes its time. */
const LOSS_REASON_TIMEOUT_MS = 2_000
/**
 * Firefox checks whether a GPU has finished only every 100 ms
 * (https://bugzilla.mozilla.org/show_bug.cgi?id=1870699), and whenever something is submitted.
 */
const isFirefox = globalThis.navigator?.userAgent?.includes('Firefox') ?? false
const FIREFOX_POLL_MS = 2
/**
 * Nudging (see `nudgeUntil`) stops after this time, since the few milliseconds that it saves do not
 * matter in a longer wait.
 */
const MAX_NUDGING_MS = 100

/**
 * A reserved part of the upload buffer. What is written to `bytes` is on the device, at `offset` in
 * bytes, when the next submission runs.
 */
export interface Upload {
  offset: number
  bytes: Uint8Array
}

/** Where something begins in a buffer. */
export interface BufferPosition {
  buffer: GPUBuffer
  /** in bytes, a multiple of 4; by default 0 */
  offset?: number
}

/** A recorded reading of a buffer. Call either `read` or `drop`, once. */
export interface PendingRead {
  /** Submits everything that is still recorded, and resolves with the bytes. */
  read(): Promise<ArrayBuffer>
  drop(): void
}

/** Results that travel to the host together. */
interface ReadBack {
  bytes: number
  /** The results that were not dropped. They get their values when the first of them is read. */
  results: Set<{ offset: number; bytes: number; values: ArrayBuffer }>
  /** the mappable buffer with all of them; null while more can be added */
  staging: GPUBuffer | null
  arrival: Promise<void> | null
}

const createReadBack = (): ReadBack => ({
  bytes: 0,
  results: new Set(),
  staging: null,
  arrival: null,
})

export class Commands {
  /**
   * Each function records the gradients of workers that are in the middle of a step. A read-back
   * waits for them, because with DP-SGD, some workers have more examples than others.
   */
  readonly unfinishedSteps = new Set<() => void>()
  /** number of submissions so far */
  submitCount = 0
  /** number of buffers created so far by all users of this device */
  bufferCount = 0
  private encoder: GPUCommandEncoder | null = null
  private pass: GPUComputePassEncoder | null = null
  /** The pipeline that is set in that pass. */
  private pipeline: GPUComputePipeline | null = null
  readonly uploads: GPUBuffer
  private readonly hostUploads = new Uint8Array(UPLOAD_BUFFER_BYTES)
  private uploadedBytes = 0
  private flops = 0
  private passes = 0
  /** where results are collected, because their size is not known before the submission */
  private readonly results: GPUBuffer
  private readBack = createReadBack()
  /** The number of calls of `submit`, each of which sends off all results recorded before it. */
  private readBackCount = 0
  private buffersToDestroy: GPUBuffer[] = []
  private readonly idleStagingBuffers = new Map<number, GPUBuffer[]>()
  /** results that are still to come */
  private readonly pendingMaps = new Set<Promise<void>>()

  /** what is wrong with the device; null if nothing is */
  failure: string | null = null
  /** whether the failure came from the kernels, so that it would happen again on a new device */
  areKernelsToBlame = false
  /** Whether to call `nudgeUntil` while a result is awaited. Autotuning decides it. */
  isNudging = false
  /** Records the operations on vectors that are still being collected (vectors/schedule.ts). */
  beforeSubmit = () => {}

  constructor(readonly device: GPUDevice) {
    device.addEventListener('uncapturederror', ({ error }) => {
      this.failure ??= `the GPU reports: ${error.message.split('\n')[0]}`
    })
    void device.lost.then(({ message }) => {
      if (!this.areKernelsToBlame)
        this.failure = `the GPU was lost (${message.split('\n')[0] || 'the browser gives no reason'})`
    })
    this.uploads = this.createBuffer(
      UPLOAD_BUFFER_BYTES,
      GPUBufferUsage.COPY_SRC | GPUBufferUsage.STORAGE | GPUBufferUsage.UNIFORM,
      'uploads',
    )
    this.results = this.createBuffer(RESULTS_BUFFER_BYTES, GPUBufferUsage.COPY_SRC, 'results')
  }

  /** False after a validation error or the loss of the device. Another one must then be opened. */
  get usable(): boolean {
    return this.failure === null
  }

  /** Gives the device up, so that all its workers continue on another one. */
  fail(reason: string, areKernelsToBlame = false): void {
    if (!this.usable) return
    this.failure = reason
    this.areKernelsToBlame = areKernelsToBlame
  }

  /** Creates a buffer of at least this size, filled with zeros. By default, it is for storage. */
  createBuffer(
    bytes: number,
    usage = GPUBufferUsage.STORAGE | GPUBufferUsage.COPY_SRC,
    label = '',
  ): GPUBuffer {
    this.bufferCount++
    return this.device.createBuffer({
      label,
      size: Math.max(16, Math.ceil(bytes / 16) * 16),
      usage: usage | GPUBufferUsage.COPY_DST,
    })
  }

  /**
   * Records a dispatch.
   * @param networkCount the number of workers' copies of the model that it computes
   */
  dispatch(
    pipeline: GPUComputePipeline,
    group: GPUBindGroup,
    [x, y]: [number, number],
    dynamicOffsets?: number[],
    networkCount = 1,
  ): void {
    if (!this.pass) this.passes++
    this.pass ??= this.getEncoder().beginComputePass()
    if (pipeline !== this.pipeline) this.pass.setPipeline(pipeline)
    this.pipeline = pipeline
    // Chromium rejects an undefined third argument after this line has run some ten thousand times.
    if (dynamicOffsets) this.pass.setBindGroup(0, group, dynamicOffsets)
    else this.pass.setBindGroup(0, group)
    this.pass.dispatchWorkgroups(x, y, networkCount)
  }

  /**
   * Counts the work of the last dispatch, and submits once all users of the device together have
   * recorded enough.
   */
  countFlops(flops: number): void {
    this.flops += flops
    if (this.flops >= MAX_FLOPS_PER_SUBMISSION) this.submitWork()
  }

  copy(from: BufferPosition, to: BufferPosition, bytes: number): void {
    this.getEncoderOutsidePass().copyBufferToBuffer(
      from.buffer,
      from.offset ?? 0,
      to.buffer,
      to.offset ?? 0,
      bytes,
    )
  }

  /**
   * Reserves room for this many bytes, a multiple of 4 and at most `MAX_UPLOAD_BYTES`. Earlier
   * reservations may be submitted first.
   */
  reserveUpload(bytes: number): Upload {
    if (bytes > MAX_UPLOAD_BYTES)
      throw new RangeError(`an upload of ${bytes} bytes; allowed: up to ${MAX_UPLOAD_BYTES}`)
    if (this.passes >= MAX_PASSES_PER_SUBMISSION) this.submitWork()
    if (this.uploadedBytes + bytes > UPLOAD_BUFFER_BYTES) this.submitWork()
    const offset = this.uploadedBytes
    this.uploadedBytes =
      Math.ceil((offset + bytes) / UNIFORM_ALIGNMENT_BYTES) * UNIFORM_ALIGNMENT_BYTES
    return { offset, bytes: this.hostUploads.subarray(offset, offset + bytes) }
  }

  /**
   * Writes to a buffer, in order with the other commands. Up to 3 bytes behind the data are
   * overwritten too.
   */
  write(
    data: Float32Array | Uint32Array | Int32Array | Uint16Array | Uint8Array,
    { buffer, offset: start = 0 }: BufferPosition,
  ): void {
    const source = new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    for (let writtenBytes = 0; writtenBytes < source.length; writtenBytes += MAX_UPLOAD_BYTES) {
      const part = source.subarray(writtenBytes, writtenBytes + MAX_UPLOAD_BYTES)
      const { offset, bytes } = this.reserveUpload(Math.ceil(part.length / 4) * 4)
      bytes.set(part)
      this.copy(
        { buffer: this.uploads, offset },
        { buffer, offset: start + writtenBytes },
        bytes.length,
      )
    }
  }

  /** Destroys a buffer once the commands that use it are submitted. */
  destroy(buffer: GPUBuffer): void {
    if (this.encoder) this.buffersToDestroy.push(buffer)
    else buffer.destroy()
  }

  /**
   * Submits everything recorded so far, and resolves with the bytes of a buffer as they are then.
   */
  read(from: BufferPosition, bytes: number): Promise<ArrayBuffer> {
    return this.readLater(from, bytes).read()
  }

  /** Records the reading of a buffer in its current state. */
  readLater(from: BufferPosition, bytes: number): PendingRead {
    const size = Math.ceil(bytes / 4) * 4
    if (this.readBack.bytes + size > RESULTS_BUFFER_BYTES) this.endReadBack()
    const { readBack, readBackCount } = this
    const result = { offset: readBack.bytes, bytes, values: new ArrayBuffer(0) }
    readBack.results.add(result)
    readBack.bytes += size
    if (size > RESULTS_BUFFER_BYTES) this.endReadBack(from)
    else this.copy(from, { buffer: this.results, offset: result.offset }, size)
    return {
      read: async () => {
        await this.submitSoon(() => this.readBackCount > readBackCount)
        readBack.arrival ??= this.fetchResults(readBack)
        await readBack.arrival
        return result.values
      },
      drop: () => {
        readBack.results.delete(result)
        if (readBack.results.size === 0 && readBack.staging) this.recycleStaging(readBack.staging)
      },
    }
  }

  /**
   * Resolves when one of the results arrives that somebody waits for. Returns null if there are
   * none.
   */
  nextResult(): Promise<unknown> | null {
    return this.pendingMaps.size > 0
      ? Promise.race(this.pendingMaps).catch(logIgnored('backend', 'waiting for the GPU'))
      : null
  }

  /** Submits after the other workers of this thread have had a chance to add their work and reads. */
  async submitSoon(isSubmitted: () => boolean): Promise<void> {
    while (!isSubmitted()) {
      await yieldToMessages()
      if (isSubmitted()) return
      if (this.unfinishedSteps.size === 0) return this.submit()
      for (const recordSteps of this.unfinishedSteps) recordSteps()
    }
  }

  /** Submits everything recorded so far, with one read-back for all results. */
  submit(): void {
    this.beforeSubmit()
    this.endReadBack()
    this.readBackCount++
    this.submitWork()
  }

  /** Gives the GPU what is recorded. Results stay there, so that they share the next read-back. */
  private submitWork(): void {
    if (!this.encoder) return
    this.endPass()
    if (this.uploadedBytes > 0)
      this.device.queue.writeBuffer(this.uploads, 0, this.hostUploads, 0, this.uploadedBytes)
    this.device.queue.submit([this.encoder.finish()])
    this.encoder = null
    this.uploadedBytes = 0
    this.flops = 0
    this.passes = 0
    this.submitCount++
    for (const buffer of this.buffersToDestroy.splice(0)) buffer.destroy()
  }

  /**
   * Closes the current read-back: records the copy of its results to a staging buffer, which the
   * host can map.
   */
  private endReadBack(from: BufferPosition = { buffer: this.results }): void {
    const { readBack } = this
    this.readBack = createReadBack()
    if (readBack.results.size === 0) return
    // Sizes are rounded up to powers of two, so that few different staging buffers are kept. A
    // result that exceeds the results buffer gets a staging buffer of its own size.
    const size =
      readBack.bytes > RESULTS_BUFFER_BYTES
        ? Math.ceil(readBack.bytes / 16) * 16
        : 2 << (31 - Math.clz32(Math.max(MIN_STAGING_BYTES, readBack.bytes) - 1))
    readBack.staging =
      this.idleStagingBuffers.get(size)?.pop() ??
      this.createBuffer(size, GPUBufferUsage.MAP_READ, 'readback')
    this.copy(from, { buffer: readBack.staging }, readBack.bytes)
  }

  private async fetchResults({ staging, results, bytes }: ReadBack): Promise<void> {
    if (!staging) throw new Error('a result was read before its submission')
    const firefoxPolling = isFirefox
      ? setInterval(() => this.device.queue.submit([]), FIREFOX_POLL_MS)
      : undefined
    const mapped = staging.mapAsync(GPUMapMode.READ, 0, bytes)
    this.pendingMaps.add(mapped)
    if (this.isNudging) this.nudgeUntil(mapped).catch(logIgnored('backend', 'nudging the GPU'))
    try {
      await mapped.finally(() => this.pendingMaps.delete(mapped))
    } catch (cause) {
      // The reason for a loss can arrive later than the errors that it causes.
      if (this.usable) await Promise.race([this.device.lost, sleep(LOSS_REASON_TIMEOUT_MS)])
      this.failure ??= `the GPU gives no result: ${(cause as Error).message}`
    } finally {
      clearInterval(firefoxPolling)
    }
    if (this.failure) throw new LabError('backend', this.failure)
    const mappedBytes = staging.getMappedRange(0, bytes)
    for (const part of results)
      part.values = mappedBytes.slice(part.offset, part.offset + part.bytes)
    staging.unmap()
    this.recycleStaging(staging)
  }

  /**
   * On Vulkan and Direct3D, Chrome notices finished work 2 to 3 ms late. An empty error scope makes
   * it look at once. On Metal, that can slow the work down.
   */
  private async nudgeUntil(mapped: Promise<void>): Promise<void> {
    const endMs = performance.now() + MAX_NUDGING_MS
    while (this.pendingMaps.has(mapped) && performance.now() < endMs) {
      this.device.pushErrorScope('validation')
      await this.device.popErrorScope()
      await yieldToMessages()
    }
  }

  private recycleStaging(staging: GPUBuffer): void {
    this.idleStagingBuffers.set(staging.size, [
      ...(this.idleStagingBuffers.get(staging.size) ?? []),
      staging,
    ])
  }

  private getEncoderOutsidePass(): GPUCommandEncoder {
    this.endPass()
    return this.getEncoder()
  }

  private endPass(): void {
    this.pass?.end()
    this.pass = null
    this.pipeline = null
  }

  private getEncoder(): GPUCommandEncoder {
    this.encoder ??= this.device.createCommandEncoder()
    return this.encoder
  }
}
