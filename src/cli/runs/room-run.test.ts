import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { advanceCheckpointState } from './room-run.ts'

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
