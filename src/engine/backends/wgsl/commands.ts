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
const ARENA_BYTES = 8 << 20
/**
 * Results share a read-back up to this size, which is that of the model and the tracker of a ViT
 * several times over.
 */
const RESULTS_BYTES = 16 << 20
/**
 * The largest amount of work in one submission. Systems reset a GPU that is busy with one for
 * seconds, and slow ones need 0.2 s for this much.
 */
const MAX_FLOPS = 20e9
/** In one submission. On a Mac, Firefox loses its device beyond about 1,364 (gfx-rs/wgpu#8047). */
const MAX_PASSES = 500
const MIN_STAGING_BYTES = 4_096
/** alignment of uniform blocks at changing offsets */
const ALIGNMENT = 256
export const mostUploadBytes = ARENA_BYTES / 4
/** When reading fails, this is how long to wait for the reason. A busy browser takes its time. */
const REASON_MS = 2_000
/**
 * Firefox checks whether a GPU has finished only every 100 ms
 * (https://bugzilla.mozilla.org/show_bug.cgi?id=1870699), and whenever something is submitted.
 */
const isFirefox = globalThis.navigator?.userAgent?.includes('Firefox') ?? false
const FIREFOX_POLL_MS = 2
/** Beside a longer wait for a result, the few milliseconds that nudging saves do not matter. */
const MAX_NUDGING_MS = 100

/**
 * A part of the uploads. What is written to `bytes` is on the device, at `offset` in bytes, when
 * the next submission runs.
 */
export interface Upload {
  offset: number
  bytes: Uint8Array
}

/** Where something begins in a buffer. */
export interface Place {
  buffer: GPUBuffer
  /** in bytes, a multiple of 4; by default 0 */
  offset?: number
}

/** A recorded reading of a buffer. Call either `read` or `drop`, once. */
export interface Reading {
  /** Submits everything that is still recorded, and resolves with the bytes. */
  read(): Promise<ArrayBuffer>
  drop(): void
}

/** Results that travel to the host together. */
interface ReadBack {
  bytes: number
  /** those that were not dropped; they get their values when the first of them is read */
  wanted: Set<{ offset: number; bytes: number; values: ArrayBuffer }>
  /** the mappable buffer with all of them; null while more can be added */
  staging: GPUBuffer | null
  arrived: Promise<void> | null
}

const emptyReadBack = (): ReadBack => ({
  bytes: 0,
  wanted: new Set(),
  staging: null,
  arrived: null,
})

export class Commands {
  /** number of submissions so far */
  submits = 0
  /** number of buffers created so far by all users of this device */
  buffers = 0
  private encoder: GPUCommandEncoder | null = null
  private pass: GPUComputePassEncoder | null = null
  readonly uploads: GPUBuffer
  private readonly mirror = new Uint8Array(ARENA_BYTES)
  private used = 0
  private flops = 0
  private passes = 0
  /** where results are collected, because their size is not known before the submission */
  private readonly results: GPUBuffer
  private readBack = emptyReadBack()
  private retired: GPUBuffer[] = []
  private readonly idle = new Map<number, GPUBuffer[]>()
  /** results that are still to come */
  private readonly expected = new Set<Promise<void>>()

  /** what is wrong with the device; null if nothing is */
  failure: string | null = null
  /** whether the failure came from the kernels, so that it would happen again on a new device */
  areKernelsToBlame = false
  /** Whether to call `nudgeUntil` while a result is awaited. Autotuning decides it. */
  isNudging = false

  constructor(readonly device: GPUDevice) {
    device.addEventListener('uncapturederror', ({ error }) => {
      this.failure ??= `the GPU reports: ${error.message.split('\n')[0]}`
    })
    void device.lost.then(({ message }) => {
      if (!this.areKernelsToBlame)
        this.failure = `the GPU was lost (${message.split('\n')[0] || 'the browser gives no reason'})`
    })
    this.uploads = this.buffer(
      ARENA_BYTES,
      GPUBufferUsage.COPY_SRC | GPUBufferUsage.STORAGE | GPUBufferUsage.UNIFORM,
      'uploads',
    )
    this.results = this.buffer(RESULTS_BYTES, GPUBufferUsage.COPY_SRC, 'results')
  }

  /** Is false after a validation error or a loss. Open another device then. */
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
  buffer(
    bytes: number,
    usage = GPUBufferUsage.STORAGE | GPUBufferUsage.COPY_SRC,
    label = '',
  ): GPUBuffer {
    this.buffers++
    return this.device.createBuffer({
      label,
      size: Math.max(16, Math.ceil(bytes / 16) * 16),
      usage: usage | GPUBufferUsage.COPY_DST,
    })
  }

  /** @param z number of networks that it computes */
  dispatch(
    pipeline: GPUComputePipeline,
    group: GPUBindGroup,
    [x, y]: [number, number],
    offsets?: number[],
    z = 1,
  ): void {
    if (!this.pass) this.passes++
    this.pass ??= this.recording().beginComputePass()
    this.pass.setPipeline(pipeline)
    // Chromium rejects an undefined third argument after this line has run some ten thousand times.
    if (offsets) this.pass.setBindGroup(0, group, offsets)
    else this.pass.setBindGroup(0, group)
    this.pass.dispatchWorkgroups(x, y, z)
  }

  /**
   * Counts the work of the last dispatch, and submits once all users of the device together have
   * recorded enough.
   */
  count(flops: number): void {
    this.flops += flops
    if (this.flops >= MAX_FLOPS) this.submit()
  }

  copy(from: Place, to: Place, bytes: number): void {
    this.between().copyBufferToBuffer(
      from.buffer,
      from.offset ?? 0,
      to.buffer,
      to.offset ?? 0,
      bytes,
    )
  }

  clear(buffer: GPUBuffer): void {
    this.between().clearBuffer(buffer)
  }

  /**
   * Reserves room for this many bytes, a multiple of 4 and at most `mostUploadBytes`. Earlier
   * reservations may be submitted first.
   */
  reserve(bytes: number): Upload {
    if (bytes > mostUploadBytes)
      throw new RangeError(`an upload of ${bytes} bytes; allowed: up to ${mostUploadBytes}`)
    if (this.passes >= MAX_PASSES) this.submit()
    if (this.used + bytes > ARENA_BYTES) this.submit()
    const offset = this.used
    this.used = Math.ceil((offset + bytes) / ALIGNMENT) * ALIGNMENT
    return { offset, bytes: this.mirror.subarray(offset, offset + bytes) }
  }

  /**
   * Writes to a buffer, in order with the other commands. Up to 3 bytes behind the data are
   * overwritten too.
   */
  write(
    data: Float32Array | Uint32Array | Int32Array | Uint16Array | Uint8Array,
    { buffer, offset: start = 0 }: Place,
  ): void {
    const source = new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    for (let done = 0; done < source.length; done += mostUploadBytes) {
      const part = source.subarray(done, done + mostUploadBytes)
      const { offset, bytes } = this.reserve(Math.ceil(part.length / 4) * 4)
      bytes.set(part)
      this.copy({ buffer: this.uploads, offset }, { buffer, offset: start + done }, bytes.length)
    }
  }

  /** Destroys a buffer once the commands that use it are submitted. */
  destroy(buffer: GPUBuffer): void {
    if (this.encoder) this.retired.push(buffer)
    else buffer.destroy()
  }

  /**
   * Submits everything recorded so far, and resolves with the bytes of a buffer as they are then.
   */
  read(from: Place, bytes: number): Promise<ArrayBuffer> {
    return this.readLater(from, bytes).read()
  }

  /** Records the reading of a buffer in its current state. */
  readLater(from: Place, bytes: number): Reading {
    const size = Math.ceil(bytes / 4) * 4
    if (this.readBack.bytes + size > RESULTS_BYTES) this.endReadBack()
    const { readBack, submits } = this
    const own = { offset: readBack.bytes, bytes, values: new ArrayBuffer(0) }
    readBack.wanted.add(own)
    readBack.bytes += size
    if (size > RESULTS_BYTES) this.endReadBack(from)
    else this.copy(from, { buffer: this.results, offset: own.offset }, size)
    return {
      read: async () => {
        // Other workers of this thread may be about to read, too.
        if (this.submits === submits) await yieldToMessages()
        if (this.submits === submits) this.submit()
        readBack.arrived ??= this.fetch(readBack)
        await readBack.arrived
        return own.values
      },
      drop: () => {
        readBack.wanted.delete(own)
        if (readBack.wanted.size === 0 && readBack.staging) this.giveBack(readBack.staging)
      },
    }
  }

  /**
   * Resolves when one of the results arrives that somebody waits for. Returns null if there are
   * none.
   */
  nextResult(): Promise<unknown> | null {
    return this.expected.size > 0
      ? Promise.race(this.expected).catch(logIgnored('backend', 'waiting for the GPU'))
      : null
  }

  submit(): void {
    if (!this.encoder) return
    this.endReadBack()
    this.endPass()
    if (this.used > 0) this.device.queue.writeBuffer(this.uploads, 0, this.mirror, 0, this.used)
    this.device.queue.submit([this.encoder.finish()])
    this.encoder = null
    this.used = 0
    this.flops = 0
    this.passes = 0
    this.submits++
    for (const buffer of this.retired.splice(0)) buffer.destroy()
  }

  private endReadBack(from: Place = { buffer: this.results }): void {
    const { readBack } = this
    this.readBack = emptyReadBack()
    if (readBack.wanted.size === 0) return
    // Powers of two, so that there are few sizes to keep.
    const size =
      readBack.bytes > RESULTS_BYTES
        ? Math.ceil(readBack.bytes / 16) * 16
        : 2 << (31 - Math.clz32(Math.max(MIN_STAGING_BYTES, readBack.bytes) - 1))
    readBack.staging =
      this.idle.get(size)?.pop() ?? this.buffer(size, GPUBufferUsage.MAP_READ, 'readback')
    this.copy(from, { buffer: readBack.staging }, readBack.bytes)
  }

  private async fetch({ staging, wanted, bytes }: ReadBack): Promise<void> {
    if (!staging) throw new Error('a result was read before its submission')
    const firefoxPolling = isFirefox
      ? setInterval(() => this.device.queue.submit([]), FIREFOX_POLL_MS)
      : undefined
    const mapped = staging.mapAsync(GPUMapMode.READ, 0, bytes)
    this.expected.add(mapped)
    if (this.isNudging) this.nudgeUntil(mapped).catch(logIgnored('backend', 'nudging the GPU'))
    try {
      await mapped.finally(() => this.expected.delete(mapped))
    } catch (cause) {
      // The reason for a loss can arrive later than the errors that it causes.
      if (this.usable) await Promise.race([this.device.lost, sleep(REASON_MS)])
      this.failure ??= `the GPU gives no result: ${(cause as Error).message}`
    } finally {
      clearInterval(firefoxPolling)
    }
    if (this.failure) throw new LabError('backend', this.failure)
    const all = staging.getMappedRange(0, bytes)
    for (const part of wanted) part.values = all.slice(part.offset, part.offset + part.bytes)
    staging.unmap()
    this.giveBack(staging)
  }

  /**
   * On Vulkan and Direct3D, Chrome notices finished work 2 to 3 ms late. An empty error scope makes
   * it look at once. On Metal, that can slow the work down.
   */
  private async nudgeUntil(mapped: Promise<void>): Promise<void> {
    const endMs = performance.now() + MAX_NUDGING_MS
    while (this.expected.has(mapped) && performance.now() < endMs) {
      this.device.pushErrorScope('validation')
      await this.device.popErrorScope()
      await yieldToMessages()
    }
  }

  private giveBack(staging: GPUBuffer): void {
    this.idle.set(staging.size, [...(this.idle.get(staging.size) ?? []), staging])
  }

  private between(): GPUCommandEncoder {
    this.endPass()
    return this.recording()
  }

  private endPass(): void {
    this.pass?.end()
    this.pass = null
  }

  private recording(): GPUCommandEncoder {
    this.encoder ??= this.device.createCommandEncoder()
    return this.encoder
  }
}
