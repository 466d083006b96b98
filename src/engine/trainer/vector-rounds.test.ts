import { expect, it } from 'vitest'
import { decodeMessage, type Message } from '../base/message.ts'
import type { Communicator, RoundMessage } from './communicator.ts'
import { averageVectors } from './vector-rounds.ts'

/** Communicators of workers that average with each other. */
function averaging(workers: number): Communicator[] {
  const allParts: RoundMessage[][] = []
  const { promise, resolve } = Promise.withResolvers<Message[]>()
  const averageVectors = async (parts: RoundMessage[]) => {
    if (allParts.push(parts) === workers)
      resolve(
        parts.map(({ message: { size } }, k) => {
          const terms = allParts.map((own) => ({ weight: 1, message: own[k].message }))
          return { kind: 'sum', size, terms, divisor: workers }
        }),
      )
    return [...(await promise)]
  }
  return Array.from({ length: workers }, () => ({ averageVectors }) as unknown as Communicator)
}

/** Each worker has a model of one value, and twice that as a scalar. */
const averageOf = (models: number[], weights: (number | undefined)[]) =>
  Promise.all(
    averaging(models.length).map(async (communicator, i) => {
      const weight = weights[i]
      const message: Message = {
        kind: 'dense',
        size: 1,
        values: Float32Array.of((weight ?? 1) * models[i]),
      }
      const scalars = Float32Array.of(2 * models[i])
      const [mean] = await averageVectors(communicator, [{ kind: 'model', message }], {
        scalars,
        weight,
      })
      return [...decodeMessage(mean), ...scalars]
    }),
  )

it('weights models by their workers’ example counts, also after other workers have left', async () => {
  expect(await averageOf([1, 4], [undefined, undefined])).toEqual([
    [2.5, 5],
    [2.5, 5],
  ])
  expect(await averageOf([1, 4], [0.25, 0.5])).toEqual([
    [3, 6],
    [3, 6],
  ])
})
