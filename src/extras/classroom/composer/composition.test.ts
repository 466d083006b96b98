// @module-tag long

import { expect, it } from 'vitest'
import { decodeLesson, encodeLesson } from '../../../app/lab/lessons/code.ts'
import { listTrialConfigs } from '../../../app/lab/lessons/schema.ts'
import { CONFIG_VERSION, parseRunConfig } from '../../../engine/index.ts'
import {
  type Composition,
  moveStep,
  readStoredComposition,
  replaceRuns,
  toLessonInput,
  toStoredComposition,
  useComposition,
} from './composition.ts'

const step = {
  key: '1',
  title: 'One',
  text: 'First.\n\nSecond,\nstill second.',
  watch: '',
  questions: '',
  view: 'charts' as const,
  runs: [],
}
const composition: Composition = {
  title: 'Größe & Maß, 2. Teil',
  summary: '',
  conclusion: 'Even shards teach more.',
  simulated: true,
  controls: ['alpha'],
  steps: [
    { ...step, runs: [{ label: '', config: parseRunConfig({ alpha: 3 }) }] },
    {
      ...step,
      key: '2',
      watch: 'the line',
      questions: 'Why?\n\n How much? ',
      view: 'workers',
      runs: [
        { label: 'Skewed', config: parseRunConfig({ alpha: 0.1, algorithm: { id: 'gmc' } }) },
        { label: 'Usual', config: parseRunConfig({ algorithm: { id: 'd-sum', localSteps: 8 } }) },
      ],
    },
  ],
}

it('becomes a lesson that fits a link and preserves every configuration, except that assignments run on the CPU', () => {
  const lesson = decodeLesson(encodeLesson(toLessonInput(composition)))
  expect(lesson).toMatchObject({
    version: CONFIG_VERSION,
    id: 'gro-e-ma-2-teil',
    summary: composition.title,
    controls: ['alpha'],
    conclusion: 'Even shards teach more.',
  })
  expect(lesson.steps[0]).toMatchObject({
    text: ['First.', 'Second,\nstill second.'],
    trials: [],
    config: { alpha: 3 },
  })
  expect(lesson.steps.map(({ questions }) => questions)).toEqual([[], ['Why?', 'How much?']])
  expect(lesson.steps.map(({ view }) => view)).toEqual(['charts', 'workers'])
  expect(lesson.steps[1].trials.map(({ label }) => label)).toEqual(['Skewed', 'Usual'])
  for (const [i, { runs }] of composition.steps.entries())
    expect(listTrialConfigs(lesson, lesson.steps[i]).map(parseRunConfig)).toEqual(
      runs.map(({ config }) => ({ ...config, backend: 'simd' })),
    )
})

it('swaps neighboring steps, but not beyond the ends', () => {
  useComposition.setState(composition)
  moveStep(1, 1)
  moveStep(0, -1)
  expect(useComposition.getState().steps).toEqual(composition.steps)
  moveStep(1, -1)
  expect(useComposition.getState().steps.map(({ key }) => key)).toEqual(['2', '1'])
})

it('asks for what is missing', () => {
  expect(() => decodeLesson(encodeLesson(toLessonInput({ ...composition, title: '' })))).toThrow(
    /^title: got ""/,
  )
  const unnamed = {
    ...composition.steps[1],
    runs: composition.steps[1].runs.map((run) => ({ ...run, label: '' })),
  }
  expect(() =>
    decodeLesson(encodeLesson(toLessonInput({ ...composition, steps: [unnamed] }))),
  ).toThrow(/steps\.0\.trials\.0\.label/)
})

it('is read as it was stored', () => {
  expect(readStoredComposition(toStoredComposition(composition))).toEqual(composition)
})

it('gets today’s names and trainer, and questions, if an earlier release has stored it', () => {
  const config = { version: 6, shift: 'blur', optimizer: { id: 'adamw' } }
  const steps = [{ ...step, questions: undefined, runs: [{ label: '', config }] }]
  const stored = { ...composition, controls: ['shift', 'trainerVersion'], steps }
  const migrated = readStoredComposition(JSON.parse(JSON.stringify(stored)))
  expect(migrated.controls).toEqual(['featureSkew'])
  expect(migrated.steps[0].questions).toBe('')
  expect(migrated.steps[0].runs[0].config).toMatchObject({ featureSkew: 'blur' })
  expect(migrated.steps[0].runs[0].config).not.toHaveProperty('earlierTrainer')
})

it('forgets what was seen in a step when its run changes', () => {
  const seenStep = { ...composition.steps[0], others: { seen: '94 to 97 %', tabs: true } }
  useComposition.setState({ ...composition, steps: [seenStep] })
  replaceRuns(seenStep, [{ label: '', config: parseRunConfig({ alpha: 9 }) }])
  expect(useComposition.getState().steps[0].others).toEqual({ tabs: true })
})
