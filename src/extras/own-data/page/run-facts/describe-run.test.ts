/*
 * What the screen says of a run agrees with the frames that its workers send. Random choices and
 * terms go through the proposal and the resolver, as when somebody presses Start. The real trainer
 * then runs one round, and twins of the run show what masks, noise and the attack have changed.
 */

import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import {
  type About,
  addProtection,
  findStrictestTerms,
  simulate,
} from '../../../../cluster/index.ts'
import { defaultTerms } from '../../../../cluster/terms/terms.ts'
import { decodeMessage } from '../../../../engine/base/message.ts'
import {
  applyPrivacySwitch,
  attackNames,
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type SettingValues,
  tryResolveConfig,
} from '../../../../engine/index.ts'
import { Outbox } from '../../../../p2p/exchange/outbox.ts'
import { decodeFrame, encodeFrame } from '../../../../p2p/wire/frame.ts'
import { ownDataSource } from '../../loader/index.ts'
import { prepareUserDataRun } from '../../pipeline/prepare.ts'
import { createTableSource } from '../../pipeline/table-source.ts'
import { generateFlats } from '../../tables/tables.fixture.ts'
import { describeRun } from './describe-run.ts'

const DEVICES = ['ada', 'ben', 'cy']
const WORKERS = DEVICES.length
const backend = await openBackend(await chooseBackend('simd'))
// The tables differ in size, so that means are weighted.
const tables = [60, 90, 150].map((rows, i) => generateFlats(`Town ${i}`, rows, i))
const { config: tableRun, shards } = await prepareUserDataRun(
  createTableSource(tables, { label: 'dear' }),
  { model: 'logistic' },
)

/** With a server, its answer shows the sum that the masks leave. */
const commonChoices: SettingValues = {
  dataset: 'own-table',
  table: tableRun.table,
  partition: 'owners',
  workers: WORKERS,
  trainImages: 96,
  batchSize: 8,
  steps: 2,
  'algorithm.localSteps': 2,
  aggregation: 'server',
}

const anyChoices = fc.record(
  {
    model: fc.constantFrom('logistic', 'mlp'),
    'algorithm.id': fc.constantFrom('fedavg', 'fednova', 'pr-sgd-m', 'd-sum'),
    secureAggregation: fc.boolean(),
    differentialPrivacy: fc.boolean(),
    attack: fc.constantFrom(...attackNames),
  },
  { requiredKeys: ['model', 'attack'] },
)
const anyTickedBoxes = fc.record({
  secureAggregation: fc.boolean(),
  differentialPrivacy: fc.boolean(),
})
const anyOwners = fc
  .array(anyTickedBoxes, { minLength: WORKERS, maxLength: WORKERS })
  .map((termsByTab) =>
    termsByTab.map((boxes, i) => ({
      boxes,
      name: `Tab ${i}`,
      self: false,
      device: { id: DEVICES[i], proof: '', canMask: true },
      terms: {
        table: {
          ...defaultTerms,
          differentialPrivacy: boxes.differentialPrivacy,
          agreedDevices: boxes.secureAggregation ? [] : DEVICES,
        },
      },
    })),
  )

const dropSignOfZero = (value: number) => value + 0

type SentArray = { kind: string; values: Float32Array }

/** Trains, and returns the first frame of training that each worker has sent, read from its bytes. */
async function recordFirstFrames(config: RunConfig, changes: object = {}): Promise<SentArray[][]> {
  const framesByRank: SentArray[][] = []
  const { sendEach } = Outbox.prototype
  const spy = vi.spyOn(Outbox.prototype, 'sendEach').mockImplementation(function (
    this: Outbox,
    ...parameters
  ) {
    const [, rank, arraysByRank, createFrame] = parameters
    const [arrays] = arraysByRank.values()
    if (arrays?.some(({ kind }) => kind !== 'evaluation')) {
      const decoded = decodeFrame(encodeFrame(createFrame(arrays)))
      if (decoded.ok && decoded.frame.type === 'round')
        framesByRank[rank] ??= decoded.frame.arrays.map(({ kind, message }) => ({
          kind,
          values: decodeMessage(message).map(dropSignOfZero),
        }))
    }
    sendEach.apply(this, parameters)
  })
  await simulate({
    run: 'labels',
    config: parseRunConfig({ ...config, ...changes }),
    dataAccess: { sources: [ownDataSource] },
    userExamples: shards,
    backend,
  }).finally(() => spy.mockRestore())
  return framesByRank
}

/** Masked values are random bits, of which about 40 % read as floats beyond a million. */
const looksRandom = ([{ values }]: SentArray[]) => values.some((value) => !(Math.abs(value) < 1e6))

const factorByLabel: Record<string, number> = {
  'send the opposite (sign flip)': -1,
  'send 1,000 times as much': 1_000,
  'send NaN (not a number)': Number.NaN,
  'send zeros': 0,
}

/** This model has no BatchNorm, so arrays of the kind `state` are weights and step counts. */
const scaleVectors = (frame: SentArray[], factor: number): SentArray[] =>
  frame.map(({ kind, values }) => ({
    kind,
    values: kind === 'state' ? values : values.map((value) => dropSignOfZero(factor * value)),
  }))

/** Checks what the last worker sends against what it would send without the attack. */
function expectAttack(label: string | undefined, sent: SentArray[], honest: SentArray[]): void {
  if (label === 'label flip') expect(sent).not.toEqual(honest)
  else expect(sent).toEqual(label ? scaleVectors(honest, factorByLabel[label]) : honest)
}

it('each label of a run agrees with the frames that leave its workers', {
  tags: ['long'],
}, async () => {
  const seenLabels = new Set<string>()
  const property = fc.asyncProperty(anyChoices, anyOwners, async (userChoices, owners) => {
    const resolve = (choices: SettingValues) => tryResolveConfig(choices, { frontEnd: 'form' })
    const proposal = findStrictestTerms('table', owners as unknown as About[], DEVICES)
    const choices = addProtection({ ...commonChoices, ...userChoices }, proposal, resolve)
    const { config, issues } = resolve(choices)
    fc.pre(issues.length === 0)
    const labels = describeRun(config, owners, DEVICES)
    const findLabel = (start: string) => labels.find((label) => label.startsWith(start))
    const maskLabel = findLabel('Secure aggregation')
    const noiseLabel = findLabel('Differential privacy')
    const attackLabel = findLabel('Attack by 1 of 3')?.match(/: (.*)\.$/)?.[1]
    seenLabels.add(`masks ${Boolean(maskLabel)}, noise ${Boolean(noiseLabel)}`)
    seenLabels.add(`masks ${Boolean(maskLabel)}, attack ${attackLabel}`)

    // A protection that the user has not chosen is there because the named owners require it.
    for (const [term, label] of [
      ['secureAggregation', maskLabel],
      ['differentialPrivacy', noiseLabel],
    ] as const) {
      const requirers = owners.filter(({ boxes }) => boxes[term]).map(({ name }) => name)
      if (term in userChoices) expect(Boolean(label)).toBe(userChoices[term])
      else if (label) expect(requirers).not.toEqual([])
      if (label) expect(label.match(/Tab \d/g) ?? []).toEqual(requirers)
    }

    // Worker 1 is honest. Worker 0 is too, and as a server it sends the mean.
    const [sent, sentAgain] = [await recordFirstFrames(config), await recordFirstFrames(config)]
    expect(looksRandom(sent[1])).toBe(Boolean(maskLabel))
    if (noiseLabel) expect(sentAgain[0]).not.toEqual(sent[0])
    else expect(sentAgain[0]).toEqual(sent[0])

    // With the same noise and without masks, twins differ only by the attack.
    const sameNoise = { repeatableNoise: Boolean(noiseLabel) }
    const id = applyPrivacySwitch(config.privacy.id, 'secureAggregation', false)
    const plain = { ...sameNoise, privacy: { ...config.privacy, id } }
    const attacked = await recordFirstFrames(config, plain)
    const honest = await recordFirstFrames(config, { ...plain, attack: 'none' })
    expect(attacked[1]).toEqual(honest[1])
    expectAttack(attackLabel, attacked[2], honest[2])
    if (!maskLabel) return

    // The masked mean differs from the honest one by the attacker's third of the difference.
    const [maskedMean] = await recordFirstFrames(config, sameNoise)
    for (const [array, { values }] of maskedMean.entries())
      for (const [i, value] of values.entries()) {
        const shift = (attacked[2][array].values[i] - honest[2][array].values[i]) / WORKERS
        expect(value).toBeCloseTo(honest[0][array].values[i] + shift, 2)
      }
  })
  await fc.assert(property, { numRuns: 60 })
  // All four protections, and each attack with and without masks, except for NaN with them.
  expect(seenLabels.size).toBe(4 + 2 * attackNames.length - 1)
})
