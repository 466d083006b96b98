import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Checkpointing } from './checkpointing.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

/** A simulation whose saves take `writeMs`, and a record of what happens to it. */
function saving(writeMs: number) {
  const done: string[] = []
  const simulation = {
    runUntil: (step: number | null) => void done.push(step === null ? 'resume' : 'pause'),
    save: async function* () {},
    run: () => new Promise<boolean>(() => {}),
    stop: () => void done.push('stop'),
  }
  const saves = new Checkpointing(simulation, async (workers) => {
    done.push('save')
    for await (const _ of workers) done.push('worker')
    await new Promise((resolve) => setTimeout(resolve, writeMs))
    done.push('written')
  })
  void saves.run()
  return { done, saves }
}

it('saves every few seconds, and trains on while the file is written', async () => {
  const { done, saves } = saving(10)
  await vi.advanceTimersByTimeAsync(5_005)
  expect(done).toEqual(['pause', 'save', 'resume'])
  await vi.advanceTimersByTimeAsync(5_010)
  expect(done.slice(3)).toEqual(['written', 'pause', 'save', 'resume'])
  saves.disableSaving()
  await vi.advanceTimersByTimeAsync(60_000)
  expect(done.slice(7)).toEqual(['written'])
})

it.each([
  [1_000, 20],
  [30_000, 60],
])(
  'after a save that took %s ms, training goes on for %s s without one',
  async (writeMs, seconds) => {
    const { done } = saving(writeMs)
    const saves = () => done.filter((what) => what === 'save').length
    await vi.advanceTimersByTimeAsync(5_000 + writeMs + 1_000 * seconds - 1)
    expect(saves()).toBe(1)
    await vi.advanceTimersByTimeAsync(1)
    expect(saves()).toBe(2)
  },
)

it('is saved once more at the end, after a save that is under way, and stops then', async () => {
  const { done, saves } = saving(100)
  await vi.advanceTimersByTimeAsync(5_050)
  const last = saves.saveAndStop()
  await vi.advanceTimersByTimeAsync(60_000)
  await last
  expect(done).toEqual(['pause', 'save', 'resume', 'pause', 'written', 'save', 'written', 'stop'])
})
