import { expect, it } from 'vitest'
import { parseRunConfig, type RunConfigInput } from '../../engine/index.ts'
import { checkMemory } from './memory.ts'

const GB = 1e9
const line = (config: RunConfigInput, threads: number, total: number | null, free = total) =>
  checkMemory(
    parseRunConfig(config),
    threads,
    total !== null && free !== null ? { total: total * GB, free: free * GB } : null,
  )
const text: RunConfigInput = {
  dataset: 'speeches',
  workers: 128,
  algorithm: { id: 'd-sum' },
  optimizer: { id: 'sgd' },
  batchSize: 32,
}
const gathered: RunConfigInput = { ...text, algorithm: { id: 'fedavg' } }

it('says before the start what a run needs, and what is free', async () => {
  expect(await line({}, 2, 16)).toMatch(
    /^this run needs about 0\.\d+ GB of memory; 16 GB are free$/,
  )
  expect(await line(text, 2, null)).toMatch(/^this run needs about [12]\.\d GB of memory$/)
})

it('refuses a run that cannot fit, and names what helps', async () => {
  await expect(line({ ...text, model: 'gpt-small' }, 1, 64)).rejects.toThrow(
    /WebAssembly has at most 4\.3 GB.*more threads, fewer workers/,
  )
  await expect(line(gathered, 2, 8)).rejects.toThrow(
    /needs about 1\d GB of memory, and this machine has 8\.0 GB\. What helps: aggregation server/,
  )
  expect(await line({ ...gathered, aggregation: 'server' }, 2, 8)).toMatch(
    /^this run needs about \d\.\d GB of memory; 8\.0 GB are free$/,
  )
})

it('only warns if little seems to be free', async () => {
  expect(await line(text, 2, 16, 0.088)).toMatch(
    /needs about .*, and 0\.088 GB are free\. What helps if that is too little: fewer workers/,
  )
  expect(await line(text, 2, 1.3)).toMatch(/and 1\.3 GB are free/)
})
