import { expect, it } from 'vitest'
import { evaluationEvent } from '../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../engine/index.ts'
import { createShownRoom, createShownRun, createShownTab } from '../base/state.fixture.ts'
import type { ShownPhase } from '../base/state.ts'
import { MetricsStore } from '../record/metrics/metrics-store.ts'
import { listLessons } from './lessons/library/index.ts'
import { describeSituation, summarizeNextRun } from './sentence.ts'

const room = (count: number) =>
  createShownRoom(
    Array.from({ length: count }, (_, rank) => createShownTab(String(rank + 1), rank)),
  )
const run = (phase: ShownPhase, message = '') => createShownRun(['1', '2'], phase, { message })
const evaluated = (
  averagedAccuracy: number,
  accuracies: number[],
  consensusDistance = 1,
  step = 10,
) => {
  const metrics = new MetricsStore()
  accuracies.forEach((accuracy, rank) => {
    metrics.add(
      evaluationEvent(rank, step, {
        accuracy,
        averagedAccuracy,
        consensusDistance,
        payloadBytes: 2e6,
      }),
    )
  })
  return metrics
}
const none = new MetricsStore()

it('says what to do before a run', () => {
  expect(
    describeSituation({ room: room(1), run: null, metrics: none, draft: {}, simulated: false }),
  ).toMatch(/open another tab/)
  expect(
    describeSituation({ room: room(3), run: null, metrics: none, draft: {}, simulated: false }),
  ).toMatch(/^You are Tab 1, one of 3 tabs/)
  expect(
    describeSituation({
      room: room(3),
      run: null,
      metrics: none,
      draft: { alpha: '-1' },
      simulated: false,
    }),
  ).toMatch(/Dirichlet α/)
})

it.each([
  [
    {
      'privacy.id': 'secure-aggregation',
      'algorithm.id': 'own-rule',
      'algorithm.rule': 'x = mix(x - eta g)',
    },
    'Fix before starting: Protection. Allowed with Your own rule: none, dp.',
  ],
  [{ alpha: '-1' }, 'Fix before starting: Dirichlet α. Enter a number from 0.001 to 1,000,000.'],
  [{ alpha: '-1', steps: '0' }, 'Fix before starting: Dirichlet α, Steps per worker.'],
])('says what the one wrong field needs, and only names several: %j', (draft, expected) => {
  expect(
    describeSituation({ room: room(4), run: null, metrics: none, draft, simulated: true }),
  ).toBe(expected)
})

it('keeps a name together that runs from right to left', () => {
  const named = createShownRoom([createShownTab('1', 0, { name: 'דנה (2)' })])
  expect(
    describeSituation({ room: named, run: null, metrics: none, draft: {}, simulated: false }),
  ).toContain('You are \u2068דנה (2)\u2069, the only')
})

it('offers simulated workers where the room cannot be found', () => {
  const state = { run: null, metrics: none, draft: {}, simulated: false }
  const connecting = { ...room(1), phase: 'connecting' as const }
  expect(describeSituation({ ...state, room: connecting })).toMatch(/^Looking for other tabs/)
  expect(
    describeSituation({
      ...state,
      room: { ...connecting, message: 'The signaling server is out of reach.' },
    }),
  ).toMatch(/Simulated here/)
})

it('says who controls the room, and who sits out or was removed', () => {
  const state = { run: null, metrics: none, draft: {}, simulated: false }
  const student = room(3)
  student.tabs = student.tabs.map((tab) => ({
    ...tab,
    self: tab.rank === 1,
    sitsOut: tab.rank === 1,
  }))
  expect(describeSituation({ ...state, room: student })).toMatch(
    /^You are Tab 2\. .* sit out the next run/,
  )
  expect(describeSituation({ ...state, room: { ...student, locked: true } })).toMatch(
    /^You are Tab 2\. .* sit out the next run/,
  )
  const training = student.tabs.map((tab) => ({ ...tab, sitsOut: false }))
  expect(
    describeSituation({ ...state, room: { ...student, tabs: training, locked: true } }),
  ).toMatch(/The teacher is in control/)
  const unlocked = {
    ...student,
    tabs: training,
    lesson: { id: 'x', step: 0, trial: 0, code: null },
  }
  expect(describeSituation({ ...state, room: unlocked })).toMatch(/Press Start in any of them/)
  expect(
    summarizeNextRun({ room: { ...student, locked: true }, draft: {}, simulated: false }),
  ).toBeNull()
  expect(
    summarizeNextRun({ room: { ...student, locked: true }, draft: {}, simulated: true }),
  ).toMatch(/4 simulated workers/)
  expect(describeSituation({ ...state, room: room(3) })).toMatch(
    /one of 3 tabs\. Press Start in any of them,/,
  )
  expect(describeSituation({ ...state, room: { ...room(3), locked: true } })).toMatch(
    /one of 3 tabs\. Press Start here,/,
  )
  expect(
    describeSituation({
      ...state,
      room: student,
      run: { ...run('running'), workers: run('running').workers.slice(0, 1) },
    }),
  ).toMatch(/this tab to sit out/)
  expect(describeSituation({ ...state, room: { ...room(1), phase: 'removed' } })).toMatch(
    /^The host has removed this tab/,
  )
})

it('says in a few words what Start would do', () => {
  const draft = { steps: '500' }
  expect(summarizeNextRun({ room: room(2), draft, simulated: false })).toBe(
    'Start: 2 workers, Tiny CNN on Shapes-10, 500 steps',
  )
  expect(
    summarizeNextRun({ room: room(2), draft: { ...draft, workers: '1' }, simulated: true }),
  ).toMatch(/1 simulated worker,/)
  expect(summarizeNextRun({ room: room(2), draft: { steps: '-1' }, simulated: false })).toBeNull()
})

it('says what simulated workers are, also without a room', () => {
  const state = {
    room: { ...room(2), phase: 'failed' as const },
    metrics: none,
    draft: { workers: '8' },
    simulated: true,
  }
  expect(describeSituation({ ...state, run: null })).toMatch(/8 simulated workers in this tab/)
  expect(describeSituation({ ...state, run: null, simulated: false })).toMatch(
    /cannot connect to its room/,
  )
  const simulation = { backend: null, preparing: null }
  expect(describeSituation({ ...state, run: { ...run('preparing'), simulation } })).toMatch(
    /simulated workers are getting ready/,
  )
  const workers = [{ id: 'worker-0', name: 'Worker 0', lost: false }]
  expect(describeSituation({ ...state, run: { ...run('running'), simulation, workers } })).toMatch(
    /Choose more workers/,
  )
})

it('says what the numbers of a run mean', () => {
  expect(
    describeSituation({
      room: room(2),
      run: run('running'),
      metrics: evaluated(0.5, [0.4, 0.4]),
      draft: {},
      simulated: false,
    }),
  ).toMatch(/drifted apart/)
  expect(
    describeSituation({
      room: room(2),
      run: run('running'),
      metrics: evaluated(0.4, [0.5, 0.3]),
      draft: {},
      simulated: false,
    }),
  ).toMatch(/worst worker is 10.0 % below/)
})

it('says what is special about this tab or this cluster', () => {
  const late = { ...run('running'), workers: [{ id: 'other', name: 'Tab 9', lost: false }] }
  expect(
    describeSituation({ room: room(1), run: late, metrics: none, draft: {}, simulated: false }),
  ).toMatch(/is watching/)
  const equal = evaluated(0.5, [0.5, 0.5], 5e-7)
  expect(
    describeSituation({
      room: room(2),
      run: { ...run('running'), config: parseRunConfig({ workers: 2 }) },
      metrics: equal,
      draft: {},
      simulated: false,
    }),
  ).toMatch(/all models are equal/)
})

it('leaves it to a lesson to say what to try', () => {
  const state = { room: room(2), metrics: evaluated(0.5, [0.5, 0.5]), draft: {}, simulated: false }
  expect(describeSituation({ ...state, run: run('finished') })).toMatch(
    /^The run has finished\. Change one setting/,
  )
  const lesson = { lesson: listLessons()[0], step: 0, code: null }
  expect(describeSituation({ ...state, run: run('finished'), lesson })).toBe(
    'The run has finished.',
  )
  expect(describeSituation({ ...state, run: run('stopped'), lesson })).toBe(
    'The run was stopped. The charts still show its results.',
  )
  const alone = { ...run('running'), workers: run('running').workers.slice(0, 1) }
  expect(describeSituation({ ...state, run: alone, lesson })).toBe(
    'One worker is training alone, so no bytes are sent.',
  )
})

it('speaks of gossip only where neighbors gossip', () => {
  const during = (id: string) => {
    const running = { ...run('running'), config: parseRunConfig({ algorithm: { id } }) }
    return describeSituation({
      room: room(2),
      run: running,
      metrics: none,
      draft: {},
      simulated: false,
    })
  }
  expect(during('d-sum')).toMatch(/gossips with its neighbors/)
  expect(during('dmsgd')).toMatch(/averages with all the others/)
  expect(during('local')).toMatch(/to itself/)
  const config = parseRunConfig({
    algorithm: { id: 'fedavg' },
    clients: 1_000,
    clientsPerRound: 50,
  })
  const many = { room: room(2), metrics: none, draft: {}, simulated: false }
  expect(describeSituation({ ...many, run: { ...run('running'), config } })).toMatch(
    /^In each round, 50 of 1,000 clients learn from their own images/,
  )
  expect(describeSituation({ ...many, run: { ...run('paused'), config } })).toMatch(
    /stopped at the same round/,
  )
  const { workers } = run('finished')
  expect(
    describeSituation({
      ...many,
      run: { ...run('finished'), config, workers: workers.slice(0, 1) },
    }),
  ).toMatch(/Change one setting/)
})

it('counts the tabs that have come during a run of one', () => {
  const alone = { ...run('finished'), workers: run('finished').workers.slice(0, 1) }
  const state = { run: alone, metrics: evaluated(0.5, [0.5]), draft: {}, simulated: false }
  expect(describeSituation({ ...state, room: room(1) })).toMatch(/Open another tab/)
  expect(describeSituation({ ...state, room: room(3) })).toMatch(/all 3 tabs will train together/)
})

it('says what to do where the room has too many tabs for the algorithm', () => {
  const state = {
    run: null,
    metrics: none,
    draft: { 'algorithm.id': 'centralized' },
    simulated: false,
  }
  expect(describeSituation({ ...state, room: room(2) })).toMatch(
    /or “Simulated here” with fewer workers/,
  )
  expect(describeSituation({ ...state, room: room(1) })).toMatch(/^You are Tab 1/)
})

it('asks for more tabs where the settings need them', () => {
  const draft = { 'algorithm.id': 'fedavg', 'privacy.id': 'secure-aggregation' }
  const state = { run: null, metrics: none, draft, simulated: false }
  expect(describeSituation({ ...state, room: room(2) })).toMatch(
    /^These settings need 3 workers, and this room has 2. Open another tab/,
  )
})

it('says why a run ended', () => {
  expect(
    describeSituation({
      room: room(2),
      run: run('failed', 'no data'),
      metrics: none,
      draft: {},
      simulated: false,
    }),
  ).toMatch(/no data/)
})

it('says how well language models write', () => {
  const text = { ...run('running'), config: parseRunConfig({ dataset: 'speeches', workers: 2 }) }
  const state = { room: room(2), draft: {}, simulated: false }
  expect(
    describeSituation({ ...state, run: { ...text, phase: 'preparing' }, metrics: none }),
  ).toMatch(/its own texts/)
  const at = (bits: number) => {
    const metrics = new MetricsStore()
    for (const rank of [0, 1])
      metrics.add(evaluationEvent(rank, 10, { averagedLoss: bits * Math.LN2 }))
    return describeSituation({ ...state, run: text, metrics })
  }
  expect(at(5)).toMatch(/still babble: their test loss is 5\.00 bits per character/)
  expect(at(2.5)).toMatch(/write words/)
})

it('calls models equal only if the topology makes them so, and not before the first step', () => {
  const describeOn = (topology: 'ring' | 'complete', step: number) =>
    describeSituation({
      room: room(4),
      run: createShownRun(['1', '2', '3', '4'], 'running', {
        config: parseRunConfig({ workers: 4, topology, algorithm: { id: 'd-sum' } }),
      }),
      metrics: evaluated(0.1, [0.1, 0.1, 0.1, 0.1], 0, step),
      draft: {},
      simulated: false,
    })
  expect(describeOn('ring', 0)).toMatch(/^Each worker trains on its own/)
  expect(describeOn('ring', 10)).not.toMatch(/all models are equal/)
  expect(describeOn('complete', 10)).toMatch(/all models are equal/)
})
