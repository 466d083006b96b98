// @module-tag long

import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parseRunConfig, scores, type Task } from '../../../../engine/index.ts'
import { toComposition, toLessonInput } from '../../../../extras/classroom/composer/composition.ts'
import { listEmbeddableCharts } from '../../../record/charts/index.ts'
import {
  cardNames,
  estimateLessonMinutes,
  isAssignment,
  type Lesson,
  listTrialConfigs,
  parseLesson,
} from '../schema.ts'
import {
  findLesson,
  getIntroLesson,
  listCifarEditions,
  listLessons,
  selectEdition,
} from './index.ts'

it('has nineteen lessons, each with an address of its own', () => {
  expect(new Set(listLessons().map(({ id }) => id)).size).toBe(19)
})

it('has CIFAR-10 editions of five lessons, each with its own expected results', () => {
  expect(listLessons().map((lesson) => selectEdition(lesson, false))).toEqual(listLessons())
  const moved = listLessons().filter((lesson) => selectEdition(lesson, true) !== lesson)
  expect(moved).toHaveLength(5)
  for (const lesson of moved) {
    const edition = selectEdition(lesson, true)
    expect(findLesson(edition.id)).toBe(edition)
    expect(JSON.stringify(edition.steps)).not.toMatch(/shapes|triangle/)
    for (const [i, { seen }] of edition.steps.entries()) expect(seen).not.toBe(lesson.steps[i].seen)
  }
})

describe.each([...listLessons(), ...listCifarEditions()])('$id', (lesson) => {
  it('uses only data that comes with the lab, and is short enough for a class', () => {
    for (const step of lesson.steps)
      for (const config of listTrialConfigs(lesson, step).map(parseRunConfig)) {
        // Only real photos show what the backbone knows. The lab's server prepares both by itself.
        expect(
          lesson.id === 'a-good-start' || listCifarEditions().includes(lesson)
            ? ['cifar10']
            : ['shapes10', 'speeches'],
        ).toContain(config.dataset)
        // The story has only three runs, so each may take up to a minute.
        expect(config.workers * config.batchSize * config.steps).toBeLessThanOrEqual(
          lesson === selectEdition(getIntroLesson(), true) ? 64_000 : 20_000,
        )
      }
  })

  it('says in every step what to watch, and unless that is asked, what was seen; offers no trial twice', () => {
    expect(lesson.conclusion !== undefined).toBe(!isAssignment(lesson))
    for (const step of lesson.steps) {
      expect(step.watch, step.title).toBeDefined()
      expect(step.seen !== undefined, step.title).toBe(!isAssignment(lesson))
      const configs = listTrialConfigs(lesson, step).map((config) =>
        JSON.stringify(parseRunConfig(config)),
      )
      expect(new Set(configs).size).toBe(configs.length)
    }
  })

  it('can be copied into the composer without losing anything', { tags: 'long' }, () => {
    const { version, id, config, controls = [], steps, ...texts } = lesson
    const other = parseLesson(toLessonInput(toComposition(lesson)))
    expect(other).toMatchObject({ ...texts, ...(controls.length > 0 && { controls }) })
    for (const [i, step] of steps.entries()) {
      const { config: _, trials, ...rest } = step
      expect(other.steps[i]).toMatchObject(rest)
      expect(other.steps[i].trials.map(({ label, isDraft }) => [label, isDraft])).toEqual(
        trials.map(({ label, isDraft }) => [label, isDraft]),
      )
      expect(listTrialConfigs(other, other.steps[i]).map(parseRunConfig)).toEqual(
        listTrialConfigs(lesson, step).map(parseRunConfig),
      )
    }
  })

  it('shows the panels that its steps refer to', () => {
    const changed = new Set(
      lesson.steps
        .flatMap(({ config, trials }) => [config, ...trials.map((trial) => trial.config)])
        .flatMap(Object.keys),
    )
    for (const name of changed) expect(lesson.controls).toContain(name)
  })
})

it.each(listLessons())(
  '$id names its audience, and only panels that exist',
  ({ audience, steps }) => {
    expect(audience).toBeDefined()
    const names = (Object.keys(scores) as Task[]).flatMap((task) =>
      listEmbeddableCharts(task).map(({ name }) => name),
    )
    const panels = steps.flatMap(({ panels = [] }) => panels)
    expect([...names, 'clients', ...cardNames]).toEqual(expect.arrayContaining(panels))
  },
)

it.each(['', '-cifar10'])(
  'the tracking lesson%s has today’s GT-DSUM, and stored links keep theirs',
  (edition) => {
    const algorithmIn = (lesson?: Lesson) =>
      lesson && listTrialConfigs(lesson, lesson.steps[1])[0].algorithm
    expect(algorithmIn(findLesson(`gradient-tracking-2${edition}`))).toEqual(
      parseRunConfig({ algorithm: { id: 'gt-dsum', localSteps: 6 } }).algorithm,
    )
    expect(algorithmIn(findLesson(`gradient-tracking${edition}`))).toMatchObject({
      momentumChanges: 'each-step',
    })
  },
)

it.each([
  ['label-skew-and-its-cure', 0.02],
  ['label-skew-and-its-cure-cifar10', 0.02],
  ['compression-and-error-feedback', 0.06],
])('stored links to %s keep its seed and its learning rate', (id, learningRate) => {
  const lesson = findLesson(id) ?? expect.fail()
  for (const step of lesson.steps.slice(0, 3))
    for (const config of listTrialConfigs(lesson, step))
      expect(parseRunConfig(config)).toMatchObject({ seed: 42, learningRate })
})

it('the manual gives each lesson the minutes that the menu does', () => {
  const manual = readFileSync('docs/guides/teaching.md', 'utf8')
  for (const lesson of listLessons())
    expect(manual).toContain(
      `\`${lesson.id}\` | ${lesson.audience} | ${lesson.steps.length} | ${estimateLessonMinutes(lesson)} |`,
    )
})
