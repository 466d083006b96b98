// @module-tag long

import { beforeAll, describe, expect, it } from 'vitest'
import { type RunSummary, simulate } from '../../../cluster/index.ts'
import {
  chooseBackend,
  type Dataset,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  shapes10,
  topologyNames,
} from '../../../engine/index.ts'
import {
  checkRecordSettings,
  compareWithRecord,
  computeOutcome,
  listRecordObstacles,
  type RunRecord,
} from './outcome.ts'
import { createRecord, formatRecord, hashDataset, readRecord } from './record.ts'
import { isSparseGossip, listDisqualifications, TASK } from './tables.ts'

const small = {
  workers: 3,
  steps: 4,
  batchSize: 4,
  trainImages: 60,
  testImages: 20,
  evaluateEvery: 0,
}
/** of cnn-tiny as float32 */
const MODEL_BYTES = 4 * 7_706

async function run(input: RunConfigInput): Promise<RunSummary> {
  const backend = await openBackend(await chooseBackend('simd'))
  const { summary } = await simulate({
    run: 'test',
    config: parseRunConfig(input),
    backend,
    dataAccess: { openDataset: async () => shapes10 },
  })
  return summary
}

let summary: RunSummary
let record: RunRecord
beforeAll(async () => {
  summary = await run({
    ...small,
    algorithm: { id: 'own-rule', rule: 'x = x - eta g\nx = mix(x)' },
  })
  record = createRecord({ summary }, { by: ' A test ', dataSha256: null })
})

describe('a record', () => {
  it('has the typed rule and the backend that was used, and holds when its file is run again', async () => {
    const read = readRecord(JSON.parse(formatRecord(record)))
    expect(read).toMatchObject({
      by: 'A test',
      config: { backend: 'simd', algorithm: { rule: expect.stringContaining('mix(x)') } },
    })
    expect(read.result).toMatchObject({
      steps: 4,
      images: 3 * 4 * 4,
      parametersSha256: summary.parametersSha256,
    })
    expect(checkRecordSettings(read)).toBeNull()
    expect(
      compareWithRecord(read, { result: computeOutcome(await run(read.config)), dataSha256: null })
        .status,
    ).toBe('holds')
  })

  it.each([{ bytes: 1 }, { accuracy: 0.999 }, { parametersSha256: '0'.repeat(64) }])(
    'fails with a wrong %o, and names it',
    (wrong) => {
      const { status, differences } = compareWithRecord(
        { ...record, result: { ...record.result, ...wrong } },
        record,
      )
      const [[name, value]] = Object.entries(wrong)
      expect(status).toBe('fails')
      expect(differences).toEqual([
        expect.stringContaining(`${name}: the record says ${value}, this run`),
      ])
    },
  )

  it('fails without a run if it claims fewer images than its settings give', () => {
    const verdict = checkRecordSettings({ ...record, result: { ...record.result, images: 47 } })
    expect(verdict).toMatchObject({
      status: 'fails',
      differences: ['images: the record says 47, its settings give 48'],
    })
  })

  it('says that an earlier trainer has made it, if that changes its bits', () => {
    const file = JSON.parse(formatRecord(record))
    const readAsVersion6 = (changes: object) =>
      readRecord({ ...file, config: { ...file.config, ...changes, version: 6 } })
    const repetition = { ...record, result: { ...record.result, parametersSha256: 'b'.repeat(64) } }
    expect(compareWithRecord(readAsVersion6({}), repetition).status).toBe('fails')
    const withAdamW = readAsVersion6({ algorithm: 'd-psgd', optimizer: 'adamw' })
    expect(compareWithRecord(withAdamW, repetition)).toMatchObject({
      status: 'reproduced',
      text: expect.stringContaining('earlier trainer'),
    })
    expect(readRecord(JSON.parse(formatRecord(withAdamW))).config.earlierTrainer).toBe(true)
  })

  it.each([
    [{ dataSha256: 'a'.repeat(64) }, 'another copy of shapes10'],
    [{ backend: 'wgsl' }, 'the backend wgsl'],
  ])('judges accuracy, bytes and hash separately with %j', (other, reason) => {
    const { accuracy, bytes } = record.result
    const judged = (found: object) =>
      compareWithRecord(record, {
        ...record,
        ...other,
        result: { ...record.result, parametersSha256: 'b'.repeat(64), ...found },
      })
    expect(judged({ accuracy: accuracy - 0.01, bytes: 1.01 * bytes })).toMatchObject({
      status: 'reproduced',
      text: `Accuracy: reproduced. Bytes: reproduced. Hash: not reproduced; this run had ${reason}, which changes the bits.`,
    })
    expect(judged({ accuracy: accuracy - 0.011 })).toMatchObject({
      status: 'fails',
      text: expect.stringMatching(/^Accuracy: not .* Bytes: rep/),
    })
    expect(judged({ bytes: 1.03 * bytes })).toMatchObject({
      status: 'fails',
      text: expect.stringMatching(/^Accuracy: rep.* Bytes: not/),
    })
  })

  it('counts the images of a calibration', () => {
    const config = { ...record.config, model: 'fast-bn', calibrationImages: 12 } as const
    expect(checkRecordSettings({ ...record, config })?.differences).toEqual([
      'images: the record says 48, its settings give 60',
    ])
  })

  it('holds without the last average of BatchNorm’s statistics, which release 0.1.0 did not count', () => {
    const older = {
      ...record,
      config: { ...record.config, model: 'resnet20-bn', workers: 2 },
    } as const
    const statusWith = (more: number) =>
      compareWithRecord(older, {
        ...record,
        result: { ...record.result, bytes: record.result.bytes + more },
      }).status
    expect([2 * 4 * 1_568, 4].map(statusWith)).toEqual(['holds', 'fails'])
  })

  it('is in the table of gossip if no worker ever has more than four neighbors', () => {
    const admitted = (id: string) =>
      topologyNames.filter((topology) =>
        isSparseGossip(parseRunConfig({ workers: 16, algorithm: { id }, topology })),
      )
    expect(admitted('d-sum').sort()).toEqual(['base-2', 'chain', 'ring', 'torus'])
    expect(admitted('fedavg')).toEqual([])
  })

  it.each([
    [
      { schema: 'tabswarm/record/2' },
      /^schema: got "tabswarm\/record\/2"; allowed: tabswarm\/record\/1. Update/,
    ],
    [{ schema: undefined }, /^schema: got nothing; .* This is no record/],
    [{ by: 'two\nlines' }, /^by: got "two\\nlines"; allowed: a name of 1 to 60/],
    [{ result: { steps: -1 } }, /^result.steps: got -1;/],
    [{ config: { backend: 'simd', workers: 0 } }, /^workers: got 0;/],
    [{ config: { backend: 'wgsl' } }, /^backend: got "wgsl"; allowed in a record: simd/],
  ])('is refused with %o', (change, message) => {
    expect(() => readRecord({ ...JSON.parse(formatRecord(record)), ...change })).toThrow(message)
  })

  it('is not made of a run that nobody could repeat', () => {
    const fieldsOf = (changes: Partial<RunSummary>, from?: string) =>
      listRecordObstacles({ summary: { ...summary, ...changes }, from }).map(({ field }) => field)
    const withSettings = (changes: Partial<RunSummary['config']>) =>
      fieldsOf({ config: { ...summary.config, ...changes } })
    expect(fieldsOf({})).toEqual([])
    expect(fieldsOf({ status: 'stopped' })).toEqual(['status'])
    expect(fieldsOf({ simulated: false })).toEqual(['simulated'])
    expect(fieldsOf({}, 'model.safetensors')).toEqual(['from'])
    expect(
      fieldsOf({ workers: summary.workers.map((worker) => ({ ...worker, backend: 'wgsl' })) }),
    ).toEqual(['backend'])
    expect(withSettings({ dataset: 'own' })).toEqual(['dataset'])
    expect(withSettings({ maxStaleness: 1 })).toEqual(['maxStaleness'])
    expect(withSettings({ clients: 10 })).toEqual(['clients'])
    expect(withSettings({ privacy: parseRunConfig({ privacy: { id: 'dp' } }).privacy })).toEqual([
      'privacy.id',
    ])
  })
})

describe('bytes', () => {
  it('include a last average for workers that end with different models, even if they have never sent anything', async () => {
    expect(computeOutcome(await run({ ...small, algorithm: { id: 'local' } })).bytes).toBe(
      2 * 2 * MODEL_BYTES,
    )
  })

  it('include none for workers that end with the same model, and nothing for evaluations', async () => {
    const exact = {
      ...small,
      algorithm: { id: 'fedavg', localSteps: 2 },
      aggregation: 'server',
    } as const
    const once = await run(exact)
    expect(once.sentBytes.payload).toBe(2 * 2 * 2 * MODEL_BYTES)
    expect(computeOutcome(once).bytes).toBe(once.sentBytes.payload + once.sentBytes.framing)
    expect(
      computeOutcome(await run({ ...exact, evaluateEvery: 1, evaluateAveraged: 'always' })),
    ).toEqual(computeOutcome(once))
  })
})

describe('the tables', () => {
  const broken = (changes: object, accuracy = 0.8) =>
    listDisqualifications({
      config: { ...parseRunConfig(TASK), ...changes },
      result: { ...record.result, accuracy },
    })

  it('allow any network, algorithm and training schedule', () => {
    expect(
      broken({
        model: 'fast-bn',
        algorithm: { id: 'gmc' },
        topology: 'torus',
        batchSize: 8,
        steps: 9,
      }),
    ).toEqual([])
  })

  it('require an accuracy of 80 %', () => {
    expect(broken({}, 0.7999)).toEqual([
      { field: 'accuracy', message: 'got 0.7999; allowed: at least 0.8' },
    ])
  })

  it.each([
    ['workers', 15],
    ['alpha', 1],
    ['partition', 'iid'],
    ['sizeAlpha', 0.01],
    ['testImages', 100],
    ['heldOutImages', 10],
    ['testTimeAugmentation', 6],
    ['seed', 1],
    ['participation', 0.5],
    ['startFrom', 'backbone'],
    ['backend', 'fma'],
  ])('refuse an easier task by %s %s', (field, value) => {
    expect(broken({ [field]: value })).toEqual([
      { field, message: expect.stringContaining(`got ${JSON.stringify(value)}; allowed: `) },
    ])
  })
})

it('tells copies of a data set apart by one pixel or label', async () => {
  const copy = (changes: Partial<Dataset> = {}): Dataset => ({
    manifest: { ...shapes10.manifest, trainClassCounts: [1, 1], testRecords: 1 },
    trainRecords: async () => Uint32Array.of(0, 1),
    trainImages: async () => Uint8Array.of(1, 2),
    testImages: async () => Uint8Array.of(3),
    testLabels: async () => Uint8Array.of(0),
    ...changes,
  })
  const other = async () => Uint8Array.of(9)
  const copies = [
    copy(),
    copy(),
    copy({ trainImages: other }),
    copy({ testImages: other }),
    copy({ testLabels: other }),
  ]
  const [first, ...hashes] = await Promise.all(
    copies.map((one) => hashDataset('cifar10', async () => one)),
  )
  expect(hashes.map((hash) => hash === first)).toEqual([true, false, false, false])
})
