import { describe, expect, it } from 'vitest'
import { algorithms } from '../../algorithms/index.ts'
import { parseRunConfig, resolve, textsOf, tryResolve } from '../resolve.ts'
import { resolveScripted, resolveStored, storedConfig } from '../versions/stored.ts'

const main = { recipe: 'cifar10-resnet20', workers: 16 }
const today = {
  batchSize: 16,
  topology: 'kautz',
  algorithm: { beta: 0.9 },
  trainerVersion: 8,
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
const notesOf = (settings: object) => textsOf(resolve({ ...main, ...settings }).notes)

describe('a recipe follows the number of workers', () => {
  it('and says so', () => {
    const origins = { batchSize: 'workers', topology: 'workers', 'algorithm.beta': 'workers' }
    expect(resolve(main)).toMatchObject({ config: today, origins, notes: [] })
    expect(Object.values(resolve({ ...main, workers: 4 }).origins)).not.toContain('workers')
  })

  it.each(['cifar10-resnet20', 'cifar10-vit', 'cifar10-lora'])(
    '%s keeps most of its steps up to a class',
    (recipe) => {
      const { steps } = resolve({ recipe }).config
      for (let workers = 5; workers <= 30; workers++) {
        const { config, notes } = resolve({ recipe, workers })
        expect(config.steps / steps, `${workers} workers`).toBeGreaterThan(0.4)
        expect(notes).toEqual([])
      }
    },
  )

  it('and a short run keeps all of its steps', () => {
    const short = { recipe: 'cifar10-vit', epochs: 0.4 }
    const { steps, learningRate } = resolve(short).config
    expect(resolve({ ...short, workers: 16 }).config).toMatchObject({
      batchSize: 48,
      steps,
      learningRate,
    })
  })

  it('ResNet20’s short run has half the global batch, and no full run uploads 1,000 MB', () => {
    const short = { recipe: main.recipe, epochs: 0.7 }
    expect(resolve(short).config).toMatchObject({ batchSize: 32, freezeBatchNorm: 0.5 })
    expect(resolve({ ...short, workers: 10 }).config).toMatchObject({ batchSize: 12, steps: 291 })
    expect(resolve({ ...short, algorithm: 'd-sum' }).config.batchSize).toBe(16)
    const bytesPerStep = 3 * 198_100
    for (let workers = 5; workers <= 16; workers++)
      expect(resolve({ ...main, workers }).config.steps * bytesPerStep).toBeLessThan(1e9)
  })

  it('version 8 keeps the larger batches of its full run', () => {
    expect(resolve(main, { version: 8 }).config).toMatchObject({
      batchSize: 24,
      learningRate: 0.018,
    })
  })

  it('a class of 30 has larger batches in the full run, to save steps', () => {
    const inClass = resolve({ ...main, workers: 30 }).config
    expect(inClass).toMatchObject({ batchSize: 16, steps: 728, learningRate: 0.021 })
  })

  it('without refusing anything that version 7 allowed', { tags: 'long' }, () => {
    const others = [
      { participation: 0.5 },
      { dropRate: 0.1 },
      { defence: 'median' },
      { secureAggregation: true },
      { clients: 100 },
    ]
    for (const { id } of algorithms)
      for (const other of [{}, ...others]) {
        const chosen = { ...main, ...other, 'algorithm.id': id }
        if (tryResolve(chosen, { version: 7 }).issues.length === 0)
          expect(tryResolve(chosen).issues, JSON.stringify(chosen)).toEqual([])
      }
  })

  it('only once, if a run’s own file is given with its recipe', () => {
    const { config } = resolve(main)
    const file = resolveStored(storedConfig(config), { frontEnd: 'file' })
    expect(file.version).toBe(9)
    expect(resolve({ recipe: main.recipe }, { file }).config).toEqual(config)
  })
})

describe('a choice under which it learns badly', () => {
  it('is kept, with its cause and its cure', () => {
    expect(resolve({ ...main, topology: 'ring', batchSize: 64 }).config).toMatchObject({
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
  ])('is not %o', (settings) => {
    expect(notesOf(settings)).toEqual([])
  })
})

describe('version 7 keeps its run', () => {
  it('as a flag, and as a whole configuration', () => {
    const { config } = resolve(main, { version: 7 })
    expect(config).toMatchObject(before)
    expect(storedConfig(config).version).toBe(7)
    expect(parseRunConfig(config)).toEqual(config)
    expect(resolve({}, { file: resolveStored(storedConfig(config)) }).config).toEqual(config)
  })

  it.each([{ version: 7 }, {}])('in a file that leaves settings open: %o', (version) => {
    const file = resolveStored({ ...version, recipe: main.recipe }, { frontEnd: 'file' })
    const { config, notes } = resolve({ workers: 16 }, { file, frontEnd: 'flags' })
    expect(config).toMatchObject(before)
    expect(notes.map(({ field }) => field)).toEqual([
      ...('version' in version ? [] : ['version']),
      'topology',
      'batchSize',
    ])
  })

  it('but a script that names no version starts a new one', () => {
    expect(resolveScripted(main, {}).config).toMatchObject(today)
  })
})

it('version 8 keeps its runs', () => {
  const inVersion8 = (settings: object) => resolve(settings, { version: 8 }).config
  expect(inVersion8(main)).toMatchObject({
    batchSize: 24,
    learningRate: 0.018,
    drawVersion: 5,
    splitLocalTests: false,
  })
  expect(storedConfig(inVersion8(main)).version).toBe(8)
  expect(inVersion8({ recipe: main.recipe, epochs: 0.7 })).toMatchObject({
    batchSize: 64,
    learningRate: 0.015,
    freezeBatchNorm: 0.75,
  })
  expect(inVersion8({ recipe: 'cifar10-lora' }).testImages).toBe(10_000)
})
