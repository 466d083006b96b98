import { expect, it } from 'vitest'
import { ClientBatches, createInMemoryClients } from './clients.ts'

it('samples candidates in proportion to their size, without replacement, and never an empty client', () => {
  const sizes = [0, 10, 20, 30, 40]
  const starts = Uint32Array.from([
    0,
    ...sizes.map((_, client) => sizes.slice(0, client + 1).reduce((a, b) => a + b)),
  ])
  const shards = createInMemoryClients(
    { images: new Uint8Array(100), labels: new Uint8Array(100) },
    starts,
  )
  const options = {
    clients: 5,
    clientsPerRound: 1,
    localEpochs: 1,
    seed: 3,
    batchSize: 4,
    augment: false,
    samplesCandidatesBySize: true,
  } as const
  const batches = new ClientBatches(shards, new Float32Array(), options)
  const times = [0, 0, 0, 0, 0]
  for (let round = 0; round < 4_000; round++)
    for (const { client } of batches.sampleCandidates(round, 1)) times[client]++
  // Five standard deviations of 4,000 draws are at most 4 points.
  for (const [client, size] of sizes.entries())
    expect(Math.abs(times[client] / 4_000 - size / 100)).toBeLessThan(0.04)
  expect(times[0]).toBe(0)
  expect(batches.sampleCandidates(0, 5)).toEqual(
    sizes.flatMap((images, client) => (images > 0 ? [{ client, images }] : [])),
  )
})
