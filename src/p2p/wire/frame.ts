/*
 * Encodes and decodes frames. A frame is one message between workers: a short header, an *entry*
 * that describes each vector, then the vectors. frame-layout.ts describes the offsets. Everything
 * is validated when a frame is read, because a damaged or malicious one must do no harm.
 */

import { isQuantizedBits } from '../../engine/base/codes.ts'
import type { Message, VectorKind, WireMessage } from '../../engine/index.ts'
import { type ArrayCoding, chooseArrayCoding, readMessage, writeMessage } from './codec.ts'
import { crc32 } from './crc32.ts'
import {
  CHECKSUM_OFFSET,
  CODEC_CODES,
  createNameLookup,
  DEFAULT_FRAME_BYTES,
  ENTRY_BYTES,
  ENTRY_OFFSETS,
  FRAME_MAGIC,
  FRAME_VERSION,
  FrameError,
  type FrameFault,
  HEADER_BYTES,
  HEADER_OFFSETS,
  KIND_CODES,
  MAX_ELEMENTS,
  OPERATION_CODES,
  padToFourBytes,
  type RoundOperation,
  TYPE_CODES,
} from './frame-layout.ts'

/** One array of a round as it is sent. */
export interface FrameArray {
  kind: VectorKind
  message: Message
  /** Dense values are sent, and arrive, rounded to float16. */
  float16?: boolean
  /** As in `RoundMessage`. Only the sender knows it. */
  holdsScalars?: boolean
}

/**
 * A worker's part of one exchange of a round. In a decoded frame, the values are views into the
 * received buffer.
 */
export interface RoundFrame {
  type: 'round'
  /** The `hashRunId` of the run's id. */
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

/**
 * After a change of the roster (the list of workers), the workers agree on their step with these
 * frames, which is called settling. `step` is the largest that the sender knows of.
 */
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

const findOperationByCode = createNameLookup(OPERATION_CODES)
const findKindByCode = createNameLookup(KIND_CODES)
const findCodecByCode = createNameLookup(CODEC_CODES)

/** Returns the number that identifies a run in its frames: CRC-32 of the id's UTF-8. */
export function hashRunId(runId: string): number {
  return crc32(new TextEncoder().encode(runId))
}

/**
 * Returns the length in bytes of a round's frame with these arrays. Throws FrameError if a message
 * contradicts itself.
 */
export const computeFrameBytes = (arrays: readonly FrameArray[]): number =>
  sumFrameBytes(
    arrays.map(({ message, float16 }) => chooseArrayCoding(requireBytes(message), float16)),
  )

const sumFrameBytes = (codings: readonly ArrayCoding[]) =>
  codings.reduce(
    (sum, { bytes }) => sum + padToFourBytes(bytes),
    HEADER_BYTES + ENTRY_BYTES * codings.length,
  )

/**
 * Writes a frame into a new buffer. Throws FrameError if a number does not fit its field, a message
 * contradicts itself, or the frame exceeds `maxBytes`.
 */
export function encodeFrame(frame: Frame, maxBytes = DEFAULT_FRAME_BYTES): ArrayBuffer {
  const arrays = frame.type === 'round' ? frame.arrays : []
  const codings = arrays.map(({ message, float16 }) =>
    chooseArrayCoding(requireBytes(message), float16),
  )
  const length = sumFrameBytes(codings)
  if (length > maxBytes)
    throw new FrameError(
      'too-large',
      `a frame of ${length} bytes exceeds ${maxBytes}; exchange fewer or shorter arrays in one round`,
    )

  const buffer = new ArrayBuffer(length)
  const view = new DataView(buffer)
  view.setUint32(HEADER_OFFSETS.magic, FRAME_MAGIC, true)
  view.setUint8(HEADER_OFFSETS.version, FRAME_VERSION)
  view.setUint8(HEADER_OFFSETS.type, TYPE_CODES[frame.type])
  view.setUint8(
    HEADER_OFFSETS.operation,
    frame.type === 'round' ? OPERATION_CODES[frame.operation] : 0,
  )
  view.setUint32(HEADER_OFFSETS.runHash, checkUint('run hash', frame.run), true)
  view.setUint32(HEADER_OFFSETS.roster, checkUint('view number', frame.roster), true)
  const roundOrStep =
    frame.type === 'round' ? checkUint('round', frame.round) : checkUint('step', frame.step)
  view.setUint32(HEADER_OFFSETS.roundOrStep, roundOrStep, true)
  view.setUint16(HEADER_OFFSETS.arrayCount, checkUint16('number of arrays', arrays.length), true)
  view.setUint16(HEADER_OFFSETS.phase, checkUint16('phase', frame.phase), true)
  view.setUint32(HEADER_OFFSETS.length, length, true)

  let dataOffset = HEADER_BYTES + ENTRY_BYTES * arrays.length
  arrays.forEach(({ kind, message }, i) => {
    const coding = codings[i]
    const entryOffset = HEADER_BYTES + ENTRY_BYTES * i
    view.setUint8(entryOffset + ENTRY_OFFSETS.kind, KIND_CODES[kind])
    view.setUint8(entryOffset + ENTRY_OFFSETS.codec, CODEC_CODES[coding.codec])
    view.setUint8(entryOffset + ENTRY_OFFSETS.riceShift, coding.shift)
    view.setUint8(entryOffset + ENTRY_OFFSETS.bits, coding.bits ?? 0)
    view.setUint32(
      entryOffset + ENTRY_OFFSETS.size,
      checkUint('number of elements', message.size),
      true,
    )
    view.setUint32(entryOffset + ENTRY_OFFSETS.valueCount, coding.valueCount, true)
    view.setUint32(entryOffset + ENTRY_OFFSETS.bytes, coding.bytes, true)
    writeMessage(requireBytes(message), coding, buffer, dataOffset)
    dataOffset += padToFourBytes(coding.bytes)
  })
  view.setUint32(CHECKSUM_OFFSET, computeChecksum(buffer), true)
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
  if (length < HEADER_BYTES) return toFailure('too-short')
  if (length > maxBytes) return toFailure('too-long')
  const view = new DataView(buffer)
  if (view.getUint32(HEADER_OFFSETS.magic, true) !== FRAME_MAGIC) return toFailure('magic')
  if (view.getUint8(HEADER_OFFSETS.version) !== FRAME_VERSION) return toFailure('version')
  if (view.getUint32(HEADER_OFFSETS.length, true) !== length) return toFailure('length')
  if (view.getUint32(CHECKSUM_OFFSET, true) !== computeChecksum(buffer))
    return toFailure('checksum')
  if (view.getUint8(HEADER_OFFSETS.reserved) !== 0) return toFailure('reserved')

  const operationCode = view.getUint8(HEADER_OFFSETS.operation)
  const run = view.getUint32(HEADER_OFFSETS.runHash, true)
  const rosterNumber = view.getUint32(HEADER_OFFSETS.roster, true)
  const roundOrStep = view.getUint32(HEADER_OFFSETS.roundOrStep, true)
  const arrayCount = view.getUint16(HEADER_OFFSETS.arrayCount, true)
  const phase = view.getUint16(HEADER_OFFSETS.phase, true)
  switch (view.getUint8(HEADER_OFFSETS.type)) {
    case TYPE_CODES.settle:
      if (operationCode !== 0) return toFailure('operation')
      if (arrayCount !== 0 || length !== HEADER_BYTES) return toFailure('arrays')
      return {
        ok: true,
        frame: { type: 'settle', run, roster: rosterNumber, phase, step: roundOrStep },
      }
    case TYPE_CODES.round: {
      const operation = findOperationByCode(operationCode)
      if (!operation) return toFailure('operation')
      const arrays = decodeArrays(buffer, view, arrayCount, maxElements, maxBytes)
      if (typeof arrays === 'string') return toFailure(arrays)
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
      return toFailure('type')
  }
}

function decodeArrays(
  buffer: ArrayBuffer,
  view: DataView,
  arrayCount: number,
  maxElements: number,
  maxBytes: number,
): FrameArray[] | FrameFault {
  let dataOffset = HEADER_BYTES + ENTRY_BYTES * arrayCount
  if (dataOffset > buffer.byteLength) return 'arrays'
  const arrays: FrameArray[] = []
  let quantizedCount = 0
  for (let i = 0; i < arrayCount; i++) {
    const entryOffset = HEADER_BYTES + ENTRY_BYTES * i
    const kind = findKindByCode(view.getUint8(entryOffset + ENTRY_OFFSETS.kind))
    const codec = findCodecByCode(view.getUint8(entryOffset + ENTRY_OFFSETS.codec))
    const size = view.getUint32(entryOffset + ENTRY_OFFSETS.size, true)
    const bytes = view.getUint32(entryOffset + ENTRY_OFFSETS.bytes, true)
    if (!kind) return 'kind'
    if (!codec) return 'codec'
    const bits = view.getUint8(entryOffset + ENTRY_OFFSETS.bits)
    if (bits !== 0 && !isQuantizedBits(bits)) return 'reserved'
    if (size > maxElements) return 'size'
    if (padToFourBytes(bytes) > buffer.byteLength - dataOffset) return 'arrays'
    for (let padding = bytes; padding < padToFourBytes(bytes); padding++)
      if (view.getUint8(dataOffset + padding) !== 0) return 'reserved'
    const coding: ArrayCoding = {
      codec,
      shift: view.getUint8(entryOffset + ENTRY_OFFSETS.riceShift),
      valueCount: view.getUint32(entryOffset + ENTRY_OFFSETS.valueCount, true),
      bytes,
    }
    if (isQuantizedBits(bits)) {
      coding.bits = bits
      // Quantized values grow when they are read, so a frame may have only as many as it could hold
      // as float32.
      quantizedCount += codec === 'float32' ? size : coding.valueCount
      if (4 * quantizedCount > maxBytes) return 'size'
    }
    const message = readMessage(coding, size, buffer, dataOffset)
    if (!message) return 'content'
    arrays.push(codec === 'float16' ? { kind, message, float16: true } : { kind, message })
    dataOffset += padToFourBytes(bytes)
  }
  return dataOffset === buffer.byteLength ? arrays : 'arrays'
}

function requireBytes(message: Message): WireMessage {
  if (message.kind !== 'device' && message.kind !== 'sum') return message
  throw new FrameError('message', `a ${message.kind} message has no bytes yet; read it first`)
}

function computeChecksum(buffer: ArrayBuffer): number {
  const crcBeforeField = crc32(new Uint8Array(buffer, 0, CHECKSUM_OFFSET))
  return crc32(new Uint8Array(buffer, CHECKSUM_OFFSET + 4), crcBeforeField)
}

function checkUint(name: string, value: number, bits = 32): number {
  if (Number.isInteger(value) && value >= 0 && value < 2 ** bits) return value
  throw new FrameError(
    'out-of-range',
    `${name} must be an integer from 0 to 2^${bits} - 1, got ${value}`,
  )
}

const checkUint16 = (name: string, value: number) => checkUint(name, value, 16)

const toFailure = (reason: FrameFault): DecodedFrame => ({ ok: false, reason })
