import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { SimulatedWorkerState } from '../../cluster/index.ts'
import { parseRunConfig } from '../../engine/index.ts'
import { advanceCheckpointState, runInRoom } from './room-run.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Steers a run that is in one phase after the other, 10 s apart. Returns the orders and saves. */
async function steered(
  phases: string[],
  { interruptedFrom = Number.POSITIVE_INFINITY, saves = true } = {},
): Promise<string[]> {
  const done: string[] = []
  let now: Parameters<typeof advanceCheckpointState>[0] = {
    name: 'training',
    saveAtMs: performance.now() + 15_000,
  }
  for (const [i, phase] of phases.entries()) {
    const [next, order] = await advanceCheckpointState(
      now,
      phase,
      i >= interruptedFrom,
      saves ? async () => done.push(`${i} save`) : undefined,
    )
    if (order) done.push(`${i} ${order}`)
    now = next
    vi.advanceTimersByTime(10_000)
  }
  return done
}
const running = (count: number): string[] => Array(count).fill('running')

it('pauses when a checkpoint is due, saves, resumes, and waits 30 s for the next one', async () => {
  expect(await steered([...running(4), 'paused', ...running(4)])).toEqual([
    '2 pause',
    '4 save',
    '4 resume',
    '8 pause',
  ])
})

it('leaves a run alone that somebody else has paused', async () => {
  expect(await steered(['running', 'paused', 'paused', 'paused'])).toEqual([])
})

it('saves an interrupted run before it stops it, once', async () => {
  expect(await steered(['running', 'paused', 'paused'], { interruptedFrom: 0 })).toEqual([
    '0 pause',
    '1 save',
    '1 stop',
  ])
  expect(await steered(['paused', 'paused'], { interruptedFrom: 1 })).toEqual(['1 save', '1 stop'])
})

it('stops an interrupted run without a checkpoint if it has not begun, saves nothing, or does not pause within a minute', async () => {
  expect(await steered(['preparing'], { interruptedFrom: 0 })).toEqual(['0 stop'])
  expect(await steered(running(4), { interruptedFrom: 3, saves: false })).toEqual(['3 stop'])
  expect(await steered(running(9), { interruptedFrom: 0 })).toEqual(['0 pause', '7 stop'])
})

/** Ends a run that began with two workers, and returns those of its last checkpoint. */
async function saveAtEnd(workersNow: number): Promise<SimulatedWorkerState[]> {
  const saved: SimulatedWorkerState[] = []
  const members = [0, 1].map((rank) => ({
    hasWorker: (worker: number) => worker === rank,
    saveOwn: async () => ({ steps: 4 }) as SimulatedWorkerState,
    restoreOwn: vi.fn(),
  }))
  const run = { id: 'run', phase: 'finished', backends: [null, null, null], events: [] }
  const room = {
    start: vi.fn(),
    sendCommand: vi.fn(),
    poll: async () => ({ ...run, workers: workersNow }),
    listMembers: () => members,
  }
  await runInRoom(room, parseRunConfig({ workers: 2 }), {
    onEvent: vi.fn(),
    signal: new AbortController().signal,
    savesEnd: true,
    async onSave(workers) {
      for await (const worker of workers) saved.push(worker)
    },
  })
  return saved
}

it('takes no checkpoint that lacks a worker that has joined, until that one has left', async () => {
  await expect(saveAtEnd(3)).rejects.toThrow('the run has 3 workers now')
  expect(await saveAtEnd(2)).toHaveLength(2)
})
