import { afterEach, expect, it, vi } from 'vitest'
import { memberOf, roomWith, runWith } from '../base/state.fixture.ts'
import { useLab } from '../lab/store.ts'
import { narrate } from './narrator.ts'

afterEach(() => vi.unstubAllGlobals())

it('says how long the browser had stopped a hidden tab that trained', () => {
  const page = { hidden: true }
  vi.stubGlobal('document', page)
  const stop = narrate()
  let nowMs = 0
  /** What the page says when its worker is heard again after this time. */
  const after = (seconds: number) => {
    nowMs += 1_000 * seconds
    useLab.setState({ notice: null })
    useLab.setState({ nowMs })
    return useLab.getState().notice?.text
  }
  useLab.setState({ room: roomWith([memberOf('a', 0)]), run: runWith(['a'], 'running') })
  expect(after(600), 'the run has just begun').toBeUndefined()
  expect(after(1)).toBeUndefined()
  expect(after(720)).toMatch(/stopped it for 12.*The run goes on where it was/)
  useLab.setState({ run: runWith(['a', 'b'], 'running') })
  expect(after(720)).toMatch(/The others went on without it/)
  page.hidden = false
  after(1)
  expect(after(720), 'the computer slept').toBeUndefined()
  useLab.setState({ run: runWith(['a'], 'finished') })
  expect(after(720)).toBeUndefined()
  stop()
})
