import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { algorithms, resolveConfig, resolveStored, topologyNames } from '../../engine/index.ts'
import { datasetNames } from '../../engine/settings/fields/data.ts'
import { checkDraft } from '../../library/index.ts'
import { parseUrl, separateInvalidFields, writeUrl } from './url-state.ts'

const base = new URL('http://localhost:8080/')

describe('parseUrl', () => {
  it('merges a repeated list, and reports any other setting with two values', () => {
    const read = (query: string) => parseUrl(new URL(`?dataset=own&${query}`, base))
    expect(read('classNames=a&classNames=b&seed=1&seed=1')).toEqual(read('classNames=a,b&seed=1'))
    expect(read('classNames=a,b&alpha=1&alpha=2').problems).toEqual([
      { field: 'alpha', message: 'is given twice; allowed: one value. The last is used' },
    ])
  })

  it('keeps the name of an imported model, so that no other layers train in its place', () => {
    const layers = '{"file":"model.onnx","normalization":"dataset"}'
    const state = parseUrl(
      new URL(`?${new URLSearchParams({ model: 'own-layers', layers })}`, base),
    )
    expect(state.draft).toEqual({ model: 'own-layers', layers })
    expect(checkDraft(state.draft).config).toBeNull()
    expect(writeUrl(base, state).searchParams.get('layers')).toBe(layers)
  })

  it('reads short names like paths, and says if noise would not be added', () => {
    const read = (query: string) => parseUrl(new URL(`?v=6&${query}`, base))
    const standard = read(
      'algorithm=fedavg&localSteps=3&secureAggregation=true&privacy=dp&noiseMultiplier=2&featureSkew=blur',
    )
    expect(standard).toEqual(
      read(
        'algorithm.id=fedavg&algorithm.localSteps=3&privacy.id=secure-aggregation-and-dp&privacy.noiseMultiplier=2&shift=blur',
      ),
    )
    expect(standard.problems).toEqual([])
    expect(read('noiseMultiplier=2').problems).toEqual([
      { field: 'noiseMultiplier', message: 'allowed only with differentialPrivacy=true' },
    ])
  })

  it.each([7, 8, 9, 10])(
    'a link of version %i has its own run in a room of any size',
    (version) => {
      for (const epochs of [0.7, 7]) {
        const link = new URL(`?recipe=cifar10-resnet20&epochs=${epochs}&v=${version}`, base)
        const state = parseUrl(link)
        const passedOn = parseUrl(writeUrl(base, state))
        for (const workers of [4, 10, 20]) {
          const { config } = resolveStored({ version, recipe: 'cifar10-resnet20', epochs, workers })
          for (const { draft } of [state, passedOn])
            expect(checkDraft({ ...draft, workers: String(workers) }).config).toEqual(config)
        }
      }
    },
  )

  it('a link has the user’s own graph whole, or else a form that asks for it', () => {
    const reopened = (graph: string) => {
      const link = writeUrl(base, {
        draft: { topology: 'own-graph', graph },
        simulated: true,
        lesson: null,
        room: '',
        secret: '',
      })
      return checkDraft(parseUrl(link).draft)
    }
    const star = Array.from({ length: 99 }, (_, i) => `0 ${i + 1}`).join(';')
    expect(reopened(star).config).toMatchObject({ graph: star, workers: 100 })
    expect(reopened(`${star};`.repeat(5)).issues).toEqual({
      graph: expect.stringContaining('allowed with own-graph: edges'),
    })
  })

  it('takes the defaults from an empty address', () => {
    expect(parseUrl(base)).toEqual({
      notes: [],
      draft: {},
      simulated: false,
      tabCount: null,
      lesson: null,
      room: 'lobby',
      secret: '',
      problems: [],
    })
  })

  it('reads configuration, room and secret', () => {
    const state = parseUrl(
      new URL(
        'https://lab.example/?v=12&dataset=cifar10&algorithm.id=d-psgd&augment=false&peer=peers.example:9000/p#room=class-7&secret=s3cret',
      ),
    )
    expect(state.draft).toEqual({ dataset: 'cifar10', 'algorithm.id': 'd-psgd', augment: false })
    expect(state).toMatchObject({ room: 'class-7', secret: 's3cret', problems: [] })
    expect(parseUrl(new URL('?room=class-8', base))).toMatchObject({
      room: 'class-8',
      problems: [],
    })
    expect(parseUrl(new URL('?room=class-8#room=class-7', base)).room).toBe('class-7')
  })

  it.each([
    '#room=class-7&amp;secret=abc123',
    '#room=class-7&#38;secret=abc123.',
    '#room=class-7%26secret=abc123',
    '#room%3Dclass-7%26amp;secret%3Dabc123',
    '#Room=class-7&Secret=abc123',
    '?v=2%23room=class-7&secret=abc123',
    '#room=class-%0A7&secret=abc%20123%E2%80%8B',
    ...['.', ',', ')', ']', '%3E', '%22', '”', '’.', '). See you'].map(
      (tail) => `#room=class-7&secret=abc123${tail}`,
    ),
  ])('opens the room of a damaged link: %s', (link) => {
    expect(parseUrl(new URL(link, base))).toMatchObject({
      room: 'class-7',
      secret: 'abc123',
      draft: {},
      problems: [],
    })
  })

  it('reads damaged settings, and leaves texts as they are', () => {
    const { draft, simulated, problems } = parseUrl(
      new URL('?simulated=true&amp;workers=8&amp;v=3&amp;topology=star).', base),
    )
    expect({ draft, simulated, problems }).toEqual({
      draft: { workers: '8', topology: 'star' },
      simulated: true,
      problems: [],
    })
    const names = parseUrl(new URL('?v=3&dataset=own&classNames=cat!,%20%22what%23room=%22.', base))
      .draft.classNames
    expect(names).toBe('cat!, "what#room=".')
  })

  it('leaves out what is wrong and says so', () => {
    const { draft, problems, room } = parseUrl(
      new URL('?v=2&alpha=-3&steps=50&nonsense=1&workers=0&augment=maybe#room=%3Cb%3E', base),
    )
    expect(draft).toEqual({ steps: '50' })
    expect(room).toBe('lobby')
    expect(problems.map((problem) => problem.field).sort()).toEqual([
      'alpha',
      'augment',
      'nonsense',
      'room',
      'workers',
    ])
  })

  it('reads a link of any version, and says where it is of a newer one', () => {
    expect(parseUrl(new URL('?steps=50&v=2', base))).toMatchObject({
      draft: { steps: '50' },
      problems: [],
    })
    expect(parseUrl(new URL('?steps=50&v=1', base))).toMatchObject({
      draft: { steps: '50', evaluateBetweenRounds: false },
      problems: [],
    })
    const { draft, problems } = parseUrl(new URL('?steps=50&v=99', base))
    expect(draft).toEqual({ steps: '50' })
    expect(problems).toEqual([
      {
        field: 'v',
        message: expect.stringContaining('Update it to open what a newer one has written'),
      },
    ])
  })

  it('gives a link without a version today’s run', () => {
    const { draft, notes } = parseUrl(new URL('?dataset=cifar10&algorithm=gt-dsum', base))
    const { config } = resolveConfig({ dataset: 'cifar10', algorithm: 'gt-dsum' })
    expect(checkDraft(draft).config).toEqual(config)
    expect(notes).toEqual([])
  })

  it.each([
    ['v=10&dataset=cifar10', { trainImages: 10_000, testImages: 500 }],
    ['v=10&dataset=cifar10&model=resnet20-gn', { trainImages: 50_000, testImages: 1_000 }],
    ['v=10&recipe=cifar10-vit&epochs=0.4', { trainImages: 50_000, testImages: 10_000 }],
    ['v=10&shift=blur&testViews=2', { featureSkew: 'blur', testTimeAugmentation: 2 }],
    ['v=8&workers=11', { workers: 11, dirichletGroups: 'tens' }],
    ['v=2&algorithm.id=gt-dsum', { algorithm: { momentumChanges: 'each-step' } }],
  ])('keeps the meaning of %s, also when the link is passed on', (query, expected) => {
    const state = parseUrl(new URL(`?${query}`, base))
    const passedOn = writeUrl(base, state)
    expect(passedOn.searchParams.get('v')).toBe('12')
    for (const { draft, problems } of [state, parseUrl(passedOn)]) {
      expect(problems).toEqual([])
      expect(checkDraft(draft).config).toMatchObject(expected)
    }
  })

  it('refuses an old name in a link of today’s version, and gives the standard one', () => {
    const { draft, problems } = parseUrl(new URL('?shift=blur&steps=50&v=12', base))
    expect(draft).toEqual({ steps: '50' })
    expect(problems).toEqual([{ field: 'shift', message: 'has been renamed; write featureSkew' }])
  })

  it('suggests the correct name for a misspelled one', () => {
    const messages = parseUrl(
      new URL('?algo=gmc&topology=rng&lernrate=1&nonsense=1&lesson=gossip', base),
    ).problems.map(({ field, message }) => `${field}: ${message}`)
    expect(messages).toEqual([
      expect.stringMatching(
        /^lesson: got "gossip"; allowed: .*\. Did you mean what-gossip-averaging-does or invent-gossip\?$/,
      ),
      expect.stringMatching(
        /^algo: not a field of a run; left out\. Did you mean algorithm\.id or /,
      ),
      'lernrate: not a field of a run; left out. Did you mean learningRate?',
      'nonsense: not a field of a run; left out',
      expect.stringMatching(
        /^topology: got "rng"; allowed: .*base-2, kautz, own-graph\. Did you mean ring\?$/,
      ),
    ])
  })

  it('reads the number of workers as that of tabs, unless they are simulated', () => {
    expect(parseUrl(new URL('?simulated=true&workers=8', base))).toMatchObject({
      simulated: true,
      tabCount: null,
      draft: { workers: '8' },
      problems: [],
    })
    expect(parseUrl(new URL('?workers=8', base))).toMatchObject({
      simulated: false,
      tabCount: 8,
      draft: { workers: '8' },
      problems: [],
    })
    const { problems, ...state } = parseUrl(new URL('?simulated=yes&workers=many', base))
    expect(state).toMatchObject({ simulated: false, tabCount: null })
    expect(state.draft).toEqual({})
    expect(problems.map(({ field }) => field)).toEqual(['simulated', 'workers'])
  })

  it('treats names from Object.prototype as unknown fields', () => {
    expect(parseUrl(new URL('?algorithm.id=valueOf', base)).problems[0]).toMatchObject({
      field: 'algorithm.id',
    })
  })

  it('stops at the twentieth mistake: an address may have hundreds of thousands', () => {
    const mistakes = Array.from({ length: 150_000 }, (_, i) => `lernrate${i}=1`)
    const { problems } = parseUrl(new URL(`?${mistakes.join('&')}`, base))
    expect(problems).toHaveLength(20)
  })

  it('opens a link of version 0 that names no method, and says what is wrong with a version that is no number', () => {
    const opened = (query: string) => parseUrl(new URL(query, base))
    expect(opened('?v=0&steps=10')).toMatchObject({
      draft: { steps: '10', evaluateAveraged: 'always' },
      problems: [],
    })
    for (const version of ['', 'new'])
      expect(opened(`?steps=10&v=${version}`)).toMatchObject({
        draft: { steps: '10' },
        problems: [{ field: 'v', message: expect.stringContaining(`got "${version}"`) }],
      })
  })

  it('never throws and always leaves a valid draft, whatever stands in the address', {
    tags: 'long',
  }, async () => {
    const key = fc.oneof(
      fc.string(),
      fc.constantFrom(
        'alpha',
        'steps',
        'algorithm.id',
        'algorithm.beta',
        'augment',
        'peer',
        'v',
        '__proto__',
        'algorithm',
      ),
    )
    await fc.assert(
      fc.property(fc.array(fc.tuple(key, fc.string())), fc.string(), (pairs, fragment) => {
        const url = new URL(base)
        for (const [name, value] of pairs) url.searchParams.append(name, value)
        url.hash = fragment
        const { draft } = parseUrl(url)
        expect(checkDraft(draft).config).not.toBeNull()
      }),
    )
  })
})

it('separates invalid fields, so that the address never has a value that the form would refuse', () => {
  const valid = { steps: '90', topology: 'star' }
  expect(separateInvalidFields({ ...valid, batchSize: 'many', alpha: '-1' })).toEqual({
    validFields: valid,
    invalidFields: { batchSize: 'many', alpha: '-1' },
  })
  expect(separateInvalidFields(valid)).toEqual({ validFields: valid, invalidFields: {} })
})

describe('writeUrl', () => {
  it('writes only what was chosen and has a use, and keeps how tabs reach each other', () => {
    const state = {
      draft: { localEpochs: '2', topology: 'star', workers: '7' },
      simulated: false,
      lesson: null,
      room: '',
      secret: '',
    }
    expect(writeUrl(new URL('?peer=a:1/p&alpha=9', base), state).href).toBe(
      `http://localhost:8080/?topology=star&v=12&peer=a%3A1%2Fp`,
    )
    const connected = new URL('?ice=stun:a&secure=true&ice=stun:b', base)
    expect(writeUrl(connected, state).search).toBe(
      `?topology=star&v=12&secure=true&ice=stun%3Aa&ice=stun%3Ab`,
    )
    expect(writeUrl(base, { ...state, simulated: true }).search).toBe(
      `?topology=star&workers=7&simulated=true&v=12`,
    )
    expect(writeUrl(base, { ...state, tabCount: 3 }).search).toBe('?topology=star&workers=3&v=12')
  })

  it('is read back as it was written', { tags: 'long' }, async () => {
    const draft = fc.record({
      dataset: fc.constantFrom(...datasetNames),
      topology: fc.constantFrom(...topologyNames),
      'algorithm.id': fc.constantFrom(...algorithms.map(({ id }) => id)),
      alpha: fc.double({ min: 1e-3, max: 1e6, noNaN: true }).map(String),
      steps: fc.integer({ min: 1, max: 1_000_000 }).map(String),
      augment: fc.boolean(),
    })
    // RelaySGD takes only some topologies.
    const valid = draft.filter((typed) => checkDraft({ ...typed, workers: '1' }).config !== null)
    const word = fc.stringMatching(/^[A-Za-z0-9][A-Za-z0-9_-]{0,39}$/)
    await fc.assert(
      fc.property(valid, fc.boolean(), word, word, (typed, simulated, room, secret) => {
        const read = parseUrl(
          writeUrl(base, { draft: typed, simulated, lesson: null, room, secret }),
        )
        expect(read).toMatchObject({ simulated, room, secret, problems: [] })
        expect(checkDraft(read.draft).config).toEqual(checkDraft(typed).config)
      }),
    )
  })
})
