import type { Page } from 'playwright'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { SimulatedWorkerState } from '../../cluster/index.ts'
import { parseRunConfig } from '../../engine/index.ts'
import { CrashRecovery } from './crash-recovery.ts'
import { RunFollower } from './run-follower.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

interface Checkpoints {
  inBrowser?: number
  onDisk?: number
  resumedAt?: number
}

const createWorkers = (steps?: number) =>
  steps === undefined ? undefined : [{ steps } as SimulatedWorkerState]

function crashAfter(minutes: number, { inBrowser, onDisk, resumedAt }: Checkpoints) {
  const page = { evaluate: async () => inBrowser ?? null } as unknown as Page
  const tabs = { hasCrashedTab: true, reopen: async () => [page] }
  const follower = new RunFollower(page, () => [page])
  const recovery = new CrashRecovery(tabs, follower, parseRunConfig({}), createWorkers(resumedAt))
  vi.advanceTimersByTime(minutes * 60_000)
  return recovery.recover({
    signal: new AbortController().signal,
    onEvent() {},
    loadCheckpoint: async () => createWorkers(onDisk) ?? null,
  })
}

it.each<[number, Checkpoints, string, number]>([
  [6, { inBrowser: 80, onDisk: 70 }, 'continued', 80],
  [6, { onDisk: 70, resumedAt: 50 }, 'restart', 70],
  [1, { resumedAt: 50 }, 'restart', 50],
  [1, {}, 'restart', 0],
])(
  'a crash after %i minutes with %j ends in a %s at step %i',
  async (minutes, found, type, step) => {
    const saved = type === 'restart' && step > 0 ? createWorkers(step) : undefined
    expect(await crashAfter(minutes, found)).toEqual({ type, step, saved })
  },
)

it('does not repeat more than five minutes without a checkpoint', async () => {
  await expect(crashAfter(6, {})).rejects.toThrow('the run has no checkpoint')
})
