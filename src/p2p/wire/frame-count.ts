/*
 * Splits the bytes of a frame, which is one message with a worker's vectors, by purpose (payload,
 * framing, control) for the traffic statistics. It reads only the header and the array table, whose
 * offsets frame-layout.ts describes.
 */

import {
  createNameLookup,
  ENTRY_BYTES,
  ENTRY_OFFSETS,
  FRAME_MAGIC,
  HEADER_BYTES,
  HEADER_OFFSETS,
  KIND_CODES,
  padToFourBytes,
} from './frame-layout.ts'
import { type ByteCount, type PayloadByKind, zeroPayload } from './ledger.ts'

const findKindByCode = createNameLookup(KIND_CODES)

/**
 * Counts a frame's bytes and the chunk headers around it by purpose. Encoded values of training
 * vectors, with their positions, are payload; what surrounds them is framing. Vectors for
 * evaluations are control, and so are whole frames without any training value. A message that is
 * not a frame counts as framing. The checksum is not verified here.
 */
export function countFrame(message: ArrayBuffer, chunkHeaderBytes: number): ByteCount {
  const totalBytes = message.byteLength + chunkHeaderBytes
  const valueBytes = countValueBytes(message)
  if (!valueBytes) return { payload: 0, framing: totalBytes, control: 0 }
  if (valueBytes.training === 0) return { payload: 0, framing: 0, control: totalBytes }
  return {
    payload: valueBytes.training,
    framing: totalBytes - valueBytes.training - valueBytes.evaluation,
    control: valueBytes.evaluation,
  }
}

/** Returns a frame's payload by what the vectors hold. */
export function countPayloadByKind(message: ArrayBuffer): PayloadByKind {
  return countValueBytes(message)?.byKind ?? zeroPayload()
}

interface ValueBytes {
  training: number
  evaluation: number
  byKind: PayloadByKind
}

function countValueBytes(message: ArrayBuffer): ValueBytes | null {
  const length = message.byteLength
  if (length < HEADER_BYTES) return null
  const view = new DataView(message)
  const arrayCount = view.getUint16(HEADER_OFFSETS.arrayCount, true)
  let expectedLength = HEADER_BYTES + ENTRY_BYTES * arrayCount
  if (view.getUint32(HEADER_OFFSETS.magic, true) !== FRAME_MAGIC || expectedLength > length)
    return null
  const valueBytes: ValueBytes = { training: 0, evaluation: 0, byKind: zeroPayload() }
  for (let i = 0; i < arrayCount; i++) {
    const entryOffset = HEADER_BYTES + ENTRY_BYTES * i
    const kind = findKindByCode(view.getUint8(entryOffset + ENTRY_OFFSETS.kind))
    const bytes = view.getUint32(entryOffset + ENTRY_OFFSETS.bytes, true)
    expectedLength += padToFourBytes(bytes)
    if (!kind) return null
    if (kind === 'evaluation') valueBytes.evaluation += bytes
    else {
      valueBytes.training += bytes
      valueBytes.byKind[kind] += bytes
    }
  }
  return expectedLength === length ? valueBytes : null
}
