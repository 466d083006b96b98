/* Rounds on whole vectors, whose results are added up on the device. */

import type { ExchangedVectors } from '../algorithms/types.ts'
import { decodeMessage, type Message, type VectorKind } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import type { Communicator, RoundMessage } from './communicator.ts'

/** Exchanges dense messages with other workers, and resolves with the result for each. */
export type VectorRound = (parts: RoundMessage[]) => Promise<Message[]>

/** Replaces the vectors by the results of a round. If that is rejected, they keep their values. */
export async function replaceVectors(
  vectors: ExchangedVectors,
  toMessage: (vector: Vector) => Message,
  runRound: VectorRound,
): Promise<void> {
  const entries = Object.entries(vectors) as [VectorKind, Vector][]
  const results = await runRound(
    entries.map(([kind, vector]) => ({ kind, message: toMessage(vector) })),
  )
  // As a sum, a result may even be the message of this very vector.
  for (const [k, [, vector]] of entries.entries())
    vector.setMessage(results[k].kind === 'sum' ? results[k] : scaleMessage(results[k], 1))
}

/**
 * Returns the means of the messages over all workers, or over these ranks. With a weight, the
 * messages must be multiplied by it already.
 * @param scalars of the algorithm, which are replaced by their means in the same round
 * @param weight of this worker. It is sent too, because the weights of workers that have left must
 * not count.
 */
export async function averageVectors(
  communicator: Communicator,
  parts: readonly RoundMessage[],
  {
    scalars,
    weight,
    ranks,
  }: { scalars?: Float32Array; weight?: number; ranks?: readonly number[] },
): Promise<Message[]> {
  // Arrays of the kind `state` are never rounded to float16.
  const numberParts = [
    scalars?.map((value) => (weight ?? 1) * value),
    weight === undefined ? undefined : Float32Array.of(weight),
  ].flatMap((values): RoundMessage[] =>
    values
      ? [
          {
            kind: 'state',
            message: { kind: 'dense', size: values.length, values },
            holdsScalars: true,
          },
        ]
      : [],
  )
  const means = await communicator.averageVectors([...parts, ...numberParts], ranks)
  const numbers = means.splice(parts.length).map(decodeMessage)
  const meanWeight = weight === undefined ? 1 : numbers[numbers.length - 1][0]
  scalars?.set(numbers[0].map((value) => value / meanWeight))
  return meanWeight === 1 ? means : means.map((mean) => scaleMessage(mean, 1 / meanWeight))
}

const scaleMessage = (message: Message, weight: number): Message => ({
  kind: 'sum',
  size: message.size,
  terms: [{ weight, message }],
  divisor: 1,
})
