import { beforeAll, describe, expect, it } from 'vitest'
import {
  type Backend,
  chooseBackend,
  describeSentVectors,
  findAlgorithm,
  openBackend,
  type RunConfigInput,
  resolveConfig,
} from '../../engine/index.ts'
import { batchNormSettings, createSmallRunConfig } from '../gpu/small-run.fixture.ts'
import { simulate } from './simulation.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const typed = (rule: string) => ({ id: 'own-rule', rule }) as const
const GOSSIP = 'x = mix(x - eta g)'
const LOCAL_SGD = 'x = x - eta g\nevery 2 steps: x = average(x)'
const fourBits = { compressUpdates: true, compressor: { id: 'identity' }, valueBits: 4 } as const
const topK = { compressUpdates: true, compressor: { id: 'top-k', ratio: 0.1 } } as const
const bothWays = { ...topK, aggregation: 'server', compressDownlink: true } as const

async function train(input: RunConfigInput) {
  let model: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'small',
    config: createSmallRunConfig({
      ...batchNormSettings,
      workers: 4,
      steps: 6,
      learningRate: 0.02,
      ...input,
    }),
    backend,
    onInsight(insight) {
      if (insight.type === 'models') model = insight.own
    },
  })
  expect(summary.status).toBe('finished')
  const { consensusDistance, parametersSha256, sentBytes } = summary
  const trackerBytes = sentBytes.byKind.tracker
  return {
    model,
    consensusDistance,
    parametersSha256,
    trackerBytes,
    payloads: summary.workers.map(({ sentBytes }) => sentBytes.payload),
  }
}

describe('a compressed rule has the model and the bytes of the algorithm that it spells out', () => {
  it.each<[string, RunConfigInput['algorithm'], RunConfigInput]>([
    [GOSSIP, { id: 'd-psgd' }, fourBits],
    [GOSSIP, { id: 'd-psgd' }, { ...topK, topology: 'base-2' }],
    [LOCAL_SGD, { id: 'fedavg', localSteps: 2 }, fourBits],
    [LOCAL_SGD, { id: 'fedavg', localSteps: 2 }, bothWays],
    [
      'u = 0.9 u + g\nx = x - eta u\nevery 2 steps: u = average(u), x = average(x)',
      { id: 'pr-sgd-m', localSteps: 2, beta: 0.9 },
      topK,
    ],
    ['m = 0.9 m + average(g)\nx = x - eta m', { id: 'dmsgd', beta: 0.9 }, topK],
  ])('%j is %j with %j', async (rule, algorithm, compression) => {
    const compressed = await train({ algorithm: typed(rule), ...compression })
    expect(compressed).toEqual(await train({ algorithm, ...compression }))
    const dense = await train({ algorithm: typed(rule), aggregation: compression.aggregation })
    expect(compressed.payloads[1]).toBeLessThan(dense.payloads[1] / 2)
  })
})

it.each([
  'm = mix(0.9 m + g)\nx = mix(x - eta m)',
  'a = mix(g), b = mix(0.5 b + g), c = mix(0.9 c + g)\nx = mix(x) - eta (a + b + c) / 3',
  'x = x - eta g\nevery 2 steps: u = 0.5 u + x_start - average(x), x = x_start - u',
])('a compressor that keeps everything does not change %j', async (rule) => {
  const algorithm = typed(rule)
  const dense = await train({ algorithm })
  const { model } = await train({ algorithm, ...fourBits, valueBits: 32 })
  const squaredDistance = model.reduce((sum, value, k) => sum + (value - dense.model[k]) ** 2, 0)
  expect(Math.sqrt(squaredDistance)).toBeLessThan(1e-4)
})

describe('the compression of a recipe', () => {
  const resolveRule = (rule: string) =>
    resolveConfig({ recipe: 'cifar10-resnet20', algorithm: typed(rule) })

  it.each([GOSSIP, LOCAL_SGD])('applies to %j', (rule) => {
    const { config, notes } = resolveRule(rule)
    expect(config).toMatchObject(fourBits)
    expect(notes).toEqual([])
  })

  it.each([
    ['x = x - eta average(compress(g))', 'calls compress() itself'],
    ['x = mix(mix(x - eta g))', 'in more than one place'],
    ['x = average(x) - eta g', 'different models'],
    ['x = x - eta (g + average(g))\nevery 4 steps: x = average(x)', 'different models'],
    ['x = average(x - eta g) - eta b\nb = a\na = g', 'different models'],
    [
      'x = mix(x) - eta (mix(g) + mix(2 g) + mix(3 g) + mix(4 g))',
      'more than three vectors besides its model',
    ],
  ])('is left out of %j, with the reason', (rule, reason) => {
    const { config, notes } = resolveRule(rule)
    expect(findAlgorithm(config.algorithm)?.compressible).toBeUndefined()
    expect(config).toMatchObject({ compressUpdates: false, valueBits: 32 })
    expect(notes).toHaveLength(1)
    expect(notes[0].text).toMatch(/^The recipe’s compression is left out/)
    expect(notes[0].text).toContain(reason)
  })
})

describe('a variant of one’s own', () => {
  const TRACKING = 'v = v + g - g_before\nx = mix(x - eta v)\nv = mix(v)'
  const GT_MUON = 'v = mix(v + g - g_before)\nx = mix(x)\nx = x - eta muon(v)'

  it.each([
    ['gt-muon', GT_MUON, {}],
    ['gt-muon', GT_MUON, fourBits],
    ['gt-muon', GT_MUON, topK],
    ['gt-muon', GT_MUON, { compressUpdates: true, compressor: { id: 'low-rank' } }],
    ['d-muon', 'x = x - eta muon(average(g))', { calibrationImages: 8 }],
    ['gt-dsgd', TRACKING, topK],
  ] as const)('follows the built-in %s (%#)', async (id, rule, compression) => {
    const settings = { weightDecay: 0.01, ...compression }
    const builtIn = await train({ ...settings, algorithm: { id } })
    const own = await train({ ...settings, algorithm: typed(rule) })
    expect(
      Math.max(...own.model.map((value, k) => Math.abs(value - builtIn.model[k]))),
    ).toBeLessThan(1e-6)
    expect(own.payloads).toEqual(builtIn.payloads)
  })

  it('is compressed alike however it is spelled, and a dry run says how', async () => {
    const [plain, spelled] = [
      'y = mix(y + g - g_before)',
      'm = 0 m + g\ny = mix(y + m - m_before)',
    ].map((lines) => ({ algorithm: typed(`${lines}\nx = mix(x - eta y)`), ...fourBits }))
    expect(await train(spelled)).toEqual(await train(plain))
    expect(describeSentVectors(resolveConfig(spelled).config)).toEqual([
      'mixes y every step: role tracker, 4 bits, error feedback',
      'mixes x every step: role model, 1 bit, public copies',
    ])
  })

  it('follows the built-in Adam', async () => {
    const rule = `m = 0.9 m + 0.1 g, v = beta v + (1 - beta) g^2, alpha = 0.9, beta = 0.999
      x = mix(x - eta (m / (1 - alpha^t)) / (sqrt(v / (1 - beta^t)) + 0.01))`
    const settings = { weightDecay: 0, learningRate: 0.001, biasRate: 1, steps: 3 }
    const own = await train({ ...settings, algorithm: typed(rule) })
    const builtIn = await train({
      ...settings,
      algorithm: { id: 'd-psgd' },
      optimizer: { id: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 0.01 },
    })
    expect(Math.max(...own.model.map((x, k) => Math.abs(x - builtIn.model[k])))).toBeLessThan(1e-6)
  })

  it('gets the hyperparameters that a recipe has for GT-Muon', () => {
    const resolve = (algorithm: object) => ({
      ...resolveConfig({ recipe: 'cifar10-resnet20', algorithm }).config,
      algorithm: null,
    })
    expect(resolve(typed(GT_MUON))).toEqual(resolve({ id: 'gt-muon' }))
  })

  it('gossips with top-k, and averages exactly every K steps', async () => {
    const rule = `${TRACKING}\nevery 3 steps: x = average(x)`
    const [averaging, gossiping] = [
      await train({ ...topK, algorithm: typed(rule) }),
      await train({ ...topK, algorithm: typed(TRACKING) }),
    ]
    expect(averaging.consensusDistance).toBeLessThan(1e-6)
    expect(gossiping.consensusDistance).toBeGreaterThan(1e-3)
    expect(averaging.trackerBytes).toBeCloseTo(gossiping.trackerBytes, -3)
  })

  it('counts its steps from 1, unless it has a `t` of its own', async () => {
    const hashOf = async (rule: string, steps: number) =>
      (await train({ algorithm: typed(rule), steps })).parametersSha256
    const decaying = 'x = mix(x - (eta / t) g)'
    expect(await hashOf(decaying, 1)).toBe(await hashOf(GOSSIP, 1))
    expect(await hashOf(decaying, 2)).not.toBe(await hashOf(GOSSIP, 2))
    expect(await hashOf(`${decaying}\nt = 1`, 2)).toBe(await hashOf(GOSSIP, 2))
  })

  it('refuses a second Muon, and a momentum of 1', () => {
    const resolve = (rule: string) => () => resolveConfig({ algorithm: typed(rule) })
    expect(resolve('x = x - eta muon(g) - eta muon(2 g)')).toThrow('calls “muon” once')
    expect(resolve('x = x - eta muon(g)\nmuonBeta = 1')).toThrow('from 0 to below 1')
  })
})
