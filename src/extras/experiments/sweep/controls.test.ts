import { describe, expect, it } from 'vitest'
import { getOwnIndices } from '../../../engine/index.ts'
import { planSweep } from './plan.ts'
import { readSweep } from './read-sweep.ts'
import { findBestCandidate, type RunRecord } from './tuning.ts'

const plan = (file: object | string) =>
  planSweep(readSweep('s', typeof file === 'string' ? file : JSON.stringify(file)))
const listRuns = (file: object | string) =>
  plan(file).rows.map(({ candidates }) => candidates[0].runs[0].config)
const small = { model: 'logistic', workers: 5, steps: 8, trainImages: 1_000, batchSize: 4 }
const controlOf = (id: string, base: object, others = {}) =>
  listRuns({ base: { ...small, ...base }, controls: [id], ...others })[1]
const clients = {
  algorithm: 'fedavg',
  clients: 20,
  clientsPerRound: 4,
  rounds: 5,
  steps: undefined,
}

describe('a control', () => {
  it.each(['iid', 'centralized'])('%s has nothing that makes shards differ', (id) => {
    for (const skew of [{ partition: 'classes' }, { sizeAlpha: 1, featureSkew: 'blur' }])
      expect(controlOf(id, skew)).toMatchObject({
        partition: 'iid',
        sizeAlpha: 0,
        featureSkew: 'none',
        trainImages: 1_000,
        steps: 8,
      })
  })

  it('learns from the examples of the workers, and from no others', () => {
    expect(controlOf('centralized', { partition: 'classes', workers: 2 })).toMatchObject({
      partition: 'classes',
      classesPerWorker: 4,
    })
    const own = { partition: 'own-indices', indices: '[[0,1,2,3],[50,51,52,53]]', workers: 2 }
    const shards = getOwnIndices(controlOf('iid', own))?.shards ?? []
    expect(shards.map(({ length }) => length)).toEqual([4, 4])
    expect(shards.flat().sort((a, b) => a - b)).toEqual([0, 1, 2, 3, 50, 51, 52, 53])
    expect(shards[0]).not.toEqual([0, 1, 2, 3])
  })

  it.each([
    { algorithm: 'fedavg', participation: 0.5, speedRatio: 2 },
    { algorithm: 'fedavg', attack: 'label-flip', robustAggregation: 'median' },
    { algorithm: 'fedavg', secureAggregation: true },
    { batchSizes: '4,4,2,2,1' },
    { topology: 'own-graph', graph: '0 1;1 2;2 3;3 4;4 0' },
    clients,
  ])('can be derived from %j', (base) => {
    const controls = ['iid', 'centralized', 'no-communication']
    expect(plan({ base: { ...small, ...base }, controls }).rows).toHaveLength(4)
  })

  it.each([
    [{ workers: 16, batchSize: 128, trainImages: 10_000 }, 1_024, 16],
    [{ batchSizes: '4,4,2,2,1' }, 13, 8],
    [clients, 16, 63],
  ])('centralized trains on as many examples as %j', (base, batchSize, steps) => {
    expect(controlOf('centralized', base)).toMatchObject({ batchSize, steps, clients: 0 })
  })

  it('centralized has the global batch also if the batch is tuned', () => {
    const tune = { batchSize: [2, 8], gossipMomentum: [0, 0.1] }
    const { candidates } = plan({ base: small, controls: ['centralized'], tune }).rows[1]
    expect(candidates.map(({ trial }) => trial.config.batchSize)).toEqual([10, 40])
  })

  it('that is not possible is named as the cause', () => {
    expect(() => controlOf('no-communication', { ...clients, clients: 200 })).toThrow(
      /controls: the control no-communication needs a run that is not possible. Its workers: got 200/,
    )
  })
})

describe('the rows of a sweep', () => {
  const base = { dataset: 'cifar10', model: 'logistic', algorithm: 'fedavg', megabytes: 0.5 }
  const axes = { localSteps: [1, 30] }

  it('have one test set, whatever their lengths', () => {
    const [short, long] = listRuns({ base, axes })
    expect(long.testImages).toBeGreaterThan(1_000)
    expect(short.testImages).toBe(long.testImages)
    expect(listRuns({ base, axes, version: 11 })[0].testImages).toBe(1_000)
  })

  it('share the validation set of one that stops at a target', () => {
    const file = {
      base: { ...small, targetAccuracy: 0.5, evaluateEvery: 4 },
      axes: { stopAtTarget: [false, true] },
    }
    for (const tune of [{}, { learningRate: [0.1, 0.2] }])
      expect(listRuns({ ...file, tune }).map((run) => run.heldOutImages)).toEqual([100, 100])
  })

  it('get a note if the file gives them different test sets', () => {
    expect(plan({ base: small, axes: { testImages: [10, 20] } }).notes?.join()).toContain(
      '10 test examples; 20 test examples',
    )
  })

  it('can be merged with <<, but not into themselves', () => {
    const rows =
      'rows:\n- &a { name: a, algorithm: fedavg, localSteps: 1 }\n- { localSteps: 2, <<: *a, name: b }'
    expect(listRuns(rows).map(({ algorithm }) => algorithm)).toMatchObject([
      { id: 'fedavg', localSteps: 1 },
      { id: 'fedavg', localSteps: 2 },
    ])
    expect(() => plan('base: &a { <<: *a }')).toThrow('merges a mapping into itself')
  })
})

describe('a trial', () => {
  const tune = { learningRate: [0.1, 0.2] }

  it('holds a round of local steps, and the warm-up', () => {
    const countSteps = (base: object, trialLength?: number) =>
      plan({ base: { ...small, ...base }, tune, trialLength }).rows[0].candidates[0].trial.config
        .steps
    expect(countSteps({ steps: 40, localSteps: 10 }, 0.1)).toBe(10)
    expect(countSteps({ steps: 40, warmupSteps: 12 }, 0.1)).toBe(12)
    expect(countSteps({ steps: undefined, epochs: 1, localSteps: 50 })).toBe(50)
  })

  it.each([{ personal: 'fedper', model: 'cnn-tiny' }, { fineTuneSteps: 5 }])(
    'with %j is scored by personalized accuracy',
    (base) => {
      const [row] = plan({ base: { ...small, ...base }, tune: { weightDecay: [0, 0.1] } }).rows
      const records = new Map(
        row.candidates.map(({ trial }, i) => [
          trial.key,
          { accuracy: { averaged: 1 - i, mean: 1 - i }, personalizedAccuracy: i } as RunRecord,
        ]),
      )
      expect(findBestCandidate(row, records)).toBe(row.candidates[1])
    },
  )
})
