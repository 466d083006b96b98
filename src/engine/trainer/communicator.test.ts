import { expect, it } from 'vitest'
import type { Communicator, RoundArray } from './communicator.ts'
import { averageWeighted } from './communicator.ts'

/** Communicators of workers that average with each other. */
function averaging(workers: number): Communicator[] {
  const waiting: { arrays: RoundArray[]; resolve(): void }[] = []
  const average = (arrays: RoundArray[]) =>
    new Promise<void>((resolve) => {
      waiting.push({ arrays, resolve })
      if (waiting.length < workers) return
      arrays.forEach((_, a) => {
        const all = waiting.map((one) => one.arrays[a].values)
        const mean = all[0].map((_, k) => all.reduce((sum, values) => sum + values[k], 0) / workers)
        for (const values of all) values.set(mean)
      })
      for (const one of waiting.splice(0)) one.resolve()
    })
  return Array.from({ length: workers }, () => ({ average }) as unknown as Communicator)
}

const averageOf = async (models: number[], weights: (number | undefined)[]) => {
  const arrays = models.map((value): RoundArray[] => [
    { kind: 'model', values: Float32Array.of(value, 2 * value) },
  ])
  await Promise.all(
    averaging(models.length).map((communicator, i) =>
      averageWeighted(communicator, arrays[i], weights[i]),
    ),
  )
  return arrays.map(([{ values }]) => [...values])
}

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
