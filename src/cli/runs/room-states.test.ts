import { expect, it } from 'vitest'
import type { SimulatedWorkerState } from '../../cluster/index.ts'
import { parseRunConfig } from '../../engine/index.ts'
import { collectWorkerStates } from './room-states.ts'

/** Returns where each state of the checkpoint comes from, in a run that began with two workers. */
async function listSources(memberRanks: number[], workerCount: number): Promise<string[]> {
  const createState = (fingerprint: string) =>
    ({ steps: 4, examples: { count: 1, fingerprint } }) as SimulatedWorkerState
  const members = memberRanks.map((rank) => ({
    hasWorker: (worker: number) => worker === rank,
    saveOwn: async () => createState(`member ${rank}`),
    restoreOwn() {},
  }))
  const room = {
    listMembers: () => members,
    saveThroughRoom: async () => Array.from({ length: workerCount }, () => createState('room')),
  }
  const sources: string[] = []
  for await (const state of collectWorkerStates(room, parseRunConfig({ workers: 2 }), workerCount))
    sources.push(String(state.examples?.fingerprint))
  return sources
}

it('reads a worker that has joined from its tab, or through the room if that is elsewhere', async () => {
  expect(await listSources([2, 0, 1], 3)).toEqual(['member 0', 'member 1', 'member 2'])
  expect(await listSources([0, 1], 3)).toEqual(['room', 'room', 'room'])
})

it('takes no checkpoint while a worker is away', async () => {
  await expect(listSources([0], 1)).rejects.toThrow('a worker is away; an earlier one stays')
})
