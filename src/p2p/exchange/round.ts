/*
 * A *round* is one exchange between the workers, as the algorithms of this folder see it. It has
 * one or more *phases*, in each of which a worker sends *frames* (messages with arrays) and waits
 * for those of others. A *roster* is a numbered version of the list of workers.
 */

import { multiplyCodesBySign } from '../../engine/base/codes.ts'
import { decodeMessage } from '../../engine/base/message.ts'
import type { Message, VectorKind } from '../../engine/index.ts'
import { fromFloat16, toFloat16 } from '../wire/float16.ts'
import type { Frame, FrameArray, RoundFrame } from '../wire/frame.ts'
import type { RoundOperation } from '../wire/frame-layout.ts'

/** What an array must be for its frame to be used. */
export interface ExpectedArray {
  kind: VectorKind
  /** Number of elements in the whole vector. */
  size: number
  /** The precision of dense values, or `message` for a message of any kind. */
  form: 'float32' | 'float16' | 'message'
}

/** One exchange within a round. */
export interface Phase {
  /**
   * The arrays for each rank. Ranks with the same array object share one frame, which is encoded
   * once.
   */
  send: ReadonlyMap<number, FrameArray[]>
  /** Ranks to wait for, ascending and without this worker. */
  from: readonly number[]
  /**
   * What a received frame must contain:
   * - a list: these arrays in this order
   * - a function: such a list for each sender
   * - `each`: one or more arrays like this one
   * - null: any float32 arrays
   */
  expect:
    | readonly ExpectedArray[]
    | ((rank: number) => readonly ExpectedArray[])
    | { each: ExpectedArray }
    | null
  /** Called when everything has been sent. The wait for others begins when it resolves. */
  whenSent?(): Promise<void>
}

/**
 * A communication round as one worker sees it. All workers go through the same number of phases.
 */
export interface Round {
  readonly rank: number
  /** Number of workers. */
  readonly size: number
  /** Number of the roster. */
  readonly roster: number
  /** Number of the round within the roster. */
  readonly number: number
  /**
   * Sends, and resolves with the arrays that have arrived, by rank. Rejects if the roster changes.
   */
  exchange(phase: Phase): Promise<Map<number, FrameArray[]>>
}

/** Assigns the same arrays to each of these ranks. */
export function addressToEach(
  ranks: readonly number[],
  arrays: FrameArray[],
): Map<number, FrameArray[]> {
  return new Map(ranks.map((rank) => [rank, arrays]))
}

/** Returns all ranks of a round except this worker's. */
export function listOtherRanks({ rank, size }: Round): number[] {
  return Array.from({ length: size }, (_, j) => j).filter((j) => j !== rank)
}

/** Expects arrays of the same kinds and sizes as these. */
export function expectLike(
  arrays: readonly FrameArray[],
  form?: ExpectedArray['form'],
): ExpectedArray[] {
  return arrays.map(({ kind, message, float16 }) => ({
    kind,
    size: message.size,
    form: form ?? (float16 ? 'float16' : 'float32'),
  }))
}

/** Returns an array that sends the whole vector. */
export function createDenseArray(
  kind: VectorKind,
  values: Float32Array,
  float16 = false,
): FrameArray {
  const message: Message = { kind: 'dense', size: values.length, values }
  return float16 ? { kind, message, float16 } : { kind, message }
}

/** Returns the array with all values multiplied by a factor. */
export function scaleArray({ message, ...array }: FrameArray, factor: number): FrameArray {
  switch (message.kind) {
    case 'dense':
    case 'sparse':
    case 'blocks': {
      const { values, bits } = message
      // Quantized codes can represent only a change of sign, or zero. With any other factor, the
      // values are sent as floats.
      const codes =
        bits && message.codes && (factor === -1 || factor === 0)
          ? multiplyCodesBySign(message.codes, values.length, bits, factor)
          : undefined
      return {
        ...array,
        message: { ...message, values: values.map((value) => factor * value), codes },
      }
    }
    case 'byte':
    case 'sign':
      return { ...array, message: { ...message, scale: factor * message.scale } }
    default:
      return scaleArray(createDenseArray(array.kind, decodeMessage(message)), factor)
  }
}

/** Returns the array as others will read it: with float16 values, if it is sent as such. */
export function roundAsReceived(array: FrameArray): FrameArray {
  if (!array.float16) return array
  return createDenseArray(array.kind, fromFloat16(toFloat16(getDenseValues(array))))
}

/**
 * Returns the values of a dense message or of a sum. Throws for other kinds, which an exchange of dense arrays
 * never accepts.
 */
export function getDenseValues({ message }: Pick<FrameArray, 'message'>): Float32Array {
  if (message.kind === 'sum') return decodeMessage(message)
  if (message.kind !== 'dense') throw new TypeError(`expected a dense message, got ${message.kind}`)
  return message.values
}

/** Returns whether a phase is waiting for a frame like this from this rank. */
export function fitsPhase(
  frame: Frame,
  rank: number,
  operation: RoundOperation,
  expected: Phase['expect'],
): frame is RoundFrame {
  if (frame.type !== 'round' || frame.operation !== operation) return false
  const expectation = typeof expected === 'function' ? expected(rank) : expected
  if (!expectation) return frame.arrays.every((array) => hasForm(array, 'float32'))
  if ('each' in expectation)
    return (
      frame.arrays.length > 0 &&
      frame.arrays.every((array) => matchesExpected(array, expectation.each))
    )
  return (
    frame.arrays.length === expectation.length &&
    frame.arrays.every((array, i) => matchesExpected(array, expectation[i]))
  )
}

function matchesExpected(array: FrameArray, { kind, size, form }: ExpectedArray): boolean {
  return array.kind === kind && array.message.size === size && hasForm(array, form)
}

function hasForm({ message, float16 = false }: FrameArray, form: ExpectedArray['form']): boolean {
  return form === 'message'
    ? !float16
    : ['dense', 'device', 'sum'].includes(message.kind) && float16 === (form === 'float16')
}
