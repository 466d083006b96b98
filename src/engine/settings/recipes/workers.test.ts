import { describe, expect, it } from 'vitest'
import { algorithms } from '../../algorithms/index.ts'
import { migrateSettings } from '../migrate.ts'
import { listNoteTexts, resolveConfig, tryResolveConfig } from '../resolve.ts'
import { toStoredConfig } from '../stored.ts'

const main = { recipe: 'cifar10-resnet20', workers: 16 }
const today = {
  batchSize: 16,
  topology: 'kautz',
  algorithm: { beta: 0.9 },
  learningRate: 0.013,
}
const notesOf = (settings: object) => listNoteTexts(resolveConfig({ ...main, ...settings }).notes)

describe('a recipe that adapts to the number of workers', () => {
  it('reports the origin of the adapted values', () => {
    const origins = { batchSize: 'workers', topology: 'workers', 'algorithm.beta': 'workers' }
    expect(resolveConfig(main)).toMatchObject({ config: today, origins, notes: [] })
    expect(Object.values(resolveConfig({ ...main, workers: 4 }).origins)).not.toContain('workers')
  })

  it.each(['cifar10-resnet20', 'cifar10-vit', 'cifar10-lora'])(
    '%s keeps most of its steps with as many workers as a classroom has',
    (recipe) => {
      const { steps } = resolveConfig({ recipe }).config
      for (let workers = 5; workers <= 30; workers++) {
        const { config, notes } = resolveConfig({ recipe, workers })
        expect(config.steps / steps, `${workers} workers`).toBeGreaterThan(0.4)
        expect(notes).toEqual([])
      }
    },
  )

  it('keeps all steps of a short run', () => {
    const short = { recipe: 'cifar10-vit', epochs: 0.4 }
    const { steps, learningRate } = resolveConfig(short).config
    expect(resolveConfig({ ...short, workers: 16 }).config).toMatchObject({
      batchSize: 48,
      steps,
      learningRate,
    })
  })

  it('ResNet20’s short run has half the global batch, and no full run uploads 1,000 MB', () => {
    const short = { recipe: main.recipe, epochs: 0.7 }
    expect(resolveConfig(short).config).toMatchObject({ batchSize: 32, freezeBatchNorm: 0.5 })
    expect(resolveConfig({ ...short, workers: 10 }).config).toMatchObject({
      batchSize: 12,
      steps: 291,
    })
    expect(resolveConfig({ ...short, algorithm: 'd-sum' }).config.batchSize).toBe(16)
    const bytesPerStep = 3 * 198_100
    for (let workers = 5; workers <= 16; workers++)
      expect(resolveConfig({ ...main, workers }).config.steps * bytesPerStep).toBeLessThan(1e9)
  })

  it('gives 30 workers a larger global batch in the full run, to save steps', () => {
    const inClass = resolveConfig({ ...main, workers: 30 }).config
    expect(inClass).toMatchObject({ batchSize: 16, steps: 728, learningRate: 0.021 })
  })

  it('refuses nothing that it would allow with the settings of four workers', {
    tags: 'long',
  }, () => {
    const others = [
      { participation: 0.5 },
      { dropRate: 0.1 },
      { robustAggregation: 'median' },
      { secureAggregation: true },
      { clients: 100 },
    ]
    const unadapted = { batchSize: 64, batchSizes: 'equal', topology: 'ring' }
    for (const { id } of algorithms)
      for (const other of [{}, ...others]) {
        const chosen = { ...main, ...other, 'algorithm.id': id }
        if (tryResolveConfig({ ...chosen, ...unadapted }).issues.length === 0)
          expect(tryResolveConfig(chosen).issues, JSON.stringify(chosen)).toEqual([])
      }
  })

  it('adapts only once if a run’s stored configuration is given with its recipe', () => {
    const { config } = resolveConfig(main)
    const file = migrateSettings(toStoredConfig(config))
    expect(resolveConfig({ recipe: main.recipe }, { file }).config).toEqual(config)
  })
})

describe('a choice that scales badly with the workers', () => {
  it('is kept, with a warning that names cause and remedy', () => {
    expect(resolveConfig({ ...main, topology: 'ring', batchSize: 64 }).config).toMatchObject({
      topology: 'ring',
      batchSize: 64,
    })
    expect(notesOf({ topology: 'ring', batchSize: 64, epochs: 7 })).toEqual([
      expect.stringMatching(
        /^topology ring: 16 workers mix slowly.*gap 0\.051.*Take topology kautz/,
      ),
      expect.stringMatching(/^batchSize 64: .*only 336 steps.*Take batchSize 16/),
    ])
    expect(notesOf({ topology: 'one-peer-exponential' })).toEqual([
      expect.stringContaining('a single neighbor'),
    ])
  })

  it.each([
    { topology: 'exponential' },
    { topology: 'torus', workers: 17 },
    { batchSize: 64, steps: 1_000 },
  ])('is not reported for %o', (settings) => {
    expect(notesOf(settings)).toEqual([])
  })
})

describe('a graph that mixes slowly', () => {
  const momentumOf = (settings: object) =>
    resolveConfig({ ...main, topology: 'ring', ...settings }).config.gossipMomentum

  it.each([
    [4, 0],
    [6, 0],
    [8, 0.31],
    [16, 0.6],
    [30, 0.77],
  ])('a ring of %i gets a gossip momentum of %f', (workers, momentum) => {
    expect(momentumOf({ workers })).toBe(momentum)
  })

  it.each(['d-sum', 'gt-dsum'])('gives %s the same momentum as GT-Muon', (algorithm) => {
    expect(momentumOf({ algorithm })).toBe(0.6)
  })

  it.each([{ participation: 0.5 }, { dropRate: 0.1 }, { robustAggregation: 'median' }])(
    'gets no momentum with %o, where the mixing matrix changes',
    (settings) => expect(momentumOf(settings)).toBe(0),
  )

  it('leaves the momentum out where it would diverge, and says so', () => {
    expect(momentumOf({ valueBits: 2 })).toBe(0)
    expect(notesOf({ topology: 'ring', valueBits: 2 })).toContainEqual(
      expect.stringContaining('gossipMomentum is left out'),
    )
  })

  it('refuses nothing for its momentum', { tags: 'long' }, () => {
    for (const { id } of algorithms)
      for (const other of [{}, { participation: 0.5 }, { dropRate: 0.1 }, { maxStaleness: 2 }]) {
        const chosen = { ...main, ...other, topology: 'ring', 'algorithm.id': id }
        if (tryResolveConfig({ ...chosen, gossipMomentum: 0 }).issues.length === 0)
          expect(tryResolveConfig(chosen).issues, JSON.stringify(chosen)).toEqual([])
      }
  })
})

describe('centered filters', () => {
  const standardizationOf = (settings: object) =>
    resolveConfig({ recipe: main.recipe, ...settings }).config.weightStandardization

  it('are for the full run on CIFAR-10', () => {
    expect(standardizationOf({})).toBe('center')
    expect(standardizationOf({ epochs: 0.7 })).toBe('none')
    expect(standardizationOf({ recipe: 'cifar100-resnet20' })).toBe('none')
  })

  it.each([10, 11])('are not for a link of version %i, which keeps its run', (version) => {
    const open = (settings: object) =>
      resolveConfig({}, { file: migrateSettings({ version, recipe: main.recipe, ...settings }) })
        .config
    expect(open({})).toMatchObject({ weightStandardization: 'none', algorithm: { beta: 0.8 } })
    expect(open({ workers: 16, topology: 'ring' })).toMatchObject({
      weightStandardization: 'none',
      gossipMomentum: 0,
      algorithm: { beta: 0.9 },
    })
  })

  it('do not change a trained model', () => {
    const detectedValues = { parent: '{"dataset":"cifar10","heldOutImages":0}' }
    const { config } = resolveConfig({ recipe: main.recipe }, { detectedValues })
    expect(config.weightStandardization).toBe('none')
  })
})
