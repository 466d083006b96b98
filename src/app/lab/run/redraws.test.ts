import { afterEach, beforeEach, expect, test, vi } from 'vitest'

vi.mock('../store.ts', () => ({ useLab: { getState: () => ({ replay: null }) } }))

const FRAME_MS = 16
let redraws: typeof import('./redraws.ts')
/** Drawing blocks the thread, so it moves the clock without running timers. */
let blockedMs = 0

beforeEach(async () => {
  vi.resetModules()
  redraws = await import('./redraws.ts')
  vi.useFakeTimers({ now: 0, toFake: ['setTimeout', 'clearTimeout', 'Date'] })
  blockedMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() + blockedMs)
  vi.stubGlobal('requestAnimationFrame', (draw: () => void) => setTimeout(draw, FRAME_MS))
})

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
})

/** Each of these panels takes a frame of its own. */
const createSlowPanels = () =>
  Array.from({ length: 3 }, () =>
    vi.fn(() => {
      blockedMs += 25
    }),
  )
const countDraws = (panels: ReturnType<typeof createSlowPanels>) =>
  panels.map(({ mock }) => mock.calls.length)

test('pauses after a redraw of several frames, although metrics arrive between them', () => {
  const panels = createSlowPanels()
  for (let frame = 0; frame < 20; frame++) {
    panels.forEach(redraws.scheduleDraw)
    vi.advanceTimersByTime(FRAME_MS)
  }
  expect(countDraws(panels)).toEqual([1, 1, 1])
})

test('draws the metrics that arrived during a redraw after the pause, unless their panel is gone', () => {
  const panels = createSlowPanels()
  panels.forEach(redraws.scheduleDraw)
  while (countDraws(panels)[1] === 0) vi.advanceTimersToNextTimer()
  panels.forEach(redraws.scheduleDraw)
  redraws.cancelDraw(panels[1])
  vi.runAllTimers()
  expect(countDraws(panels)).toEqual([2, 1, 1])
})

test('skips the pause on request, also in the middle of a redraw', () => {
  const panels = createSlowPanels()
  panels.forEach(redraws.scheduleDraw)
  while (countDraws(panels)[0] === 0) vi.advanceTimersToNextTimer()
  redraws.drawInNextFrame()
  panels.forEach(redraws.scheduleDraw)
  vi.advanceTimersByTime(3 * FRAME_MS)
  expect(countDraws(panels)).toEqual([2, 1, 1])
})
