import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ConfigError } from './errors.ts'
import { parseRunConfig } from './resolve.ts'

const issuesOf = (input: unknown) => {
  try {
    parseRunConfig(input)
  } catch (error) {
    if (error instanceof ConfigError) return error.issues
    throw error
  }
  return []
}

describe('parseRunConfig', () => {
  it('fills in defaults, also those of the chosen algorithm', () => {
    const config = parseRunConfig({ algorithm: { id: 'dmsgd' } })
    expect(config).toMatchObject({
      dataset: 'shapes10',
      model: 'cnn-tiny',
      algorithm: { id: 'dmsgd', beta: 0.9, nesterov: false },
    })
    expect(JSON.stringify(parseRunConfig(config))).toBe(JSON.stringify(config))
  })

  it.each([
    [{ alpha: 0 }, 'alpha', /got 0; .*>=0.001/],
    [{ model: 'vgg' }, 'model', /got "vgg"; allowed: cnn-tiny, cnn, resnet20-gn.*gpt-small$/],
    [
      { model: 'resnet' },
      'model',
      /\. Did you mean resnet20-gn or resnet20-bn or resnet20-evonorm\?$/,
    ],
    [{ steps: 1.5 }, 'steps', /got 1.5/],
    [{ algorithm: { id: 'adam' } }, 'algorithm.id', /got "adam"; allowed: d-sum, /],
    [{ algorithm: { id: 'gmcplus' } }, 'algorithm.id', /, own-rule\. Did you mean gmc-plus\?$/],
    [
      { compressor: { id: 'topk' } },
      'compressor.id',
      /got "topk"; allowed: top-k, .*identity, low-rank\. Did you mean top-k\?$/,
    ],
    [{ algorithm: { id: 'd-sum', beta: 1 } }, 'algorithm.beta', /got 1; .*<1/],
    [
      { algorithm: { id: 'd-psgd', beta: 0.9 } },
      'algorithm.beta',
      /^got 0.9, but algorithm d-psgd has no such hyperparameter; it has none/,
    ],
    [
      { maxStaleness: 2, algorithm: { id: 'gt-dsum' } },
      'maxStaleness',
      /^got 2, but algorithm gt-dsum needs .* d-sum, .*; allowed: 0$/,
    ],
    [
      { maxStaleness: 2, topology: 'random-matching' },
      'maxStaleness',
      /^got 2; allowed: 0 on random-matching, where/,
    ],
    [
      { optimizer: { id: 'adam' } },
      'optimizer.id',
      /^got adam, but algorithm d-sum .*fedavg.*; allowed: sgd$/,
    ],
    [
      { optimizer: { id: 'rmsprop' } },
      'optimizer.id',
      /^got "rmsprop"; allowed: sgd, momentum, adam, adamw, muon, muon-sgd$/,
    ],
    [
      { optimizer: { id: 'adam', epsilon: 0 }, algorithm: { id: 'fedavg' } },
      'optimizer.epsilon',
      /^got 0; .*>0/,
    ],
    [
      { privacy: { id: 'secure' } },
      'privacy.id',
      /^got "secure"; allowed: none, secure-aggregation, dp, secure-aggregation-and-dp\. Did you mean/,
    ],
    [
      { resetCompressor: { id: 'none' } },
      'resetCompressor.id',
      /^got "none"; allowed: matching, top-k, /,
    ],
    [{ colour: 'red' }, 'colour', /^unknown field$/],
    [{ topolgy: 'ring' }, 'topolgy', /^unknown field\. Did you mean topology\?$/],
    [
      { workers: 8, attack: 'nan', attackers: 4 },
      'attackers',
      /fewer than half of the 8 workers, so at most 3/,
    ],
    [{ workers: 2, attack: 'nan' }, 'attackers', /an attack takes at least 3/],
    [
      { algorithm: { id: 'gmc' }, robustAggregation: 'median', aggregation: 'ring' },
      'aggregation',
      /all-gather, server/,
    ],
    [
      { algorithm: { id: 'choco-sgd' }, robustAggregation: 'median' },
      'robustAggregation',
      /allowed with CHOCO-SGD: none/,
    ],
    [
      { topology: 'star', robustAggregation: 'clipping' },
      'topology',
      /ring, complete, torus, exponential/,
    ],
    [{ algorithm: { id: 'local' }, attack: 'zeros' }, 'attack', /nobody sends anything/],
    [
      { algorithm: { id: 'fedavg', localSteps: 1 }, speedRatio: 3 },
      'speedRatio',
      /^got 3; allowed: 1 with a single local step/,
    ],
    [
      { heldOutImages: 200, trainImages: 300 },
      'heldOutImages',
      /^got 200; allowed: at most half of the 300/,
    ],
    [
      { epochs: 5_000, batchSize: 1, workers: 1 },
      'epochs',
      /^got 5000; these are 50000000 steps, and at most 1000000/,
    ],
    [
      { dropRate: 0.1, algorithm: { id: 'gmc' } },
      'dropRate',
      /^got 0.1, but algorithm gmc does not gossip; allowed: 0/,
    ],
    [
      { dropRate: 0.1, algorithm: { id: 'choco-sgd' } },
      'dropRate',
      /^got 0.1, but algorithm choco-sgd keeps copies/,
    ],
    [
      { dataset: 'speeches', model: 'cnn' },
      'model',
      /^got "cnn"; allowed with text: gpt-tiny, gpt-small\. cnn learns from images$/,
    ],
    [
      { model: 'gpt-tiny' },
      'model',
      /^got "gpt-tiny"; allowed with images: cnn-tiny, .* gpt-tiny learns from text$/,
    ],
    [
      { dataset: 'speeches', featureSkew: 'blur' },
      'featureSkew',
      /^got blur, but .*; allowed: none/,
    ],
    [{ canary: 'My code is 4711' }, 'canary', /^got My code is 4711, but .*; allowed: none/],
    [
      { dataset: 'own-texts', canary: 'My code is 4711' },
      'canary',
      /^got My code is 4711, but .*; allowed: none/,
    ],
    [
      { dataset: 'speeches', canary: 'My code' },
      'canary',
      /^got "My code"; allowed: none, or a sentence with one code/,
    ],
    [
      { dataset: 'speeches', attack: 'label-flip' },
      'attack',
      /^got "label-flip"; allowed with speeches: all but label-flip/,
    ],
    [null, 'configuration', /got null/],
  ])('names field, value and what is allowed: %j', (input, field, message) => {
    expect(issuesOf(input)).toEqual([{ field, message: expect.stringMatching(message) }])
  })

  it('takes the tiny GPT for text', () => {
    expect(parseRunConfig({ dataset: 'speeches', partition: 'owners' }).model).toBe('gpt-tiny')
    expect(parseRunConfig({ dataset: 'speeches', model: 'gpt-small' }).model).toBe('gpt-small')
  })

  it('turns epochs into steps, by the batches in a shard', () => {
    const settings = { trainImages: 1_000, heldOutImages: 100, workers: 4, batchSize: 32 }
    const config = parseRunConfig({ ...settings, epochs: 3, steps: 5 })
    expect(config.steps, '900 images are 225 for each worker, and these are 7 batches').toBe(21)
    expect(parseRunConfig(config)).toEqual(config)
    expect(parseRunConfig({ ...config, workers: 2 }).steps).toBe(42)
    expect(parseRunConfig({ ...settings, epochs: 0.5 }).steps).toBe(4)
  })

  it('names every field that is wrong', () => {
    expect(issuesOf({ alpha: -1, workers: 0, seed: 'x' }).map((issue) => issue.field)).toEqual([
      'alpha',
      'workers',
      'seed',
    ])
  })

  it('throws only ConfigError for any input', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.anything(),
          fc.dictionary(
            fc.constantFrom('alpha', 'steps', 'algorithm', 'model', 'x'),
            fc.anything(),
          ),
        ),
        (input) => {
          expect(() => issuesOf(input)).not.toThrow()
        },
      ),
    )
  })
})
