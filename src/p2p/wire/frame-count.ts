/*
 * Splits the bytes of a frame by purpose (payload, framing, control) for the traffic statistics. It
 * reads only the header and the array table, whose offsets frame-layout.ts describes.
 */

import {
  createNameLookup,
  ENTRY_BYTES,
  FRAME_MAGIC,
  HEADER_BYTES,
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
  const length = message.byteLength + chunkHeaderBytes
  const values = countValues(message)
  if (!values) return { payload: 0, framing: length, control: 0 }
  if (values.training === 0) return { payload: 0, framing: 0, control: length }
  return {
    payload: values.training,
    framing: length - values.training - values.evaluation,
    control: values.evaluation,
  }
}

/** Returns a frame's payload by what the vectors hold. */
export function countPayloadByKind(message: ArrayBuffer): PayloadByKind {
  return countValues(message)?.byKind ?? zeroPayload()
}

interface ValueCount {
  training: number
  evaluation: number
  byKind: PayloadByKind
}

function countValues(message: ArrayBuffer): ValueCount | null {
  const length = message.byteLength
  if (length < HEADER_BYTES) return null
  const view = new DataView(message)
  const arrayCount = view.getUint16(20, true)
  let end = HEADER_BYTES + ENTRY_BYTES * arrayCount
  if (view.getUint32(0, true) !== FRAME_MAGIC || end > length) return null
  const count: ValueCount = { training: 0, evaluation: 0, byKind: zeroPayload() }
  for (let i = 0; i < arrayCount; i++) {
    const entryOffset = HEADER_BYTES + ENTRY_BYTES * i
    const kind = findKindByCode(view.getUint8(entryOffset))
    const bytes = view.getUint32(entryOffset + 12, true)
    end += padToFourBytes(bytes)
    if (!kind) return null
    if (kind === 'evaluation') count.evaluation += bytes
    else {
      count.training += bytes
      count.byKind[kind] += bytes
    }
  }
  return end === length ? count : null
}
