import { describe, expect, it } from 'vitest'
import { parseRunConfig, type RunConfigInput, resolveConfig } from '../../../engine/index.ts'
import { findMinimalDraft, setRuleName } from '../../../library/index.ts'
import {
  describeChange,
  describeDifferences,
  findOnlyDifference,
  listDifferingFields,
  nameByDifferences,
  nameRuns,
} from './difference.ts'
import { formatRunTitle } from './stored-run.ts'

const difference = (config: RunConfigInput, other: RunConfigInput) =>
  describeDifferences(parseRunConfig(config), parseRunConfig(other))

it('names the values in which a run differs from another, in the words of the form', () => {
  expect(difference({ alpha: 100 }, { alpha: 0.1 })).toBe('Dirichlet α 100')
  expect(difference({ topology: 'torus', augment: false }, { topology: 'ring' })).toBe(
    'Topology torus, Crop and flip off',
  )
  expect(difference({ algorithm: { id: 'd-sum', localSteps: 8 } }, {})).toBe('Local steps 8')
  const clients = { algorithm: { id: 'fedavg' }, clients: 20 } as const
  expect(difference({ ...clients, rounds: 5 }, { ...clients, rounds: 9 })).toBe('Rounds 5')
})

it('names an algorithm by its title, and only those hyperparameters that differ from the defaults', () => {
  expect(difference({ algorithm: { id: 'd-sum' } }, { algorithm: { id: 'd-psgd' } })).toBe('D-SUM')
  expect(
    difference({ algorithm: { id: 'd-sum', localSteps: 8 } }, { algorithm: { id: 'd-psgd' } }),
  ).toBe('D-SUM, Local steps 8')
  expect(difference({ algorithm: { id: 'd-psgd' } }, { algorithm: { id: 'd-sum' } })).toBe('D-PSGD')
})

it('lists at most three differences', () => {
  expect(difference({ seed: 1, steps: 10, alpha: 1, batchSize: 4, workers: 9 }, {})).toBe(
    'Dirichlet α 1, Workers 9, Steps per worker 10 …',
  )
})

it('says that nothing differs', () => {
  expect(difference({}, {})).toBe('same settings')
  expect(difference({ evaluateEvery: 5, testImages: 50 }, {})).toBe('same settings')
})

it('does not count the test sizes that follow from the length of a run on CIFAR', () => {
  const [short, long] = [10, 2_000].map((steps) => parseRunConfig({ dataset: 'cifar10', steps }))
  expect(long.interimTestImages).not.toBe(short.interimTestImages)
  expect(describeDifferences(long, short)).toBe('Steps per worker 2000')
  expect(findOnlyDifference(long, short)?.path).toBe('steps')
  expect(difference({ dataset: 'cifar10', testImages: 500 }, { dataset: 'cifar10' })).toBe(
    'same settings',
  )
})

it('does not show the trainer of a past run as a setting', () => {
  const config = parseRunConfig({})
  const pastConfig = { ...config, earlierTrainer: true as const }
  expect(describeDifferences(pastConfig, config)).toBe('same settings')
  expect(listDifferingFields([pastConfig, config])).toEqual([])
  expect(findMinimalDraft(pastConfig)).toEqual({})
})

it('lays the differing fields side by side, in the order of the form', () => {
  const fields = listDifferingFields([
    parseRunConfig({ alpha: 1, algorithm: { id: 'd-psgd' } }),
    parseRunConfig({ alpha: 2, algorithm: { id: 'd-sum', localSteps: 8 } }),
  ])
  expect(fields.slice(0, 2)).toEqual([
    { label: 'Dirichlet α', values: ['1', '2'] },
    { label: 'Algorithm', values: ['D-PSGD', 'D-SUM'] },
  ])
  expect(fields).toContainEqual({ label: 'Local steps', values: [null, '8'] })
  expect(listDifferingFields([parseRunConfig({}), parseRunConfig({})])).toEqual([])
})

it('finds the only setting in which two runs differ, and begins a sentence with it', () => {
  const change = (config: RunConfigInput, other: RunConfigInput) => {
    const found = findOnlyDifference(parseRunConfig(config), parseRunConfig(other))
    return found && describeChange(found)
  }
  expect(change({ alpha: 0.1, evaluateEvery: 5, backend: 'simd' }, { alpha: 100 })).toBe(
    'With Dirichlet α 0.1 instead of 100',
  )
  expect(change({ workers: 8 }, { workers: 4 })).toBe('With 8 workers instead of 4')
  expect(change({ float16: true }, {})).toBe('With 16-bit values')
  expect(change({ augment: false }, {})).toBe('Without crop and flip')
  expect(
    change(
      { privacy: { id: 'secure-aggregation' }, algorithm: { id: 'dmsgd' } },
      { algorithm: { id: 'dmsgd' } },
    ),
  ).toBe('With secure aggregation')
  expect(change({ robustAggregation: 'clipping' }, {})).toBe(
    'With the robust aggregation “clip outliers”',
  )
  expect(change({}, { attack: 'nan' })).toBe('Without the attack “send NaN”')
  // GMC has neither local steps nor a topology, and only it compresses.
  const gmc = { algorithm: { id: 'gmc' }, compressor: { id: 'top-k', ratio: 0.05 } } as const
  expect(change(gmc, { algorithm: { id: 'd-sum', localSteps: 8 }, topology: 'torus' })).toBe(
    'With GMC instead of D-SUM',
  )
  expect(change({ partition: 'iid' }, { partition: 'classes' })).toBe(
    'With partition “even” instead of “a fixed number of classes each”',
  )
  expect(change({ featureSkew: 'rotation' }, {})).toBe(
    'With “Feature skew” set to rotation instead of none',
  )
  // 2 epochs of 2,500 images in batches of 32 are 156 steps.
  expect(change({ epochs: 2 }, {})).toBe('With 156 steps instead of 200')
  expect(change({ epochs: 2 }, { steps: 156 })).toBeNull()
  expect(change({ epochs: 2, workers: 8 }, { epochs: 2 })).toBe('With 8 workers instead of 4')
  expect(change({ partition: 'iid', alpha: 3 }, { partition: 'iid' })).toBeNull()
  expect(change({ alpha: 3, seed: 7 }, {})).toBeNull()
})

it('describes only the lines of a typed rule that have changed', () => {
  const typed = (rule: string) => parseRunConfig({ algorithm: { id: 'own-rule', rule } })
  const text = 'm = beta m + g\nx = mix(x - eta m)\n\nbeta = 0.9'
  const change = (rule: string) => {
    const found = findOnlyDifference(typed(rule), typed(text))
    return found && describeChange(found)
  }
  const half = text.replace('0.9', '0.5')
  expect(change(half)).toBe('With “beta = 0.5” instead of “beta = 0.9”')
  expect(change(`${half}\nevery 4 steps: m = average(m)`.replace('mix', 'average'))).toBe(
    'With “x = average(x - eta m), beta = 0.5, every 4 steps: m = average(m)” instead of “x = mix(x - eta m), beta = 0.9”',
  )
  expect(change(`${text} # as usual\n`)).toBeNull()
  expect(describeDifferences(typed(half), typed(text))).toBe('beta = 0.5')
  expect(listDifferingFields([typed(text), typed(half)])).toEqual([
    { label: 'Rule', values: ['beta = 0.9', 'beta = 0.5'] },
  ])
  expect(nameByDifferences([typed(text), typed(half), parseRunConfig({})])).toEqual([
    'Your own rule, beta = 0.9',
    'Your own rule, beta = 0.5',
    'D-SUM',
  ])
})

it('calls typed rules by their names, and says what differs where a name is not enough', () => {
  const ruleWith = (beta: number, name: string) =>
    parseRunConfig({
      algorithm: {
        id: 'own-rule',
        rule: setRuleName(`m = beta m + g\nx = mix(x - eta m)\nbeta = ${beta}`, name),
      },
    })
  expect(nameByDifferences([ruleWith(0.5, 'Light'), ruleWith(0.9, 'Heavy $& ball')])).toEqual([
    'Light',
    'Heavy $& ball',
  ])
  expect(
    nameByDifferences([ruleWith(0.5, 'Mine'), ruleWith(0.9, 'Mine'), ruleWith(0.7, '')]),
  ).toEqual(['Mine: beta = 0.5', 'Mine: beta = 0.9', 'beta = 0.7'])
  expect(formatRunTitle(ruleWith(0.5, 'Light'))).toMatch(/^Light, ring/)
  expect(findOnlyDifference(ruleWith(0.5, 'Light'), ruleWith(0.5, 'Renamed'))).toBeNull()
  expect(setRuleName(setRuleName('x = x - eta g', 'A'), '')).toBe('x = x - eta g')
})

it('names runs by the settings that the user has set, and gives no two the same name', () => {
  const config = parseRunConfig({})
  const [muon, vit] = [{ algorithm: 'gt-muon', seed: 1 }, { model: 'vit' }].map(
    (choices) => resolveConfig(choices).config,
  )
  expect(nameRuns([{ config }, { config: muon }])).toEqual(['D-SUM, Seed 42', 'GT-Muon, Seed 1'])
  expect(
    nameRuns([{ config }, { config }, { config, workersChanged: true }, { config, name: 'Mine' }]),
  ).toEqual(['D-SUM', 'D-SUM (2)', 'D-SUM, a worker came or left', 'Mine'])
  expect(formatRunTitle(vit)).toMatch(/^D-SUM, .*ViT/)
})

describe('settings that hold JSON', () => {
  const toTableRun = (label: string, mean: number) => {
    const toColumn = (name: string) => ({
      name,
      kind: 'number',
      mean,
      deviation: 1,
      hasGaps: false,
    })
    const layout = {
      version: 2,
      rows: Math.round(600 * mean),
      label: toColumn(label),
      columns: [toColumn('area')],
    }
    return parseRunConfig({ dataset: 'own-table', table: JSON.stringify(layout) })
  }
  const toImportedRun = (file: string) => {
    const steps = [{ op: 'dense', from: [0], out: 10 }]
    return {
      ...parseRunConfig({}),
      model: 'own-layers' as const,
      layers: JSON.stringify({ file, input: [32, 32, 3], normalization: 'dataset', steps }),
      parent: JSON.stringify({ from: { file, sha256: file } }),
    }
  }

  it('do not tell runs apart by the noise in a table’s statistics', () => {
    const runs = [toTableRun('rent', 1.1), toTableRun('rent', 0.9)]
    expect(nameRuns(runs.map((config) => ({ config })))).toEqual(['D-SUM', 'D-SUM (2)'])
    expect(findOnlyDifference(runs[0], runs[1])).toBeNull()
  })

  it('name a table by what is predicted', () => {
    const runs = [toTableRun('rent', 1), toTableRun('price', 1)]
    expect(nameByDifferences(runs)[0]).toBe('Table “rent” from 1 column')
  })

  it('name an imported network by its file', () => {
    const runs = [toImportedRun('a.onnx'), toImportedRun('b.onnx')]
    expect(nameByDifferences(runs)).toEqual(['a.onnx', 'b.onnx'])
    expect(describeDifferences(runs[0], runs[1])).toBe('a.onnx')
    expect(JSON.stringify(listDifferingFields(runs))).not.toContain('sha256')
  })
})
