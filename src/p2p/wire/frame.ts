/*
 * A frame is one message between workers: a short header, then vectors. Everything is checked when
 * it is read, because a broken or wrong message must do no harm.
 */

import { isFewerBits } from '../../engine/base/codes.ts'
import type { Message, VectorKind } from '../../engine/index.ts'
import { type ArrayCoding, codingOf, readMessage, writeMessage } from './codec.ts'
import { crc32 } from './crc32.ts'
import {
  CHECKSUM_OFFSET,
  CODEC_CODES,
  DEFAULT_FRAME_BYTES,
  ENTRY_BYTES,
  FrameError,
  type FrameFault,
  HEADER_BYTES,
  KIND_CODES,
  MAGIC,
  MAX_ELEMENTS,
  nameLookup,
  OPERATION_CODES,
  padded,
  type RoundOperation,
  TYPE_CODES,
  VERSION,
} from './frame-layout.ts'

/** One array of a round as it is sent. */
export interface FrameArray {
  kind: VectorKind
  message: Message
  /** Dense values are sent, and arrive, rounded to float16. */
  float16?: boolean
}

/**
 * A worker's part of one exchange of a round. In a decoded frame, values are views of the message.
 */
export interface RoundFrame {
  type: 'round'
  /** The `runHash` of the run's id. */
  run: number
  /** Number of the roster. */
  roster: number
  /** Number of the communication round within the roster, from 0. */
  round: number
  /** Number of the exchange within the round, from 0. There are several with a server or a ring. */
  phase: number
  operation: RoundOperation
  arrays: FrameArray[]
}

/** The largest step count that a worker knows of in a new roster. */
export interface SettleFrame {
  type: 'settle'
  run: number
  roster: number
  /** Number of the exchange within the settling, from 0. */
  phase: number
  step: number
}

export type Frame = RoundFrame | SettleFrame

export type DecodedFrame = { ok: true; frame: Frame } | { ok: false; reason: FrameFault }

const operationOf = nameLookup(OPERATION_CODES)
const kindOf = nameLookup(KIND_CODES)
const codecOf = nameLookup(CODEC_CODES)

/** Returns the number that identifies a run in its frames: CRC-32 of the id's UTF-8. */
export function runHash(run: string): number {
  return crc32(new TextEncoder().encode(run))
}

/**
 * Returns the length in bytes of a round's frame with these arrays. Throws FrameError if a message
 * contradicts itself.
 */
export const frameLength = (arrays: readonly FrameArray[]): number =>
  lengthOf(arrays.map(({ message, float16 }) => codingOf(message, float16)))

const lengthOf = (codings: readonly ArrayCoding[]) =>
  codings.reduce(
    (sum, { bytes }) => sum + padded(bytes),
    HEADER_BYTES + ENTRY_BYTES * codings.length,
  )

/**
 * Writes a frame into a new buffer. Throws FrameError if a number does not fit its field, a message
 * contradicts itself, or the frame exceeds `maxBytes`.
 */
export function encodeFrame(frame: Frame, maxBytes = DEFAULT_FRAME_BYTES): ArrayBuffer {
  const arrays = frame.type === 'round' ? frame.arrays : []
  const codings = arrays.map(({ message, float16 }) => codingOf(message, float16))
  const length = lengthOf(codings)
  if (length > maxBytes)
    throw new FrameError(
      'too-large',
      `a frame of ${length} bytes exceeds ${maxBytes}; exchange fewer or shorter arrays in one round`,
    )

  const buffer = new ArrayBuffer(length)
  const view = new DataView(buffer)
  view.setUint32(0, MAGIC, true)
  view.setUint8(4, VERSION)
  view.setUint8(5, TYPE_CODES[frame.type])
  view.setUint8(6, frame.type === 'round' ? OPERATION_CODES[frame.operation] : 0)
  view.setUint32(8, uint('run hash', frame.run), true)
  view.setUint32(12, uint('view number', frame.roster), true)
  view.setUint32(
    16,
    frame.type === 'round' ? uint('round', frame.round) : uint('step', frame.step),
    true,
  )
  view.setUint16(20, uint('number of arrays', arrays.length, 16), true)
  view.setUint16(22, uint('phase', frame.phase, 16), true)
  view.setUint32(24, length, true)

  let start = HEADER_BYTES + ENTRY_BYTES * arrays.length
  arrays.forEach(({ kind, message }, i) => {
    const coding = codings[i]
    const entry = HEADER_BYTES + ENTRY_BYTES * i
    view.setUint8(entry, KIND_CODES[kind])
    view.setUint8(entry + 1, CODEC_CODES[coding.codec])
    view.setUint8(entry + 2, coding.shift)
    view.setUint8(entry + 3, coding.bits ?? 0)
    view.setUint32(entry + 4, uint('number of elements', message.size), true)
    view.setUint32(entry + 8, coding.argument, true)
    view.setUint32(entry + 12, coding.bytes, true)
    writeMessage(message, coding, buffer, start)
    start += padded(coding.bytes)
  })
  view.setUint32(CHECKSUM_OFFSET, checksum(buffer), true)
  return buffer
}

/**
 * Reads a message from the network. Never throws, checks every length against the buffer before
 * using it, and takes no more memory than a few times that of the largest message.
 * @param maxElements longest vector accepted
 */
export function decodeFrame(
  buffer: ArrayBuffer,
  maxElements = MAX_ELEMENTS,
  maxBytes = DEFAULT_FRAME_BYTES,
): DecodedFrame {
  const length = buffer.byteLength
  if (length < HEADER_BYTES) return fault('too-short')
  if (length > maxBytes) return fault('too-long')
  const view = new DataView(buffer)
  if (view.getUint32(0, true) !== MAGIC) return fault('magic')
  if (view.getUint8(4) !== VERSION) return fault('version')
  if (view.getUint32(24, true) !== length) return fault('length')
  if (view.getUint32(CHECKSUM_OFFSET, true) !== checksum(buffer)) return fault('checksum')
  if (view.getUint8(7) !== 0) return fault('reserved')

  const operationCode = view.getUint8(6)
  const run = view.getUint32(8, true)
  const rosterNumber = view.getUint32(12, true)
  const roundOrStep = view.getUint32(16, true)
  const count = view.getUint16(20, true)
  const phase = view.getUint16(22, true)
  switch (view.getUint8(5)) {
    case TYPE_CODES.settle:
      if (operationCode !== 0) return fault('operation')
      if (count !== 0 || length !== HEADER_BYTES) return fault('arrays')
      return {
        ok: true,
        frame: { type: 'settle', run, roster: rosterNumber, phase, step: roundOrStep },
      }
    case TYPE_CODES.round: {
      const operation = operationOf(operationCode)
      if (!operation) return fault('operation')
      const arrays = decodeArrays(buffer, view, count, maxElements, maxBytes)
      if (typeof arrays === 'string') return fault(arrays)
      return {
        ok: true,
        frame: {
          type: 'round',
          run,
          roster: rosterNumber,
          round: roundOrStep,
          phase,
          operation,
          arrays,
        },
      }
    }
    default:
      return fault('type')
  }
}

function decodeArrays(
  buffer: ArrayBuffer,
  view: DataView,
  count: number,
  maxElements: number,
  maxBytes: number,
): FrameArray[] | FrameFault {
  let start = HEADER_BYTES + ENTRY_BYTES * count
  if (start > buffer.byteLength) return 'arrays'
  const arrays: FrameArray[] = []
  let quantized = 0
  for (let i = 0; i < count; i++) {
    const entry = HEADER_BYTES + ENTRY_BYTES * i
    const kind = kindOf(view.getUint8(entry))
    const codec = codecOf(view.getUint8(entry + 1))
    const size = view.getUint32(entry + 4, true)
    const bytes = view.getUint32(entry + 12, true)
    if (!kind) return 'kind'
    if (!codec) return 'codec'
    const bits = view.getUint8(entry + 3)
    if (bits !== 0 && !isFewerBits(bits)) return 'reserved'
    if (size > maxElements) return 'size'
    if (padded(bytes) > buffer.byteLength - start) return 'arrays'
    for (let i = bytes; i < padded(bytes); i++)
      if (view.getUint8(start + i) !== 0) return 'reserved'
    const coding: ArrayCoding = {
      codec,
      shift: view.getUint8(entry + 2),
      argument: view.getUint32(entry + 8, true),
      bytes,
    }
    if (isFewerBits(bits)) {
      coding.bits = bits
      // Quantized values grow when they are read, so a frame may have only as many as it could hold
      // as float32.
      quantized += codec === 'float32' ? size : coding.argument
      if (4 * quantized > maxBytes) return 'size'
    }
    const message = readMessage(coding, size, buffer, start)
    if (!message) return 'content'
    arrays.push(codec === 'float16' ? { kind, message, float16: true } : { kind, message })
    start += padded(bytes)
  }
  return start === buffer.byteLength ? arrays : 'arrays'
}

function checksum(buffer: ArrayBuffer): number {
  return crc32(
    new Uint8Array(buffer, CHECKSUM_OFFSET + 4),
    crc32(new Uint8Array(buffer, 0, CHECKSUM_OFFSET)),
  )
}

function uint(name: string, value: number, bits = 32): number {
  if (Number.isInteger(value) && value >= 0 && value < 2 ** bits) return value
  throw new FrameError(
    'out-of-range',
    `${name} must be an integer from 0 to 2^${bits} - 1, got ${value}`,
  )
}

const fault = (reason: FrameFault): DecodedFrame => ({ ok: false, reason })
