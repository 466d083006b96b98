import { describe, expect, it } from 'vitest'
import { CONFIG_VERSION, parseRunConfig } from '../../../engine/index.ts'
import { listTrialDrafts } from './position.ts'
import { LessonError, listTrialConfigs, parseLesson } from './schema.ts'

const lesson = {
  version: CONFIG_VERSION,
  id: 'a-lesson',
  title: 'A lesson',
  summary: 'About something',
  steps: [{ title: 'First', text: ['Read this.'] }],
}

/** The issues that `parseLesson` reports for an invalid lesson. */
function issuesOf(input: unknown) {
  try {
    parseLesson(input)
  } catch (error) {
    if (error instanceof LessonError) return error.issues
    throw error
  }
  throw new Error('the data were taken for a lesson')
}

describe('parseLesson', () => {
  it('fills in defaults', () => {
    expect(parseLesson(lesson)).toMatchObject({
      simulated: true,
      config: {},
      steps: [{ trials: [], links: [], tabs: false }],
    })
  })

  it('names the field, the value and what is allowed', () => {
    expect(issuesOf({ ...lesson, id: 'A lesson' })).toEqual([
      { field: 'id', message: 'got "A lesson"; expected lower-case words with - between them' },
    ])
    expect(issuesOf({ ...lesson, steps: [] })[0]).toMatchObject({ field: 'steps' })
    expect(issuesOf({ ...lesson, controls: ['speed'] })[0].message).toMatch(
      /^got "speed"; allowed: .*alpha/,
    )
    expect(issuesOf({ ...lesson, colour: 'red' })).toEqual([
      { field: 'colour', message: 'unknown field' },
    ])
    expect(issuesOf({ ...lesson, title: undefined })[0]).toMatchObject({
      field: 'title',
      message: expect.stringMatching(/^got nothing/),
    })
    expect(issuesOf('lesson')[0].field).toBe('lesson')
  })

  it('allows links only to pages of the lab', () => {
    const links = [{ label: 'Look', page: 'https://elsewhere.example/' }]
    expect(issuesOf({ ...lesson, steps: [{ ...lesson.steps[0], links }] })[0].field).toBe(
      'steps.0.links.0.page',
    )
  })

  it('refuses a configuration that cannot be run, wherever it stands', () => {
    const trials = [
      { label: 'Fine', config: {} },
      { label: 'Broken', config: { alpha: -1 } },
    ]
    expect(issuesOf({ ...lesson, steps: [{ ...lesson.steps[0], trials }] })).toEqual([
      {
        field: 'steps.0.trials.1.config.alpha',
        message: 'got -1; allowed: numbers, 0.001 to 1,000,000',
      },
    ])
    const steps = [{ ...lesson.steps[0], config: { algorithm: { id: 'magic' } } }]
    expect(issuesOf({ ...lesson, steps })[0]).toMatchObject({
      field: 'steps.0.config.algorithm.id',
      message: expect.stringContaining('d-sum'),
    })
  })
})

it('merges the settings of lesson, step and trial, with the trial taking precedence', () => {
  const { config, steps } = parseLesson({
    ...lesson,
    config: { alpha: 1, steps: 10, seed: 1, algorithm: { id: 'd-sum', localSteps: 8 } },
    steps: [
      {
        ...lesson.steps[0],
        config: { alpha: 2, steps: 20 },
        trials: [{ label: 'Try', config: { alpha: 3, algorithm: { id: 'd-sum' } } }],
      },
    ],
  })
  expect(listTrialConfigs({ config }, steps[0])).toEqual([
    parseRunConfig({ alpha: 3, steps: 20, seed: 1, algorithm: { id: 'd-sum' } }),
  ])
  expect(
    listTrialDrafts({ lesson: { ...parseLesson(lesson), config, steps }, step: 0, code: null })[0],
  ).toMatchObject({
    alpha: '3',
    steps: '20',
  })
})

it('gives a step without trials a configuration of its own', () => {
  const { config, steps } = parseLesson({ ...lesson, config: { alpha: 7 } })
  expect(listTrialConfigs({ config }, steps[0]).map((part) => parseRunConfig(part).alpha)).toEqual([
    7,
  ])
})

it('takes numbers as people type them', () => {
  const { config, steps } = parseLesson({
    ...lesson,
    config: { learningRate: '0,005', algorithm: { id: 'gmc', beta: '0,5' } },
  })
  expect(listTrialConfigs({ config }, steps[0])[0]).toMatchObject({
    learningRate: 0.005,
    algorithm: { beta: 0.5 },
  })
})

describe('a stored lesson', () => {
  const withOldNames = {
    ...lesson,
    controls: ['defence', 'alpha', 'drawVersion'],
    config: { shift: 'blur', algorithm: { id: 'fedavg' } },
    steps: [
      { ...lesson.steps[0], config: { defence: 'median' } },
      {
        ...lesson.steps[0],
        trials: [
          { label: 'Noise', config: { privacy: { id: 'noise', noise: '0,5' } } },
          { label: 'Tracking', config: { shift: 'rotation', algorithm: { id: 'gt-dsum' } } },
        ],
      },
    ],
  }
  const listConfigs = (input: unknown) => {
    const parsed = parseLesson(input)
    return parsed.steps.flatMap((step) => listTrialConfigs(parsed, step))
  }

  it.each([undefined, 2, 10])('of version %s keeps what its layers name', (version) => {
    const stored = { ...withOldNames, version }
    expect(parseLesson(stored)).toMatchObject({
      version: CONFIG_VERSION,
      controls: ['robustAggregation', 'alpha'],
    })
    expect(listConfigs(stored)).toMatchObject([
      { featureSkew: 'blur', robustAggregation: 'median', algorithm: { id: 'fedavg' } },
      { featureSkew: 'blur', privacy: { id: 'dp', noiseMultiplier: 0.5 } },
      { featureSkew: 'rotation', algorithm: { id: 'gt-dsum' } },
    ])
  })

  it('keeps the defaults of its version, and has today’s if it names none', () => {
    const getTracking = (version?: number) => listConfigs({ ...withOldNames, version })[2].algorithm
    expect(getTracking(2)).toMatchObject({ momentumChanges: 'each-step' })
    expect(getTracking()).toEqual(parseRunConfig({ algorithm: { id: 'gt-dsum' } }).algorithm)
  })

  it('stays the same when it is stored again, as in a hand-in', () => {
    const migrated = parseLesson({ ...withOldNames, version: 2 })
    expect(parseLesson(JSON.parse(JSON.stringify(migrated)))).toEqual(migrated)
  })

  it('must not give a setting under two names', () => {
    const config = { shift: 'blur', featureSkew: 'rotation' }
    expect(issuesOf({ ...lesson, version: 10, config })[0].field).toBe('steps.0.config.shift')
  })

  it('of today’s version must have today’s names', () => {
    expect(issuesOf(withOldNames)[0].field).toBe('controls.0')
    expect(issuesOf({ ...lesson, config: { shift: 'blur' } })).toEqual([
      { field: 'steps.0.config.shift', message: expect.stringContaining('featureSkew') },
    ])
  })
})
