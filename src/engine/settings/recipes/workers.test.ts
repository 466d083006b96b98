import { describe, expect, it } from 'vitest'
import { algorithms } from '../../algorithms/index.ts'
import { listNoteTexts, parseRunConfig, resolveConfig, tryResolveConfig } from '../resolve.ts'
import { resolveScripted, resolveStored, toStoredConfig } from '../stored.ts'

const main = { recipe: 'cifar10-resnet20', workers: 16 }
const today = {
  batchSize: 16,
  topology: 'kautz',
  algorithm: { beta: 0.9 },
  trainerVersion: 9,
  learningRate: 0.013,
  drawVersion: 6,
}
const before = {
  batchSize: 64,
  topology: 'ring',
  algorithm: { beta: 0.8 },
  trainerVersion: 7,
  learningRate: 0.015,
  steps: 336,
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

  it('version 8 keeps the larger batches of its full run', () => {
    expect(resolveConfig(main, { version: 8 }).config).toMatchObject({
      batchSize: 24,
      learningRate: 0.018,
    })
  })

  it('gives 30 workers a larger global batch in the full run, to save steps', () => {
    const inClass = resolveConfig({ ...main, workers: 30 }).config
    expect(inClass).toMatchObject({ batchSize: 16, steps: 728, learningRate: 0.021 })
  })

  it('refuses nothing that version 7 allowed', { tags: 'long' }, () => {
    const others = [
      { participation: 0.5 },
      { dropRate: 0.1 },
      { robustAggregation: 'median' },
      { secureAggregation: true },
      { clients: 100 },
    ]
    for (const { id } of algorithms)
      for (const other of [{}, ...others]) {
        const chosen = { ...main, ...other, 'algorithm.id': id }
        if (tryResolveConfig(chosen, { version: 7 }).issues.length === 0)
          expect(tryResolveConfig(chosen).issues, JSON.stringify(chosen)).toEqual([])
      }
  })

  it('adapts only once if a run’s stored configuration is given with its recipe', () => {
    const { config } = resolveConfig(main)
    const file = resolveStored(toStoredConfig(config), { frontEnd: 'file' })
    expect(file.version).toBe(10)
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

describe('version 7 does not adapt to the workers', () => {
  it('as a flag, and as a whole configuration', () => {
    const { config } = resolveConfig(main, { version: 7 })
    expect(config).toMatchObject(before)
    expect(toStoredConfig(config).version).toBe(7)
    expect(parseRunConfig(config)).toEqual(config)
    expect(resolveConfig({}, { file: resolveStored(toStoredConfig(config)) }).config).toEqual(
      config,
    )
  })

  it.each([{ version: 7 }, {}])('in a partial file: %o', (version) => {
    const file = resolveStored({ ...version, recipe: main.recipe }, { frontEnd: 'file' })
    const { config, notes } = resolveConfig({ workers: 16 }, { file, frontEnd: 'flags' })
    expect(config).toMatchObject(before)
    expect(notes.map(({ field }) => field)).toEqual([
      ...('version' in version ? [] : ['version']),
      'topology',
      'batchSize',
    ])
  })

  it('but a script that names no version gets the current recipe', () => {
    expect(resolveScripted(main, {}).config).toMatchObject(today)
  })
})

it('version 8 resolves to the same runs as before', () => {
  const inVersion8 = (settings: object) => resolveConfig(settings, { version: 8 }).config
  expect(inVersion8(main)).toMatchObject({
    batchSize: 24,
    learningRate: 0.018,
    drawVersion: 5,
    splitLocalTests: false,
  })
  expect(toStoredConfig(inVersion8(main)).version).toBe(8)
  expect(inVersion8({ recipe: main.recipe, epochs: 0.7 })).toMatchObject({
    batchSize: 64,
    learningRate: 0.015,
    freezeBatchNorm: 0.75,
  })
  expect(inVersion8({ recipe: 'cifar10-lora' }).testImages).toBe(10_000)
})

it('a stored configuration with quick evaluations keeps its trainer when flags repeat it', () => {
  const { config } = resolveConfig(main, { version: 9 })
  expect(config).toMatchObject({ quickEvaluations: true, trainerVersion: 8 })
  const file = resolveStored(toStoredConfig(config), { frontEnd: 'file' })
  expect(resolveConfig({}, { file, frontEnd: 'flags' }).config).toEqual(config)
})
