import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Command } from 'commander'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { parseRunConfig, type RunConfig } from '../../engine/index.ts'
import { readRecordFile } from '../../extras/experiments/commands/records.ts'
import { checkDraft } from '../../library/index.ts'
import { applyHelpStyle } from '../help/help-style.ts'
import { addConfigFlags, refuseChangesToResumedRun, resolveFlags } from './config-flags.ts'

async function parse(...args: string[]): Promise<RunConfig> {
  const command = addConfigFlags(
    new Command('run').exitOverride().configureOutput({ writeErr: () => {} }),
  )
  command.parse(args, { from: 'user' })
  return (await resolveFlags(command.opts())).config
}

describe('flags', () => {
  it('are the fields of the schema in kebab case, defaults included', async () => {
    expect(await parse()).toMatchObject({
      dataset: 'shapes10',
      algorithm: { id: 'd-sum', localSteps: 4 },
    })
    const args =
      '--workers 8 --dataset cifar10 --alpha 0.1 --algorithm d-sum --local-steps 4 --mix-momentum --augment false --s 0.5 --seed 7'
    expect(await parse(...args.split(' '))).toMatchObject({
      workers: 8,
      dataset: 'cifar10',
      alpha: 0.1,
      algorithm: { id: 'd-sum', localSteps: 4, mixMomentum: true, s: 0.5 },
      augment: false,
      seed: 7,
    })
  })

  it('take the model’s recipe and say so, unless a recipe is named', async () => {
    const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const vit = (...args: string[]) => parse('--dataset', 'cifar10', '--model', 'vit', ...args)
    expect(await vit('--weight-decay', '0')).toEqual(
      parseRunConfig({ dataset: 'cifar10', model: 'vit', weightDecay: 0 }),
    )
    expect(said.mock.calls).toEqual([
      [expect.stringMatching(/^recipes set --train-images 50000 .*--schedule triangle/)],
    ])
    await vit('--recipe', 'fast')
    expect(said).toHaveBeenCalledTimes(1)
    said.mockRestore()
  })

  it('give the leaderboard’s first entry with the recipe for slow networks', async () => {
    const task =
      '--dataset cifar10 --test-images 10000 --workers 16 --alpha 0.1 --backend simd --evaluate-every 0 --own-model-tests 100'
    const { config } = await readRecordFile('records/d-muon.json')
    expect(
      await parse('--recipe', 'slow-network', ...task.split(' '), '--dirichlet-groups', 'tens'),
    ).toEqual({ ...config, evaluateBetweenRounds: true, earlierTrainer: undefined })
  })

  it('take a recipe for what they leave out', async () => {
    const fast = await parse('--recipe', 'fast', '--dataset', 'cifar10', '--steps', '16')
    expect(fast).toMatchObject({
      model: 'fast-bn',
      whitening: true,
      schedule: 'triangle',
      batchSize: 64,
      steps: 16,
    })
    const { config } = checkDraft({ dataset: 'cifar10', recipe: 'fast' })
    expect(await parse('--recipe', 'fast', '--dataset', 'cifar10')).toEqual(config)
    expect((await parse('--recipe', 'usual')).model).toBe('cnn-tiny')
    await expect(parse('--recipe', 'fats')).rejects.toThrow(/fats.*fast/)
  })

  it('take the recipe of the pretrained backbone with --start-from backbone', async () => {
    const linearProbe = await parse('--start-from', 'backbone', '--test-images', '50')
    expect(linearProbe).toMatchObject({
      startFrom: 'backbone',
      model: 'logistic',
      trainImages: 800,
      testImages: 50,
    })
    expect(await parse('--recipe', 'linear-probe', '--test-images', '50')).toEqual(linearProbe)
  })

  it('share one flag between algorithms that share a hyperparameter', async () => {
    expect((await parse('--algorithm', 'dmsgd', '--beta', '0.5')).algorithm).toEqual({
      id: 'dmsgd',
      beta: 0.5,
      nesterov: false,
    })
  })

  it('take numbers as people write them', async () => {
    const flags = [
      '--learning-rate',
      '0,005',
      '--train-images',
      '1,000',
      '--alpha',
      '1.000',
      '--workers',
      '4.000',
    ]
    expect(await parse(...flags)).toMatchObject({
      learningRate: 0.005,
      trainImages: 1_000,
      alpha: 1,
      workers: 4,
    })
  })

  it('choose the optimizer, of which sgd goes with every algorithm', async () => {
    const args = '--algorithm diloco --optimizer adamw --optimizer-beta2 0.95 --weight-decay 0.1'
    const optimizer = { id: 'adamw', beta1: 0.9, beta2: 0.95, epsilon: 1e-8 }
    expect(await parse(...args.split(' '))).toMatchObject({ optimizer, weightDecay: 0.1 })
    expect((await parse('--optimizer', 'sgd')).optimizer).toEqual({ id: 'sgd' })
  })

  it('choose a model for text, which has no image settings', async () => {
    expect((await parse('--dataset', 'speeches', '--partition', 'owners')).model).toBe('gpt-tiny')
    await expect(parse('--dataset', 'speeches', '--model', 'cnn')).rejects.toThrow(
      /^--model: got "cnn"; allowed with text/,
    )
    expect(
      (await parse(...'--dataset speeches --augment false --feature-skew none'.split(' ')))
        .featureSkew,
    ).toBe('none')
    await expect(parse('--dataset', 'speeches', '--augment', 'true')).rejects.toThrow(
      /^--augment: got true, but .* nothing is cropped or mirrored/,
    )
    await expect(parse('--dataset', 'speeches', '--feature-skew', 'blur')).rejects.toThrow(
      /^--feature-skew: got blur, but feature skew changes how images look/,
    )
  })

  it('take epochs in place of steps', async () => {
    const flags = '--train-images 1000 --workers 5 --batch-size 20'.split(' ')
    expect((await parse(...flags, '--epochs', '7')).steps).toBe(70)
    await expect(parse('--clients', '10k', '--clients-per-round', '50')).rejects.toThrow(
      /^--clients: got "10k"; allowed: whole numbers/,
    )
    await expect(parse(...flags, '--epochs', '7', '--steps', '3')).rejects.toThrow(
      /^--epochs: got 7, but --steps says already/,
    )
  })

  it('accept --start-from scratch even if no pretrained start is available', async () => {
    expect((await parse('--start-from', 'scratch')).startFrom).toBe('scratch')
    await expect(parse('--start-from', 'cifar10')).rejects.toThrow(
      '--start-from: got cifar10, but a trained model is there for own images',
    )
  })

  it.each([
    ['--workers 0', /^--workers: got 0; allowed: whole numbers, 1 to 128$/],
    ['--alpha few', /^--alpha: got "few"; allowed: numbers, 0.001 to 1,000,000/],
    ['--alpha 1,000', /^--alpha: got "1,000"; it can mean 1 or 1000, so write one of these$/],
    ['--model vgg', /model: got "vgg"; .*cnn/],
    ['--augment maybe', /^--augment: got "maybe"; allowed: true, false$/],
    ['--algorithm adam', /^--algorithm: got "adam"; allowed: d-sum/],
    ['--algorithm gmcplus --lambda 1', /, own-rule\. Did you mean gmc-plus\?$/],
    [
      '--algorithm gmc --compressor topk --compressor-ratio 1',
      /^--compressor: got "topk"; .*Did you mean top-k\?$/,
    ],
    [
      '--algorithm d-psgd --beta 0.9',
      /^--beta: got 0.9, but --algorithm d-psgd has no such hyperparameter; it has none$/,
    ],
    [
      '--algorithm cser --slow-lr 1',
      /has no such hyperparameter; it has --beta, --nesterov, --reset-interval$/,
    ],
    ['--algorithm own-rule --beta 0.5', /it has --rule, whose lines set its numbers$/],
    [
      '--algorithm gt-dsum --max-staleness 2',
      /^--max-staleness: got 2, but --algorithm gt-dsum needs the vectors of all from the same/,
    ],
    [
      '--compressor top-k',
      /^--compressor: got top-k, but --algorithm d-sum sends without compression, unless --compress-updates is set$/,
    ],
    [
      '--algorithm gmc --reset-compressor byte',
      /^--reset-compressor: got byte, but --algorithm gmc has no error reset$/,
    ],
    [
      '--optimizer adam',
      /^--optimizer: got adam, but --algorithm d-sum has a step of its own .*dmsgd.*; allowed: sgd$/,
    ],
    [
      '--algorithm fedavg --optimizer adan',
      /^--optimizer: got "adan"; allowed: sgd, momentum, adam, adamw, muon, muon-sgd\. Did you mean adam/,
    ],
    [
      '--algorithm fedavg --optimizer adam --optimizer-beta2 1',
      /^--optimizer-beta2: got 1; allowed: numbers, at least 0, below 1$/,
    ],
    [
      '--algorithm local --optimizer adam --beta 0.5',
      /^--beta: got 0.5, but --optimizer adam takes the place of the algorithm’s own/,
    ],
    ['--algorithm gmc --topology chian', /^--topology: got "chian"; .*Did you mean chain\?$/],
    [
      '--algorithm gmc --compressor sign --compressor-ratio 1',
      /^--compressor-ratio: got 1, but --compressor sign has no such/,
    ],
  ])('%s is refused, naming field, value and what is allowed', async (args, message) => {
    await expect(parse(...args.split(' '))).rejects.toThrow(message)
  })

  it('list in their help the choices, the defaults, and the algorithms that have a hyperparameter', () => {
    const help = applyHelpStyle(addConfigFlags(new Command('run')))
      .configureOutput({ getOutHelpWidth: () => 500 })
      .helpInformation()
    expect(help).toContain(
      'Who gossips with whom; kautz mixes fast with three neighbors for any number of workers; one-peer-exponential, random-matching and base-2 change every round, and base-2 reaches the exact mean in a few of them. As a flag, also a file with an edge list or a mixing matrix: ring, complete, torus, exponential, chain, star, one-peer-exponential, random-matching, base-2, kautz, own-graph (default ring)',
    )
    expect(help).toContain(
      'Random crop with padding 4 and horizontal flip; digits and your own images are only cropped: true, false (default true)',
    )
    expect(help).toMatch(/--evaluate-between-rounds .* \(default true\)/)
    expect(help).toMatch(
      /--momentum-changes <name> .*; in gt-dsum: each-step, each-round \(default each-round\)/,
    )
    expect(help).toMatch(
      /--lambda <number> .*; 0 to 10; in gmc-plus, def-a \(default 0.5; in def-a 0.3\)/,
    )
    expect(help).toMatch(
      /--optimizer-matrix-beta <number> .*; muon-sgd takes 0.6 unless given \(default 0.95\)/,
    )
    expect(help).toMatch(
      /--beta <number> .*; in most algorithms .*\(default 0.9; in gt-muon 0.8; in d-muon 0.8\)/,
    )
  })

  it('may set communication options that the algorithm ignores, as a comparison of many algorithms does', async () => {
    const config = await parse('--algorithm', 'gmc', '--topology', 'chain', '--float16')
    expect(config.algorithm.id).toBe('gmc')
  })

  it('are refused if they are unknown', async () => {
    await expect(parse('--learning-rat', '0.1')).rejects.toThrow(/unknown option/)
  })
})

it('of a run that is resumed may repeat its settings, and not change them', async () => {
  const config = parseRunConfig({ steps: 200, seed: 42 })
  await refuseChangesToResumedRun({ steps: '200', seed: '42' }, config)
  await expect(refuseChangesToResumedRun({ steps: '201', seed: '42' }, config)).rejects.toThrow(
    '--steps: got 201, but a run that is resumed keeps its settings; this one has 200',
  )
})

it('--rule takes a file or its lines, and a resumed run may name the file again', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'rule-'))
  const file = path.join(folder, 'my-method.txt')
  const rule = 'x = mix(x - eta g)'
  await writeFile(file, rule)
  const config = await parse('--rule', file)
  expect(config.algorithm).toEqual({ id: 'own-rule', rule })
  expect(await parse(`--rule=${rule}`)).toEqual(config)
  await refuseChangesToResumedRun({ rule: file }, config)
  await expect(parse('--rule', `${file}.gone`)).rejects.toThrow(
    'allowed: a file with the lines of a rule, or these lines',
  )
  await rm(folder, { recursive: true })
})

describe('--config', () => {
  let folder: string
  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-config-'))
  })
  afterAll(() => rm(folder, { recursive: true }))
  const fileOf = async (text: string | Buffer) => {
    const file = path.join(folder, 'config.json')
    await writeFile(file, text)
    return file
  }

  it('restores a run’s settings, which flags override', async () => {
    const config = await parse(
      '--algorithm',
      'd-sum',
      '--s',
      '0.5',
      '--alpha',
      '0.1',
      '--augment',
      'false',
      '--topology',
      'chain',
    )
    const file = await fileOf(JSON.stringify(config))
    expect(await parse('--config', file)).toEqual(config)
    expect(await parse('--config', file, '--alpha', '2')).toEqual({ ...config, alpha: 2 })
    expect((await parse('--config', file, '--algorithm', 'gmc')).algorithm).toEqual({
      id: 'gmc',
      beta: 0.9,
    })
  })

  it('names the file that holds no configuration, and what is wrong in it', async () => {
    await expect(parse('--config', await fileOf('{"alpha": -1}'))).rejects.toThrow(
      /config\.json: alpha: got -1; /,
    )
    await expect(parse('--config', await fileOf('alpha'))).rejects.toThrow(
      /^--config: got ".*config\.json", which is no JSON/,
    )
    await expect(parse('--config', path.join(folder, 'none'))).rejects.toThrow(
      /^--config: got ".*none", which cannot be read/,
    )
  })

  it('accepts a file that was edited by hand, in any editor', async () => {
    const text =
      '{\r\n  "learningRate": "0,005", // was 0.01\r\n  "algorithm": {"id": "gmc", "beta": "0,5"},\r\n}'
    const read = await parse('--config', await fileOf(Buffer.from(`\ufeff${text}`, 'utf16le')))
    expect(read).toMatchObject({ learningRate: 0.005, algorithm: { id: 'gmc', beta: 0.5 } })
    await expect(parse('--config', await fileOf('{"alpha": "1,000"}'))).rejects.toThrow(
      'alpha: got "1,000"; it can mean 1 or 1000',
    )
  })

  it('refuses flags that its algorithm has no use for', async () => {
    const file = await fileOf('{"algorithm": {"id": "gmc"}}')
    await expect(parse('--config', file, '--s', '1')).rejects.toThrow(
      /^--s: got 1, but --algorithm gmc has no such/,
    )
  })
})
