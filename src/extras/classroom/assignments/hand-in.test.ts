// @module-tag long

import { strToU8, zipSync } from 'fflate'
import { describe, expect, it } from 'vitest'
import { createShownRoom, createShownTab } from '../../../app/base/state.fixture.ts'
import { isAssignment, LessonError, parseLesson } from '../../../app/lab/lessons/schema.ts'
import { MetricsStore } from '../../../app/record/metrics/metrics-store.ts'
import { createArchivedRun } from '../../../app/record/past-runs/finished-run.fixture.ts'
import { computeRunFigures } from '../../../app/record/past-runs/stored-run.ts'
import { evaluationEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import {
  CONFIG_VERSION,
  DIVERGED_MESSAGE,
  parseRunConfig,
  type RunConfig,
} from '../../../engine/index.ts'
import { escapeText } from '../../experiments/figures/drawing.ts'
import { computeVerdicts, countAnswers, groupSubmissions, judgeFile } from './check.ts'
import { type HandIn, parseHandIn, readHandIn, type Submission } from './file.ts'
import { addSubmissionFiles, useSubmissions } from './handed-in.ts'
import { renderHandInPage } from './page.ts'
import type { RowResult } from './results.ts'
import { wasTrainedHere } from './results.ts'
import {
  type AssignmentRow,
  findRunForRow,
  listAssignmentRows,
  listVaryingSettings,
} from './rows.ts'
import { chooseFreeRow } from './run-rows.ts'
import { keepOnlyLastSteps } from './share-rows.ts'

const lesson = parseLesson({
  version: CONFIG_VERSION,
  id: 'homework',
  title: 'Homework',
  summary: 'Two runs and a question',
  config: { workers: 3, steps: 20 },
  steps: [
    {
      title: 'One',
      text: ['.'],
      questions: ['Why?'],
      trials: [
        { label: 'Even', config: { alpha: 100 } },
        { label: 'Skewed', config: { alpha: 0.1 } },
        { label: 'To change', config: { alpha: 4 }, isDraft: true },
      ],
    },
    { title: 'Alone', text: ['.'], config: { workers: 1, algorithm: { id: 'centralized' } } },
    { title: 'Even again', text: ['.'], config: { alpha: 100 } },
  ],
})
const rows = listAssignmentRows(lesson)

it('has a row for each run that the lesson compares, once', () => {
  expect(rows.map(({ label, step, trial }) => [label, step, trial])).toEqual([
    ['Even', 0, 0],
    ['Skewed', 0, 1],
    ['Alone', 1, 0],
  ])
  expect(listVaryingSettings(rows)).toEqual([
    { label: 'Dirichlet α', values: ['100', '0.1', null] },
    { label: 'Algorithm', values: ['D-SUM', 'D-SUM', 'Centralized'] },
    { label: 'Workers', values: ['3', '3', '1'] },
  ])
})

it('takes only finished runs with exactly the settings of a row', () => {
  const [even] = rows
  const run = { ...createArchivedRun('a', 1), config: even.config }
  expect(findRunForRow(even, [run])).toBe(run)
  const earlierRun = { ...run, config: { ...even.config, earlierTrainer: true as const } }
  expect(findRunForRow(even, [earlierRun])).toBe(earlierRun)
  expect(findRunForRow(even, [{ ...run, end: 'stopped' as const }])).toBeUndefined()
  const failed = { ...run, end: 'failed' as const }
  expect(findRunForRow(even, [{ ...failed, message: 'Out of memory.' }])).toBeUndefined()
  expect(
    findRunForRow(even, [
      { ...failed, message: `the loss is NaN: ${DIVERGED_MESSAGE}; take a smaller learning rate` },
    ]),
    'it always diverges',
  ).toBeDefined()
  expect(
    findRunForRow(even, [{ ...run, seats: [{ id: 'w', name: 'w', lost: true }] }]),
  ).toBeUndefined()
  expect(
    findRunForRow(even, [{ ...run, config: parseRunConfig({ ...even.config, seed: 7 }) }]),
    'another seed gives another model',
  ).toBeUndefined()
})

it('is an assignment only with questions, of which each is asked once', () => {
  expect(isAssignment(lesson)).toBe(true)
  expect(isAssignment({ steps: lesson.steps.slice(1) })).toBe(false)
  const twice = { ...lesson, steps: [lesson.steps[0], { ...lesson.steps[1], questions: ['Why?'] }] }
  expect(() => parseLesson(twice)).toThrow(LessonError)
  expect(() => parseLesson(twice)).toThrow(
    'steps.1.questions.0: got "Why?"; allowed: each question once',
  )
})

it('lets the tabs of a room train different rows, and leaves out what others train', () => {
  const tabs = [createShownTab('a', 0, { self: false }), createShownTab('b', 1, { self: true })]
  const shared = { ...createShownRoom(tabs), sharedRows: { id: lesson.id, code: null } }
  expect(chooseFreeRow(rows, shared)?.label).toBe('Skewed')
  expect(chooseFreeRow(rows, { ...shared, tabs: [{ ...tabs[0], row: 1 }, tabs[1]] })?.label).toBe(
    'Alone',
  )
  expect(
    chooseFreeRow(rows.slice(1, 2), { ...shared, tabs: [{ ...tabs[0], row: 1 }, tabs[1]] }),
  ).toBeUndefined()
  expect(chooseFreeRow(rows, createShownRoom(tabs))?.label, 'alone, in their order').toBe('Even')
})

const EVIL = `</script><img src=x onerror="alert('1')">`

const resultOf = (
  config: RunConfig,
  accuracy: number,
  more: Partial<RowResult> = {},
): RowResult => ({
  run: 'r1',
  endedAt: '2026-12-21T22:00:00.000Z',
  config,
  backends: Array.from({ length: config.workers }, () => 'simd' as const),
  parametersSha256: 'ab'.repeat(32),
  steps: 20,
  seconds: 3,
  sentBytes: 1_000,
  accuracy: { mean: accuracy, worst: accuracy, averaged: accuracy },
  shards: [
    [30, 1],
    [0, 40],
  ],
  curve: [10, 20].map((step) => ({
    step,
    epoch: 0,
    seconds: 1,
    sentBytes: 100 * step,
    accuracy,
    loss: 1,
    consensusDistance: null,
  })),
  ...more,
})

const handInOfStudent = (student: string, more: Partial<HandIn> = {}): HandIn => ({
  student,
  writtenAt: '2026-12-21T22:30:00.000Z',
  lesson,
  runs: [resultOf(rows[0].config, 0.8), resultOf(rows[1].config, 0.5)],
  answers: [{ question: 'Why?', answer: 'Because.' }],
  ...more,
})

describe('the file to hand in', () => {
  it('is a page that stands alone, with the same facts as JSON', () => {
    const handIn = handInOfStudent(EVIL, {
      answers: [{ question: 'Why?', answer: `${EVIL}\n2 < 3` }],
    })
    const page = renderHandInPage(handIn)
    expect(page).not.toContain('<img')
    expect(page.match(/<script/g)).toHaveLength(1)
    expect(
      page
        .slice(0, page.indexOf('<script'))
        .replaceAll(escapeText(EVIL), '')
        .match(/url\(|src=|href=/),
    ).toBeNull()
    for (const text of [
      '80.0 %',
      'not run',
      '--alpha 100',
      'ab'.repeat(32),
      'Dirichlet α',
      'Test accuracy',
    ])
      expect(page).toContain(text)
    expect(parseHandIn(page)).toEqual({ ...handIn, isUntouched: true })
    // Mail programs change the ends of lines.
    expect(parseHandIn(page.replaceAll('\n', '\r\n')).isUntouched).toBe(true)
  })

  it('shows when somebody has edited it, in the page or in its facts', () => {
    const page = renderHandInPage(handInOfStudent('Ada'))
    expect(parseHandIn(page.replace('80.0 %', '99.0 %')).isUntouched).toBe(false)
    expect(parseHandIn(page.replaceAll('"averaged":0.8', '"averaged":0.9'))).toMatchObject({
      isUntouched: false,
      runs: [{ accuracy: { averaged: 0.9 } }, {}],
    })
  })

  it('names what is wrong with another file', async () => {
    const why = (text: string) =>
      readHandIn(new File([text], 'x.html')).catch(({ message }: Error) => message)
    const page = renderHandInPage(handInOfStudent('Ada'))
    expect(await why('<p>An essay')).toMatch(/^expected the page/)
    expect(await why(page.slice(0, -200))).toMatch(/^expected the page/)
    expect(await why(page.replace('"steps":20,"seconds"', '"steps":"many","seconds"'))).toMatch(
      /changed after the lab saved it \(runs\.0\.steps: got "many"\)/,
    )
    expect(await why(page.replace(/"alpha":100/g, '"alpha":-1'))).toMatch(/alpha: got -1/)
    expect(await why(page.replace('tabswarm/hand-in/1', 'tabswarm/hand-in/9'))).toMatch(
      /^schema: got "tabswarm\/hand-in\/9"/,
    )
  })
})

it('opens the pages in a course system’s archive, also in nested ones, and reports all other files', {
  tags: 'long',
}, async () => {
  const page = (student: string) => strToU8(renderHandInPage(handInOfStudent(student)))
  const archive = zipSync({
    '9b/Ada_1_file/ada.html': page('Ada'),
    '9b/Bo_2_file/bo.zip': zipSync({
      'bo.html': page('Bo'),
      '__MACOSX/._bo.html': new Uint8Array(9),
    }),
    '9b/Cy_3_file/cy.pdf': strToU8('%PDF'),
    '__MACOSX/9b/Ada_1_file/._ada.html': new Uint8Array(9),
    '9b/.DS_Store': new Uint8Array(9),
  })
  await addSubmissionFiles([
    new File([new Uint8Array(archive)], '9b.zip'),
    new File(['PK'], 'broken.zip'),
  ])
  const { files, problems } = useSubmissions.getState()
  expect(files.map(({ student }) => student)).toEqual(['Ada', 'Bo'])
  expect(problems).toEqual([
    { file: '9b/Cy_3_file/cy.pdf', message: expect.stringContaining('expected the page (.html)') },
    { file: 'broken.zip', message: expect.stringContaining('damaged') },
  ])
})

it('a long run is shared without its steps, and has the same figures', () => {
  const metrics = new MetricsStore()
  for (let step = 1; step <= 50; step++)
    for (const rank of [0, 1]) metrics.add(stepEvent(rank, step, { payloadBytes: 100 * step }))
  for (const rank of [0, 1]) metrics.add(evaluationEvent(rank, 50))
  const short = keepOnlyLastSteps(metrics)
  expect(short.sortedEvents()).toHaveLength(4)
  const config = parseRunConfig({})
  expect(computeRunFigures(short, config)).toEqual(computeRunFigures(metrics, config))
})

describe('the check', () => {
  const handedIn = (student: string, more: Partial<HandIn> = {}): Submission => ({
    fileName: `${student}.html`,
    isUntouched: true,
    ...handInOfStudent(student, more),
  })
  const [even, skewed] = rows
  const ofKinds = (files: Submission[], own = new Map<string, RowResult>()) =>
    computeVerdicts({ rows, submissions: files }, own).map((ofRow) => ofRow.map(({ kind }) => kind))
  const cheat = handedIn('Eve', {
    runs: [resultOf(even.config, 0.95), resultOf(skewed.config, 0.5)],
  })

  it('compares each run with what most others have', () => {
    const files = [handedIn('Ada'), cheat, handedIn('Bo', { runs: [resultOf(even.config, 0.8)] })]
    expect(ofKinds(files)).toEqual([
      ['like-others', 'differs', 'like-others'],
      ['like-others', 'like-others', 'missing'],
      ['missing', 'missing', 'missing'],
    ])
    expect(computeVerdicts({ rows, submissions: files }, new Map())[0][1]).toEqual({
      kind: 'differs',
      reason: 'accuracy 95.0 % instead of 80.0 %',
    })
  })

  it('prefers the teacher’s own run to the majority', () => {
    const own = new Map([[even.key, resultOf(even.config, 0.95)]])
    expect(ofKinds([handedIn('Ada'), cheat, handedIn('Bo')], own)[0]).toEqual([
      'differs',
      'same',
      'differs',
    ])
    const [[ada]] = computeVerdicts({ rows, submissions: [handedIn('Ada'), handedIn('Bo')] }, own)
    expect(ada, 'perhaps the teacher’s is outdated').toMatchObject({
      reason: 'accuracy 80.0 % instead of 95.0 %, as in 1 other file',
    })
  })

  it('gives the verdict “unknown” where nothing can be compared', () => {
    expect(ofKinds([handedIn('Ada')])[0], 'a single file').toEqual(['unknown'])
    expect(ofKinds([handedIn('Ada'), cheat])[0], 'one against one').toEqual(['unknown', 'unknown'])
    const ran = (row: AssignmentRow, accuracy: number, more: Partial<RowResult>) =>
      handedIn('Cy', { runs: [resultOf(row.config, accuracy, more)] })
    const onGpu = ran(even, 0.81, { backends: ['wgsl', 'wgsl', 'wgsl'] })
    expect(ofKinds([handedIn('Ada'), handedIn('Bo'), onGpu])[0][2]).toBe('unknown')
    const diverged = [5, 6].map((steps) =>
      ran(even, 0.1, { parametersSha256: null, diverged: true, steps }),
    )
    expect(ofKinds(diverged)[0], 'noticed at different steps').toEqual([
      'like-others',
      'like-others',
    ])
  })

  const ofEarlierTrainer = (accuracy: number) =>
    resultOf({ ...even.config, earlierTrainer: true }, accuracy)
  const saveAndOpen = (handIn: HandIn): Submission => ({
    fileName: 'file.html',
    ...parseHandIn(renderHandInPage(handIn)),
  })

  it('says “earlier trainer” only where such a run has other results', () => {
    const files = [ofEarlierTrainer(0.8), ofEarlierTrainer(0.7), resultOf(even.config, 0.7)].map(
      (result) => saveAndOpen(handInOfStudent('Ada', { runs: [result] })),
    )
    const checkAgainst = (result: RowResult) => ofKinds(files, new Map([[even.key, result]]))[0]
    expect(checkAgainst(resultOf(even.config, 0.8))).toEqual(['same', 'earlier-trainer', 'differs'])
    expect(checkAgainst(ofEarlierTrainer(0.8))).toEqual([
      'same',
      'earlier-trainer',
      'earlier-trainer',
    ])
  })

  describe('of a whole file', () => {
    const runs = rows.map(({ config }) => resultOf(config, 0.8))
    const own = new Map(rows.map(({ key }, i) => [key, runs[i]]))
    const withFirstRun = (changes: Partial<RowResult>) =>
      saveAndOpen(handInOfStudent('Eve', { runs: [{ ...runs[0], ...changes }, ...runs.slice(1)] }))
    const judge = (files: Submission[], teacherResults = own) => {
      const verdicts = computeVerdicts({ rows, submissions: files }, teacherResults)
      return judgeFile(
        { lesson, isTeachers: true },
        files[0],
        verdicts.map(([verdict]) => verdict),
      )
    }
    const invented = {
      parametersSha256: 'cd'.repeat(32),
      accuracy: { mean: 1, worst: 1, averaged: 1 },
    }

    it('passes one with the teacher’s results', () => {
      expect(judge([withFirstRun({})])).toBe('checked')
    })

    it('says that a run without its hash differs', () => {
      const file = withFirstRun({ ...invented, parametersSha256: null })
      expect(ofKinds([file], own)[0]).toEqual(['differs'])
      expect(judge([file])).toBe('differs')
    })

    it.each<[string, Partial<RowResult>]>([
      ['a GPU', { backends: ['wgsl', 'wgsl', 'wgsl'] }],
      ['no backend', { backends: [] }],
      ['an earlier trainer', { config: { ...even.config, earlierTrainer: true } }],
    ])('does not pass invented results that name %s', (_, excuse) => {
      expect(judge([withFirstRun({ ...invented, ...excuse })])).toBe('unchecked')
    })

    it('does not pass a file that agrees only with its own copy', () => {
      const file = withFirstRun(invented)
      expect(ofKinds([file, file])[0]).not.toContain('same')
      expect(judge([file, file], new Map())).toBe('unchecked')
    })

    it('does not pass a page without its checksum, or an assignment without runs', () => {
      const page = renderHandInPage(handInOfStudent('Eve', { runs }))
      const file = { fileName: '', ...parseHandIn(page.replace(/<!-- sha256.*/, '')) }
      expect(judge([file])).toBe('unchecked')
      expect(judgeFile({ lesson, isTeachers: true }, withFirstRun({}), [])).toBe('unchecked')
    })

    it('goes on naming a file of an unknown version when more files are opened', async () => {
      const page = renderHandInPage(handInOfStudent('Eve', { runs }))
      const futurePage = page.replaceAll(`"version":${CONFIG_VERSION}`, '"version":999')
      await addSubmissionFiles([new File([futurePage], 'future.html')])
      await addSubmissionFiles([new File([page], 'today.html')])
      const { files, problems } = useSubmissions.getState()
      expect(files.map(({ fileName }) => fileName)).not.toContain('future.html')
      expect(problems.map(({ file }) => file)).toContain('future.html')
    })
  })

  it('finds the row of an earlier release’s run, whose recipe gave it other values', () => {
    const runs = [resultOf({ ...skewed.config, learningRate: 0.123 }, 0.4)]
    const own = new Map([[skewed.key, resultOf(skewed.config, 0.5)]])
    const checkVersion = (version: number) => {
      const file = saveAndOpen(handInOfStudent('Ada', { lesson: { ...lesson, version }, runs }))
      return ofKinds([file], own).flat()
    }
    expect(checkVersion(6)).toEqual(['missing', 'earlier-trainer', 'missing'])
    expect(checkVersion(CONFIG_VERSION)).toEqual(['missing', 'missing', 'missing'])
  })

  it('puts files of the same assignment together, and counts answers', () => {
    const other = parseLesson({ ...lesson, steps: lesson.steps.slice(0, 1) })
    const files = [
      handedIn('Ada'),
      handedIn('Bo', { lesson: other }),
      handedIn('Cy', { answers: [{ question: 'Why?', answer: ' ' }] }),
    ]
    expect(
      groupSubmissions(files, []).map(({ submissions }) =>
        submissions.map(({ student }) => student),
      ),
    ).toEqual([['Ada', 'Cy'], ['Bo']])
    expect(files.map((file) => countAnswers(lesson, file).answeredCount)).toEqual([1, 1, 0])
  })

  it('lets the teacher’s assignment decide what is complete, not the one in the file', () => {
    const shortened = parseLesson({ ...lesson, steps: lesson.steps.slice(0, 1) })
    const runs = listAssignmentRows(shortened).map(({ config }) => resultOf(config, 0.8))
    const ownResults = new Map(rows.map(({ key, config }) => [key, resultOf(config, 0.8)]))
    const judge = (assignments) => {
      const file = handedIn('Eve', { lesson: shortened, runs })
      const [group] = groupSubmissions([file], assignments)
      return judgeFile(group, file, computeVerdicts(group, ownResults).flat())
    }
    expect(judge([shortened])).toBe('checked')
    expect(judge([lesson])).toBe('incomplete')
    expect(judge([]), 'an assignment that the teacher does not have').toBe('unchecked')
  })
})

it('lets only a simulation of this browser vouch for a file', () => {
  const ownRun = { simulated: true, backends: [{ name: 'simd' }] }
  const others = [{ isImported: true }, { simulated: false }, { backends: [null] }]
  expect(wasTrainedHere(ownRun)).toBe(true)
  expect(others.filter((other) => wasTrainedHere({ ...ownRun, ...other }))).toEqual([])
})
