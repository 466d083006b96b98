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
    expect(lesson.conclusion ?? '', 'figures come from the user’s runs').not.toMatch(
      /\d (%|points)/,
    )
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

it.each([
  ['gradient-tracking', 'gradient-tracking-2'],
  ['gradient-tracking-cifar10', 'gradient-tracking-2-cifar10'],
  ['label-skew-and-its-cure', 'label-skew-and-its-cure-2'],
  ['label-skew-and-its-cure-cifar10', 'label-skew-and-its-cure-2-cifar10'],
  ['compression-and-error-feedback', 'compression-and-error-feedback-2'],
])('stored links to %s open %s', (alias, id) => {
  expect(findLesson(alias)?.id).toBe(id)
})

it('the manual gives each lesson the minutes that the menu does', () => {
  const manual = readFileSync('docs/guides/teaching.md', 'utf8')
  for (const lesson of listLessons())
    expect(manual).toContain(
      `\`${lesson.id}\` | ${lesson.audience} | ${lesson.steps.length} | ${estimateLessonMinutes(lesson)} |`,
    )
})
