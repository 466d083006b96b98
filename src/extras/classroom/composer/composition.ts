/*
 * A *composition* is a lesson that a teacher is writing, in the form in which the composer edits
 * it: plain texts, and a complete configuration for each *run* (a button of a step). This file
 * changes it, and converts it to and from a lesson. There, runs are called *trials*, and a step and
 * its trials hold only the settings that differ.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { create } from 'zustand'
import type { ViewName } from '../../../app/api/base.ts'
import { offerUndo, removeWithUndo } from '../../../app/api/lab.ts'
import {
  type ControlName,
  type Lesson,
  type LessonInput,
  type LessonStep,
  listTrialConfigs,
} from '../../../app/api/lessons.ts'
import {
  CONFIG_VERSION,
  filterValues,
  findDifferingPaths,
  migrateSettingNames,
  parseChoices,
  type RunConfig,
  readPastConfig,
  type SettingValues,
  toStoredConfig,
  tryResolveConfig,
} from '../../../engine/index.ts'
import { composerTexts } from './texts.ts'

/** A configuration taken from the form, and the text of its button. */
export interface ComposedRun {
  label: string
  config: RunConfig
  /** the settings are a starting point for editing, not a run that the lesson compares */
  isDraft?: boolean
}

export interface ComposedStep {
  key: string
  title: string
  /** an empty line ends a paragraph */
  text: string
  /** a hint on what to watch during the step */
  watch: string
  /** the view that opens with the step */
  view: ViewName
  /** the questions, one in each line */
  questions: string
  /** at least one; the step begins with the first */
  runs: ComposedRun[]
  /**
   * The other fields of the original lesson's step, which the composer preserves. It edits only
   * `seen`, the text that says what the step's runs have shown.
   */
  others?: Partial<
    Pick<LessonStep, 'seen' | 'diagram' | 'axis' | 'charts' | 'panels' | 'tabs' | 'links'>
  >
}

export interface Composition {
  title: string
  summary: string
  /** the audience of the lesson from which this one was made */
  audience?: Lesson['audience']
  /** what all runs together show; may be empty */
  conclusion: string
  simulated: boolean
  /** controls that the lesson shows; empty for all of them */
  controls: ControlName[]
  steps: ComposedStep[]
}

export const EMPTY_COMPOSITION: Composition = {
  title: '',
  summary: '',
  audience: undefined,
  conclusion: '',
  simulated: true,
  controls: [],
  steps: [],
}

/** The lesson in the composer. drafts.ts saves it. */
export const useComposition = create<Composition>()(() => EMPTY_COMPOSITION)

export const toStoredComposition = (composition: Composition): Composition =>
  mapConfigs(composition, toStoredConfig)

function mapConfigs(
  composition: Composition,
  transform: (config: RunConfig) => RunConfig,
): Composition {
  const transformRun = (run: ComposedRun) => ({ ...run, config: transform(run.config) })
  return {
    ...composition,
    steps: composition.steps.map((step) => ({ ...step, runs: step.runs.map(transformRun) })),
  }
}

/** Migrates what any release has stored. The steps of the first releases have no questions. */
export function readStoredComposition(stored: Composition): Composition {
  return {
    ...EMPTY_COMPOSITION,
    ...stored,
    controls: migrateSettingNames(stored.controls) as ControlName[],
    steps: mapConfigs(stored, readSettings).steps.map((step) => ({
      ...step,
      questions: step.questions ?? '',
    })),
  }
}

/** A lesson's runs are yet to be trained, so no earlier trainer has a part in them. */
function readSettings(storedConfig: RunConfig): RunConfig {
  const { earlierTrainer, ...config } = readPastConfig(storedConfig)
  return config
}

export const createComposedStep = (step: Omit<ComposedStep, 'key'>): ComposedStep => ({
  ...step,
  key: bytesToHex(randomBytes(8)),
})

/** The reverse of `toLessonInput`. */
export const toComposition = (lesson: Lesson): Composition => ({
  title: lesson.title,
  summary: lesson.summary,
  audience: lesson.audience,
  conclusion: lesson.conclusion ?? '',
  simulated: lesson.simulated,
  controls: lesson.controls ?? [],
  steps: lesson.steps.map((step) => {
    const {
      title,
      text,
      watch = '',
      view,
      questions,
      trials,
      seen,
      axis,
      charts,
      tabs,
      links,
    } = step
    const runs = listTrialConfigs(lesson, step).map((config, i) => ({
      label: trials[i]?.label ?? '',
      config,
      ...(trials[i]?.isDraft && { isDraft: true }),
    }))
    const preservedFields = {
      ...(step.diagram && { diagram: step.diagram }),
      ...(seen && { seen }),
      ...(axis && { axis }),
      ...(charts && { charts }),
      ...(step.panels && { panels: step.panels }),
      ...(tabs && { tabs }),
      ...(links.length > 0 && { links }),
    }
    return createComposedStep({
      title,
      text: text.join('\n\n'),
      watch,
      view,
      questions: questions.join('\n'),
      runs,
      others: preservedFields,
    })
  }),
})

export const changeComposition = (changes: Partial<Composition>): void =>
  void useComposition.setState(changes)

export function changeStep(key: string, changes: Partial<ComposedStep>): void {
  useComposition.setState(({ steps }) => ({
    steps: steps.map((step) => (step.key === key ? { ...step, ...changes } : step)),
  }))
}

/** Gives a step other runs. What was seen in its former runs goes, which can be undone. */
export function replaceRuns(step: ComposedStep, runs: ComposedRun[]): void {
  const { seen, ...others } = step.others ?? {}
  changeStep(step.key, { runs, others })
  if (seen)
    offerUndo(composerTexts.seenRemoved, () => changeStep(step.key, { others: step.others }))
}

export const removeStep = (step: ComposedStep): void =>
  removeWithUndo(useComposition, 'steps', step, composerTexts.removed)

/** Swaps a step with the one before it (-1) or after it (1), if there is one. */
export function moveStep(index: number, direction: -1 | 1): void {
  useComposition.setState(({ steps }) => {
    const otherIndex = index + direction
    return otherIndex in steps
      ? { steps: steps.with(index, steps[otherIndex]).with(otherIndex, steps[index]) }
      : {}
  })
}

/** Turns the composition into a lesson, which `parseLesson` must still check. */
export function toLessonInput({
  title,
  summary,
  audience,
  conclusion,
  simulated,
  controls,
  steps,
}: Composition): LessonInput {
  const isAssignment = steps.some(({ questions }) => questions.trim() !== '')
  return {
    version: CONFIG_VERSION,
    id: toLessonId(title),
    title,
    summary: summary.trim() === '' ? title : summary,
    ...(audience && { audience }),
    simulated,
    ...(controls.length > 0 && { controls }),
    // An assignment runs on the CPU. GPUs round differently, so nobody could tell whether students
    // have the right results.
    steps: (isAssignment ? steps.map(pinToCpu) : steps).map(toLessonStep),
    ...(conclusion.trim() !== '' && { conclusion }),
  }
}

const pinToCpu = (step: ComposedStep): ComposedStep => ({
  ...step,
  runs: step.runs.map((run) =>
    run.config.backend === 'auto' ? { ...run, config: { ...run.config, backend: 'simd' } } : run,
  ),
})

function toLessonStep({
  title,
  text,
  watch,
  view,
  questions,
  runs,
  others: preservedFields,
}: ComposedStep): LessonInput['steps'][number] {
  const [firstRun] = runs
  const stepSettings = findOverrides(firstRun.config, {})
  const questionList = splitAndTrim(questions, /\n/)
  return {
    ...preservedFields,
    seen: preservedFields?.seen?.trim() || undefined,
    title,
    text: splitAndTrim(text, /\n\s*\n/),
    ...(questionList.length > 0 && { questions: questionList }),
    ...(watch.trim() !== '' && { watch }),
    view,
    config: stepSettings,
    // A single configuration needs no button, because the step begins with it.
    ...((runs.length > 1 || firstRun.label !== '') && {
      trials: runs.map(({ label, config, isDraft }) => ({
        label,
        config: findOverrides(config, stepSettings),
        ...(isDraft && { isDraft }),
      })),
    }),
  }
}

const splitAndTrim = (text: string, separator: RegExp) =>
  text
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== '')

/**
 * Returns the top-level fields that must override `baseSettings` to give `config`. It iterates,
 * because a field can change the defaults of others, which must then be overridden too.
 */
function findOverrides(
  config: RunConfig,
  baseSettings: SettingValues,
  overrides: SettingValues = {},
): SettingValues {
  const { values } = tryResolveConfig(parseChoices({ ...baseSettings, ...overrides }))
  const differingNames = findDifferingPaths(parseChoices(config), values).map(
    (path) => path.split('.')[0],
  )
  if (differingNames.every((name) => name in overrides)) return overrides
  return findOverrides(
    config,
    baseSettings,
    filterValues(config, (name) => name in overrides || differingNames.includes(name)),
  )
}

/** Turns a title into lower-case words for the address. */
function toLessonId(title: string): string {
  const words = title
    .normalize('NFKD')
    .toLowerCase()
    .match(/[a-z0-9]+/g) ?? ['lesson']
  return words.join('-').slice(0, 60).replace(/-$/, '')
}
