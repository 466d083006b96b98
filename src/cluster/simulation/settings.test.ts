/* Settings do what they say in real training. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  algorithms,
  buildBaseModel,
  chooseBackend,
  openBackend,
  parseChoices,
  type RunConfig,
  resolveConfig,
  type SettingValues,
  settingDefinitions,
  toSettingName,
  toSettingPath,
  tryResolveConfig,
} from '../../engine/index.ts'
import { simulate } from './simulation.ts'

const backend = await openBackend(await chooseBackend('simd'))

/** Everything that a run reports, without its times, and its weights. */
/** @param links a simulated network, on which evaluations cost traffic as in tabs */
async function trained(config: RunConfig, links?: object) {
  const events: string[] = []
  let weights: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'settings',
    config,
    backend,
    links,
    onEvent: (event) =>
      events.push(
        JSON.stringify(event, (key, value) =>
          /Ms$|econd|^waitedFor/.test(key) ? undefined : value,
        ),
      ),
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.averaged
    },
  })
  return { events: events.sort().join(), weights, hash: summary.parametersSha256 }
}

const conv = (kernel: number, stride: number) => ({ op: 'conv', out: 4, kernel, stride })
const layersWith = (norm: object) =>
  JSON.stringify([conv(1, 2), { op: 'max-pool', size: 4 }, conv(3, 1), norm, { op: 'relu' }])
const small = {
  model: 'own-layers',
  layers: layersWith({ op: 'group-norm', groups: 2 }),
  workers: 5,
  trainImages: 100,
  testImages: 10,
  steps: 21,
  batchSize: 2,
  evaluateEvery: 13,
}

/** Values that make a difference in a run of this size. */
const changes = parseChoices({
  ...{
    classNames: ['a', 'b'],
    table: '{}',
    imageSize: 64,
    imageStatistics: 'auto',
    trainImages: 120,
    testImages: 12,
    heldOutImages: 10,
    partition: 'classes',
    indices: '[[0, 1], [2, 3]]',
    alpha: 0.05,
  },
  ...{
    classesPerWorker: 3,
    sizeAlpha: 0.5,
    dirichletGroups: 'tens',
    testSplit: 'pooled',
    interimTestImages: 5,
    featureSkew: 'blur',
    canary: 'Code 4711',
    canaryShare: 0.5,
  },
  ...{
    model: 'mlp',
    layers: layersWith({ op: 'gelu' }),
    whitening: true,
    identityInit: true,
    weightStandardization: 'full',
    startFrom: 'cifar10',
    personal: 'fedper',
    frozen: 'head',
  },
  ...{
    loraRank: 2,
    loraAlpha: 3,
    loraTargets: 'query',
    loraBlocks: 1,
    inputSize: 28,
    fineTuneSteps: 2,
    fineTuneRate: 0.1,
  },
  ...{
    compressUpdates: true,
    compressor: 'sign',
    compressorRatio: 0.3,
    resetCompressor: 'sign',
    valueBits: 8,
    compressDownlink: true,
    consensusStepSize: 0.2,
  },
  ...{
    aggregation: 'ring',
    float16: true,
    links: 'direct',
    dropRate: 0.5,
    gossipMomentum: 0.5,
    topology: 'chain',
    graph: '0 1;1 2;2 3;2 4',
    participation: 0.6,
    speedRatio: 3,
    removeWorkerAt: 2,
    workers: 4,
  },
  ...{
    clients: 11,
    clientsPerRound: 2,
    candidates: 8,
    localEpochs: 2,
    clientClipNorm: 1e-4,
    rounds: 2,
    beta: 0.5,
    localSteps: 3,
  },
  ...{
    attack: 'sign-flip',
    attackers: 2,
    robustAggregation: 'median',
    byzantineBound: 'fixed-share',
    privacy: 'dp',
    noiseMultiplier: 2,
  },
  ...{
    steps: 5,
    epochs: 0.5,
    batchSize: 3,
    learningRate: 0.002,
    optimizer: 'adam',
    optimizerBeta1: 0.5,
    schedule: 'cosine',
    warmupEpochs: 1,
    warmupSteps: 5,
  },
  ...{
    labelSmoothing: 0.1,
    biasRate: 4,
    freezeBatchNorm: 0.5,
    calibrationImages: 20,
    calibrateEvaluations: true,
    clipNorm: 0.01,
    weightDecay: 0.1,
  },
  ...{
    augment: false,
    cropPadding: 1,
    paddingMode: 'reflection',
    horizontalFlip: 'none',
    evaluateEvery: 3,
    quickEvaluations: true,
    batchSizes: '1,2,2,2,2',
    ownModelTests: 5,
    splitLocalTests: true,
    testTimeAugmentation: 2,
  },
  ...{
    evaluateBetweenRounds: false,
    evaluateAveraged: 'always',
    seed: 1,
    repeatableNoise: true,
    repeatableOnPublicData: true,
    parent: '{}',
  },
})

const contexts = [
  {},
  { valueBits: 2 },
  { optimizer: 'adamw' },
  { partition: 'iid', augment: false, heldOutImages: 20 },
  { clients: 10, clientsPerRound: 3, steps: 6, evaluateEvery: 4 },
  { layers: layersWith({ op: 'batch-norm' }), calibrationImages: 10 },
  { robustAggregation: 'median' },
  { model: 'logistic', layers: undefined },
  { workers: 1 },
]
const bases = contexts.map((context) =>
  algorithms
    .map(({ id }) =>
      parseChoices({
        ...small,
        algorithm: id,
        ...(id === 'cser' && { resetInterval: 4 }),
        ...context,
      }),
    )
    .filter((base) => {
      const { issues, notes } = tryResolveConfig(base)
      // The median of sparse messages learns nothing, whatever else is set.
      return issues.length === 0 && !notes.some(({ field }) => field === 'robustAggregation')
    }),
)

it('the changes cover all settings but those that need other data, another backend or real delays', () => {
  const others = Object.keys(settingDefinitions).filter((name) => !(toSettingPath(name) in changes))
  expect(others).toEqual([
    'dataset',
    'algorithm',
    'maxStaleness',
    // budget.test.ts has these three.
    'megabytes',
    'targetAccuracy',
    'stopAtTarget',
    'batchSizesMeasured',
    'backend',
    'preferInt16',
  ])
})

const known = new Map<SettingValues, ReturnType<typeof trained>>()

it.each(Object.entries(changes))(
  'a change of %s changes the result, or is named in a note or refusal',
  { tags: 'long' },
  async (path, value) => {
    const holds = fc.property(
      fc.oneof(...bases.map((some) => fc.constantFrom(...some))),
      async (drawn) => {
        // Rare evaluations send so little that `sparing` leaves none out.
        const base = path === 'evaluateAveraged' ? { ...drawn, evaluateEvery: 1 } : drawn
        const before = resolveConfig(base)
        const { config, notes, issues } = tryResolveConfig(
          { ...base, [path]: value },
          { isSimulated: true },
        )
        if (
          before.values[path] === value ||
          issues.length > 0 ||
          notes.some(({ text }) => text.includes(toSettingName(path)))
        )
          return
        const links = path === 'evaluateAveraged' ? {} : undefined
        if (!known.has(base)) known.set(base, trained(before.config, links))
        expect((await trained(config, links)).events === (await known.get(base))?.events).toBe(
          false,
        )
      },
    )
    await fc.assert(holds, { numRuns: 4, endOnFailure: true })
  },
)

it.each([
  ['gt-muon', 'gt-dsgd'],
  ['d-muon', 'dmsgd'],
])('%s is %s with Muon, bitwise', { tags: 'long' }, async (preset, algorithm) => {
  const hashOf = async (chosen: object) =>
    (await trained(resolveConfig({ ...small, valueBits: 2, ...chosen }).config)).hash
  expect(await hashOf({ algorithm, optimizer: { id: 'muon', matrixBeta: 0.8 } })).toBe(
    await hashOf({ algorithm: preset }),
  )
})

it.each(['adamw', 'muon'])(
  '%s leaves constant tensors as they are, which shrink in version 6',
  { tags: 'long' },
  async (optimizer) => {
    const { config } = resolveConfig({
      ...small,
      layers: undefined,
      model: 'fast-narrow-bn',
      algorithm: 'fedavg',
      optimizer,
      workers: 1,
      steps: 2,
    })
    const { weights } = await trained(config)
    const scales = buildBaseModel(config).parameters.flatMap(({ rate, offset, size }) =>
      rate === 0 ? [...weights.subarray(offset, offset + size)] : [],
    )
    expect(new Set(scales)).toEqual(new Set([1]))
  },
)
