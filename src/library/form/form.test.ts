import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { describeRange, parseRunConfig } from '../../engine/index.ts'
import {
  checkDraft,
  type Draft,
  isFieldShown,
  listActiveFields,
  setDraftField,
  toDraft,
} from './draft.ts'
import { flattenVariantFields, listSchemaFields, runFields } from './fields.ts'

describe('listSchemaFields', () => {
  it('gives every field of the run schema with its help', () => {
    const schemaFields = Object.keys(parseRunConfig({}))
    expect(runFields.map((field) => field.path.split('.')[0]).sort()).toEqual(schemaFields.sort())
    for (const field of flattenVariantFields(runFields)) expect(field.help).not.toBe('')
  })

  it('reads choices, switches, numbers with their ranges, and unions', () => {
    const fields = listSchemaFields(
      z.object({
        color: z.enum(['red', 'blue']).default('blue').describe('which'),
        size: z.literal([1, 2]).default(2),
        on: z.boolean().default(true),
        title: z.string().default('none'),
        count: z.int().min(2).max(9).default(3),
        rate: z.number().positive().default(0.1),
        method: z
          .discriminatedUnion('id', [
            z.object({ id: z.literal('a'), beta: z.number().min(0).lt(1).default(0.9) }),
            z.object({ id: z.literal('b') }),
          ])
          .prefault({ id: 'b' }),
      }),
    )
    expect(fields).toEqual([
      { path: 'color', help: 'which', kind: 'choice', options: ['red', 'blue'], initial: 'blue' },
      {
        path: 'size',
        help: '',
        kind: 'choice',
        options: ['1', '2'],
        initial: '2',
        isNumeric: true,
      },
      { path: 'on', help: '', kind: 'switch', initial: true },
      { path: 'title', help: '', kind: 'text', initial: 'none' },
      { path: 'count', help: '', kind: 'number', integer: true, initial: 3, min: 2, max: 9 },
      { path: 'rate', help: '', kind: 'number', integer: false, initial: 0.1, above: 0 },
      {
        path: 'method.id',
        help: '',
        kind: 'variant',
        options: ['a', 'b'],
        initial: 'b',
        variants: {
          a: [
            {
              path: 'method.beta',
              help: '',
              kind: 'number',
              integer: false,
              initial: 0.9,
              min: 0,
              below: 1,
            },
          ],
          b: [],
        },
      },
    ])
  })

  it('refuses a field that no input can edit, by name', () => {
    expect(() => listSchemaFields(z.object({ title: z.record(z.string(), z.string()) }))).toThrow(
      /cannot edit the field title/,
    )
  })

  it('describes ranges in words', () => {
    expect(describeRange({ min: 10, max: 50_000 })).toBe('10 to 50,000')
    expect(describeRange({ above: 0, max: 100 })).toBe('above 0, at most 100')
    expect(describeRange({ min: 0, below: 1 })).toBe('at least 0, below 1')
    expect(describeRange({})).toBe('')
  })
})

describe('drafts', () => {
  it('offer only the models for the data set, and no image settings for text', () => {
    const modelOf = (draft: Draft) => listActiveFields(draft).find(({ path }) => path === 'model')
    expect(modelOf({})).toMatchObject({
      initial: 'cnn-tiny',
      options: expect.not.arrayContaining(['gpt-tiny']),
    })
    expect(modelOf({ dataset: 'speeches' })).toMatchObject({
      initial: 'gpt-tiny',
      options: ['gpt-tiny', 'gpt-small'],
    })
    const text = setDraftField(
      { model: 'vit', featureSkew: 'blur', steps: '7' },
      'dataset',
      'speeches',
    )
    expect(checkDraft(text).config).toMatchObject({
      model: 'gpt-tiny',
      featureSkew: 'none',
      steps: 7,
    })
    expect(
      checkDraft(setDraftField({ ...text, model: 'gpt-small' }, 'dataset', 'mnist')).config?.model,
    ).toBe('cnn-tiny')
    expect(setDraftField({ model: 'vit' }, 'dataset', 'mnist')).toEqual({
      model: 'vit',
      dataset: 'mnist',
    })
  })

  it('are the default configuration when empty', () => {
    expect(checkDraft({})).toEqual({ config: parseRunConfig({}), issues: {}, choices: {} })
  })

  it('keep the text that was typed, and report the error beside its field', () => {
    const { config, issues } = checkDraft({
      alpha: '-1',
      batchSize: 'abc',
      learningRate: '',
      'algorithm.beta': '1',
    })
    expect(config).toBeNull()
    expect(Object.keys(issues).sort()).toEqual([
      'algorithm.beta',
      'alpha',
      'batchSize',
      'learningRate',
    ])
    expect(issues.batchSize).toContain('"abc"')
  })

  it('accept numbers in regional formats', () => {
    const typed = {
      learningRate: '0,005',
      trainImages: '1,000',
      steps: '1 500',
      alpha: '1.000',
      'algorithm.beta': '0,5',
    }
    const { config, issues } = checkDraft(typed)
    expect(issues).toEqual({})
    expect(config).toMatchObject({
      learningRate: 0.005,
      trainImages: 1_000,
      steps: 1_500,
      alpha: 1,
      algorithm: { beta: 0.5 },
    })
  })

  it('parse the size of own images as a number, and report the allowed sizes', () => {
    const own = { dataset: 'own', classNames: 'cat, dog' }
    expect(checkDraft({ ...own, imageSize: '64' }).config?.imageSize).toBe(64)
    expect(checkDraft({ ...own, imageSize: '225' }).issues).toEqual({
      imageSize: expect.stringMatching(/225.*224/),
    })
    expect(checkDraft({ imageSize: '64' }).config?.imageSize, 'other images are not scaled').toBe(
      32,
    )
  })

  it('leave out fields of variants that are not chosen', () => {
    const draft = { 'algorithm.id': 'd-psgd', 'algorithm.beta': 'nonsense' }
    expect(checkDraft(draft).config?.algorithm).toEqual({ id: 'd-psgd' })
    expect(listActiveFields(draft).map((field) => field.path)).not.toContain('algorithm.beta')
  })

  it.each([
    ['d-psgd', ['topology', 'float16', 'maxStaleness', 'dropRate']],
    ['gt-dsum', ['topology', 'float16', 'dropRate']],
    ['gmc', ['compressor.id', 'aggregation', 'float16']],
    ['local', []],
  ])('of %s have only the communication fields that it uses', (id, used) => {
    const exchange = [
      'compressor.id',
      'resetCompressor.id',
      'topology',
      'aggregation',
      'float16',
      'maxStaleness',
      'dropRate',
    ]
    const active = listActiveFields({ 'algorithm.id': id }).map((field) => field.path)
    expect(exchange.filter((path) => active.includes(path)).sort()).toEqual([...used].sort())
  })

  it('show the optimizer if the algorithm takes one, and then hide the algorithm’s momentum', () => {
    const active = (draft: Record<string, string>) =>
      listActiveFields(draft).map((field) => field.path)
    expect(active({ 'algorithm.id': 'd-sum', 'optimizer.id': 'adam' })).not.toContain(
      'optimizer.id',
    )
    expect(active({ 'algorithm.id': 'diloco' })).toEqual(
      expect.arrayContaining(['optimizer.id', 'algorithm.beta']),
    )
    const withAdam = active({ 'algorithm.id': 'diloco', 'optimizer.id': 'adam' })
    expect(withAdam).toEqual(
      expect.arrayContaining(['optimizer.beta1', 'optimizer.epsilon', 'algorithm.outerBeta']),
    )
    expect(withAdam).not.toContain('algorithm.beta')
  })

  it('resolve to the configuration from which they were made', () => {
    const config = parseRunConfig({
      algorithm: { id: 'gossip-msgd', option: 'nesterov' },
      weightDecay: 1e-4,
      augment: false,
    })
    expect(checkDraft(toDraft(config)).config).toEqual(config)
  })

  it('never throw, whatever is typed', { tags: 'long' }, async () => {
    const path = fc.oneof(
      fc.constantFrom(...flattenVariantFields(runFields).map((field) => field.path)),
      fc.string(),
      fc.constantFrom('__proto__', 'constructor', 'algorithm', 'algorithm.__proto__.x'),
    )
    await fc.assert(
      fc.property(fc.dictionary(path, fc.oneof(fc.string(), fc.boolean())), (draft) => {
        const { config, issues } = checkDraft(draft)
        expect(config === null).toBe(Object.keys(issues).length > 0)
      }),
    )
    expect(({} as Record<string, unknown>).x).toBeUndefined()
  })
})

it('the form shows only fields that have an effect, and the number of workers only in a simulation', () => {
  expect(isFieldShown('alpha', {}, false)).toBe(true)
  expect(isFieldShown('alpha', { partition: 'iid' }, false)).toBe(false)
  expect(isFieldShown('workers', {}, true)).toBe(true)
  expect(isFieldShown('workers', {}, false)).toBe(false)
})
