/*
 * The binary layout of a frame, the message between two workers. A round frame carries vectors. A
 * settle frame has none; with it, the workers of a new roster (list of members) agree on their step. All integers are
 * little-endian, and every section begins at a multiple of four bytes. The header is:
 *
 *      0  u32  magic "TSWF"
 *      4  u8   version
 *      5  u8   type: 1 round, 2 settle
 *      6  u8   operation; 0 in a settle frame
 *      7  u8   zero
 *      8  u32  hash of the run's id
 *     12  u32  roster number
 *     16  u32  round; the step in a settle frame
 *     20  u16  number of arrays
 *     22  u16  phase: the index of the exchange within the round
 *     24  u32  length of the whole frame in bytes
 *     28  u32  CRC-32 of all other bytes
 *
 * An entry for each array follows:
 *
 *      0  u8   kind of vector
 *      1  u8   codec
 *      2  u8   parameter of the Rice code
 *      3  u8   bits of a quantized value, or zero
 *      4  u32  elements of the whole vector
 *      8  u32  number of values for the codecs 2 to 5, of tensors for 8, else zero
 *     12  u32  length in bytes, without padding
 *
 * Then come the arrays, each padded with zeros. Their bytes, by codec (see codec.ts):
 *
 *     0 float32, 1 float16         the values
 *     2 bitmap, 3 varint, 4 rice   float32 values, then their positions in this code
 *     5 blocks                     float32 values, then the blocks' edges as varints
 *     6 byte                       f32 scale, then one i8 code for each element
 *     7 sign                       f32 scale, then one bit for each element
 *     8 low-rank                   u32 rows, columns and rank of each tensor, then the factors
 *
 * If the entry has bits, quantized values take the place of the float32 ones in codecs 0 and 2 to
 * 5.
 *
 * Float32 values are in the machine's byte order, which is little-endian wherever browsers run. So
 * received values are a view of their message, and even NaN payloads arrive bit for bit.
 */

import type { VectorKind } from '../../engine/index.ts'

/**
 * Largest length of a message, before it is cut into chunks: two vectors of the largest model that
 * can be imported.
 */
export const MAX_MESSAGE_BYTES = 256 * 2 ** 20
/**
 * Largest length of a frame, also after its values are unpacked, unless a run's model needs more.
 */
export const DEFAULT_FRAME_BYTES = 80 * 2 ** 20
/** Largest number of elements of a vector, even if the message contains only a few of them. */
export const MAX_ELEMENTS = 2 ** 28

export const FRAME_MAGIC = 0x46575354
export const FRAME_VERSION = 3
export const HEADER_BYTES = 32
export const ENTRY_BYTES = 16
export const CHECKSUM_OFFSET = 28

/** The byte offsets of the fields that are listed above. */
export const HEADER_OFFSETS = {
  magic: 0,
  version: 4,
  type: 5,
  operation: 6,
  reserved: 7,
  runHash: 8,
  roster: 12,
  roundOrStep: 16,
  arrayCount: 20,
  phase: 22,
  length: 24,
} as const
export const ENTRY_OFFSETS = {
  kind: 0,
  codec: 1,
  riceShift: 2,
  bits: 3,
  size: 4,
  valueCount: 8,
  bytes: 12,
} as const
export const TYPE_CODES = { round: 1, settle: 2 } as const
export const OPERATION_CODES = {
  mix: 1,
  average: 2,
  mixMessages: 3,
  averageMessage: 4,
  trade: 5,
} as const
export const KIND_CODES = {
  model: 1,
  momentum: 2,
  tracker: 3,
  gradient: 4,
  residual: 5,
  evaluation: 6,
  state: 7,
} as const satisfies Record<VectorKind, number>
export const CODEC_CODES = {
  float32: 0,
  float16: 1,
  bitmap: 2,
  varint: 3,
  rice: 4,
  blocks: 5,
  byte: 6,
  sign: 7,
  'low-rank': 8,
} as const

export type RoundOperation = keyof typeof OPERATION_CODES
export type Codec = keyof typeof CODEC_CODES

/** Returns a function that finds the name of a code, or undefined. */
export function createNameLookup<N extends string>(
  codes: Readonly<Record<N, number>>,
): (code: number) => N | undefined {
  const names = new Map(Object.entries<number>(codes).map(([name, code]) => [code, name as N]))
  return (code) => names.get(code)
}

/** Rounds up to a multiple of four. */
export function padToFourBytes(bytes: number): number {
  return Math.ceil(bytes / 4) * 4
}

/** Thrown for a frame that cannot be written. */
export class FrameError extends Error {
  constructor(
    readonly kind: 'too-large' | 'out-of-range' | 'message',
    message: string,
  ) {
    super(message)
  }
}

/** Why a message is not a valid frame. */
export type FrameFault =
  | 'too-short'
  | 'too-long'
  | 'magic'
  | 'version'
  | 'length'
  | 'checksum'
  | 'type'
  | 'operation'
  | 'reserved'
  | 'kind'
  | 'codec'
  /** A vector has more elements than allowed. */
  | 'size'
  /** The bytes of an array do not match its entry. */
  | 'content'
  | 'arrays'
