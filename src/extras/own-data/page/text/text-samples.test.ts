import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createShownRun } from '../../../../app/base/state.fixture.ts'
import { addInsight, useInsight } from '../../../../app/lab/predictions/insight-store.ts'
import { useLab } from '../../../../app/lab/store.ts'
import { parseRunConfig } from '../../../../engine/index.ts'
import { startTextSampling } from './text-samples.ts'

const page = Object.assign(new EventTarget(), { hidden: false })
/** How long each text takes. */
const WRITING_MS = 100

/** Writes the first weight of the model, after a while. */
const write: Parameters<typeof startTextSampling>[0] = async ({ trained }, onWord) => {
  await new Promise((resolve) => setTimeout(resolve, WRITING_MS))
  onWord(`model ${trained.weights[0]}`)
  return null
}

const evaluate = (step: number, own: number, averaged: number) =>
  addInsight('r1', {
    type: 'models',
    rank: 0,
    step,
    own: Float32Array.of(own),
    averaged: Float32Array.of(averaged),
  })
const written = () =>
  (useInsight.getState().insight.texts ?? []).map(({ step, own, averaged }) => [
    step,
    own,
    averaged,
  ])

beforeEach(() => {
  vi.useFakeTimers()
  vi.stubGlobal('document', page)
  useLab.setState({
    run: createShownRun(['a', 'b'], 'running', { config: parseRunConfig({ dataset: 'speeches' }) }),
  })
})
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

it('generates samples after evaluations within a small share of the time, and always after the last one', async () => {
  startTextSampling(write)
  evaluate(10, 1, 2)
  await vi.advanceTimersByTimeAsync(2 * WRITING_MS)
  expect(written()).toEqual([[10, 'model 1', 'model 2']])

  for (const step of [20, 30, 40]) evaluate(step, 3, 3)
  await vi.advanceTimersByTimeAsync(10 * WRITING_MS)
  expect(written()).toHaveLength(1)
  await vi.advanceTimersByTimeAsync(10 * WRITING_MS)
  expect(written().slice(1)).toEqual([[40, null, 'model 3']])

  page.hidden = true
  evaluate(50, 5, 5)
  await vi.advanceTimersByTimeAsync(100 * WRITING_MS)
  expect(written()).toHaveLength(2)
  page.hidden = false
  page.dispatchEvent(new Event('visibilitychange'))
  await vi.advanceTimersByTimeAsync(2 * WRITING_MS)
  expect(written().at(-1)).toEqual([50, null, 'model 5'])

  // After the run, nothing else needs the CPU.
  evaluate(60, 6, 6)
  useLab.setState(({ run }) => ({ run: run && { ...run, phase: 'finished' } }))
  await vi.advanceTimersByTimeAsync(2 * WRITING_MS)
  expect(written().at(-1)).toEqual([60, null, 'model 6'])
})
