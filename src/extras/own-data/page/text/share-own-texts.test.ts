import { beforeEach, expect, it, vi } from 'vitest'
import {
  createShownRoom,
  createShownRun,
  createShownTab,
} from '../../../../app/base/state.fixture.ts'
import { addInsight, useInsight } from '../../../../app/lab/predictions/insight-store.ts'
import { useLab } from '../../../../app/lab/store.ts'
import { defaultTerms, type Tab, toTrainedModel } from '../../../../cluster/index.ts'
import { buildModel, parseRunConfig } from '../../../../engine/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import { removeTexts, setTypedText } from './own-texts.ts'
import { startOwnTextsSync } from './share-own-texts.ts'
import { receiveLanguageModel } from './writing-store.ts'

const told = vi.fn()
const tab = {
  coordinator: {
    updateAbout: told,
    onTick() {},
    terms: { subscribe() {}, setData() {}, get: () => defaultTerms },
  },
  room: { setReceiver() {}, subscribe() {}, onMessage() {} },
} as unknown as Tab
const share = vi.spyOn(getModelRelay(tab), 'share').mockImplementation(() => {})
const alone = createShownRoom([createShownTab('a', 0)])
const withOther = (passages: number | null) =>
  createShownRoom([createShownTab('a', 0), createShownTab('b', 1, { passages })])

const begin = useLab.getInitialState()
beforeEach(() => {
  vi.useFakeTimers()
  removeTexts()
  useLab.setState({ ...begin, room: alone })
})

it('announces the number of passages while the tab collects texts', async () => {
  startOwnTextsSync(tab)
  setTypedText('ship '.repeat(2_000))
  await vi.advanceTimersByTimeAsync(1_000)
  expect(told).not.toHaveBeenCalled()
  useLab.setState({ draft: { dataset: 'own-texts' } })
  await vi.advanceTimersByTimeAsync(1_000)
  expect(told.mock.calls).toEqual([[{ passages: expect.any(Number) }]])
  expect(told.mock.lastCall?.[0].passages).toBeGreaterThan(10)
  useLab.setState({ draft: {} })
  await vi.advanceTimersByTimeAsync(1_000)
  expect(told.mock.lastCall).toEqual([{ passages: null }])
})

it('begins to collect texts when another tab does, unless it is busy, and lets the user undo that', async () => {
  startOwnTextsSync(tab)
  useLab.setState({
    draft: { dataset: 'mnist' },
    run: createShownRun(['a', 'b'], 'running'),
    room: withOther(null),
  })
  useLab.setState({ room: withOther(3) })
  expect(useLab.getState().draft).toEqual({ dataset: 'mnist' })

  useLab.setState({ run: null, room: withOther(null) })
  useLab.setState({ room: withOther(0) })
  expect(useLab.getState()).toMatchObject({ draft: { dataset: 'own-texts' }, view: 'predictions' })
  useLab.getState().notice?.action?.onClick()
  useLab.setState({ room: withOther(5) })
  expect(useLab.getState()).toMatchObject({ draft: { dataset: 'mnist' }, view: 'charts' })
})

it('follows only the host in a locked room', async () => {
  startOwnTextsSync(tab)
  const locked = (room: typeof alone) => ({ ...room, locked: true })
  useLab.setState({ room: locked(withOther(null)) })
  useLab.setState({ room: locked(withOther(3)) })
  expect(useLab.getState().draft).toEqual({})
  const led = (passages: number | null) =>
    locked(
      createShownRoom([
        createShownTab('a', 0, { self: false, passages }),
        createShownTab('b', 1, { self: true }),
      ]),
    )
  useLab.setState({ room: led(null), screen: 'teach' })
  useLab.setState({ room: led(3) })
  expect(useLab.getState(), 'wherever this tab is').toMatchObject({
    draft: { dataset: 'own-texts' },
    screen: 'dashboard',
  })
})

it('stops simulating workers when other tabs join', async () => {
  startOwnTextsSync(tab)
  useLab.setState({ draft: { dataset: 'own-texts' }, simulated: true })
  useLab.setState({ room: withOther(null) })
  expect(useLab.getState().simulated).toBe(false)
})

it('shares the model after a run, so that tabs without texts can generate with it', async () => {
  startOwnTextsSync(tab)
  const config = parseRunConfig({ dataset: 'own-texts', workers: 2 })
  const weights = new Float32Array(
    buildModel('gpt-tiny', { imageShape: [1, 1, 1], classes: 1 }).size,
  ).fill(0.5)
  useLab.setState({ run: createShownRun(['a', 'b'], 'running', { config }) })
  addInsight('r1', { type: 'models', rank: 0, step: 9, own: weights, averaged: weights })
  useLab.setState({ run: createShownRun(['a', 'b'], 'finished', { config }) })
  expect(share).toHaveBeenCalledWith({
    ...toTrainedModel(config, weights),
    provenance: expect.objectContaining({ dataset: 'own-texts' }),
  })

  useLab.setState({ run: createShownRun(['b', 'c'], 'finished', { id: 'r2', config }) })
  receiveLanguageModel(toTrainedModel(config, weights))
  expect(useInsight.getState()).toMatchObject({
    runId: 'r2',
    models: new Map([[0, { averaged: weights }]]),
  })
})
