import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { create } from 'zustand'
import { createJSONStorage, persist } from 'zustand/middleware'
import type { ViewName } from '../../../app/api/base.ts'
import { browserStorage } from '../../../app/api/base.ts'
import { changeWithUndo, removeWithUndo, useLab } from '../../../app/api/lab.ts'
import {
  type ControlName,
  type Lesson,
  type LessonInput,
  type LessonStep,
  listTrialConfigs,
} from '../../../app/api/lessons.ts'
import {
  filterValues,
  findConfigVersion,
  findDifferingPaths,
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
  /** as in a lesson's trial */
  isDraft?: boolean
}

export interface ComposedStep {
  key: string
  title: string
  /** an empty line ends a paragraph */
  text: string
  watch: string
  /** the view that opens with the step */
  view: ViewName
  /** one in each line */
  questions: string
  /** at least one; the step begins with the first */
  runs: ComposedRun[]
  /** what the composer does not show of the lesson from which this one was made */
  others?: Partial<
    Pick<LessonStep, 'seen' | 'diagram' | 'axis' | 'charts' | 'panels' | 'tabs' | 'links'>
  >
}

/** A lesson that a teacher is writing. */
export interface Composition {
  title: string
  summary: string
  /** of the lesson from which this one was made */
  audience?: Lesson['audience']
  /** what all runs together show; may be empty */
  conclusion: string
  simulated: boolean
  /** controls that the lesson shows; empty for all of them */
  controls: ControlName[]
  steps: ComposedStep[]
}

const empty: Composition = {
  title: '',
  summary: '',
  audience: undefined,
  conclusion: '',
  simulated: true,
  controls: [],
  steps: [],
}

/**
 * The lesson being written. The browser stores it, so that a reload loses nothing. It is read at
 * once, so what reads it must be a `function`.
 */
export const useComposition = create<Composition>()(
  persist(() => empty, {
    name: 'tabswarm-lesson',
    storage: createJSONStorage(() => browserStorage),
    partialize: (composition) => withConfigs(composition, toStoredConfig),
    merge: (kept, composition) => ({
      ...composition,
      ...withConfigs(withQuestions(kept as Composition), readPastConfig),
    }),
  }),
)

function withConfigs(
  composition: Composition,
  change: (config: RunConfig) => RunConfig,
): Composition {
  const changed = (run: ComposedRun) => ({ ...run, config: change(run.config) })
  return {
    ...composition,
    steps: composition.steps.map((step) => ({ ...step, runs: step.runs.map(changed) })),
  }
}

/** Steps that earlier releases have stored have no questions. */
function withQuestions(kept: Composition): Composition {
  return {
    ...kept,
    steps: kept.steps.map((step) => ({ ...step, questions: step.questions ?? '' })),
  }
}

export const newStep = (step: Omit<ComposedStep, 'key'>): ComposedStep => ({
  ...step,
  key: bytesToHex(randomBytes(8)),
})

/** Takes a lesson as the beginning of a new one. Can be undone. */
export const composeFrom = (lesson: Lesson): void =>
  changeWithUndo(useComposition, compositionOf(lesson), composerTexts.began(lesson.title))

/** The reverse of `lessonOf`. */
export const compositionOf = (lesson: Lesson): Composition => ({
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
    const others = {
      ...(step.diagram && { diagram: step.diagram }),
      ...(seen && { seen }),
      ...(axis && { axis }),
      ...(charts && { charts }),
      ...(step.panels && { panels: step.panels }),
      ...(tabs && { tabs }),
      ...(links.length > 0 && { links }),
    }
    return newStep({
      title,
      text: text.join('\n\n'),
      watch,
      view,
      questions: questions.join('\n'),
      runs,
      others,
    })
  }),
})

export const clearComposition = (): void =>
  changeWithUndo(useComposition, empty, composerTexts.cleared)

export const changeComposition = (changes: Partial<Composition>): void =>
  void useComposition.setState(changes)

export function changeStep(key: string, changes: Partial<ComposedStep>): void {
  useComposition.setState(({ steps }) => ({
    steps: steps.map((step) => (step.key === key ? { ...step, ...changes } : step)),
  }))
}

export const removeStep = (step: ComposedStep): void =>
  removeWithUndo(useComposition, 'steps', step, composerTexts.removed)

/** Swaps a step with the one before it (-1) or after it (1), if there is one. */
export function moveStep(index: number, by: -1 | 1): void {
  useComposition.setState(({ steps }) => {
    const other = index + by
    return other in steps
      ? { steps: steps.with(index, steps[other]).with(other, steps[index]) }
      : {}
  })
}

/** Releases that know this version of the settings know questions too. */
const FIRST_WITH_QUESTIONS = 4
/** The same for a lesson's audience and the charts of its steps. */
const FIRST_WITH_AUDIENCE = 5
/** The same for the view “Compare”, and for diagrams. */
const FIRST_WITH_COMPARE = 7
/** The same for the panels of a step. */
const FIRST_WITH_PANELS = 10

/** Turns the composition into a lesson, which `parseLesson` must still check. */
export function lessonOf({
  title,
  summary,
  audience,
  conclusion,
  simulated,
  controls,
  steps,
}: Composition): LessonInput {
  const isAssignment = steps.some(({ questions }) => questions.trim() !== '')
  // Earlier releases open lessons that need nothing newer. About others they say that they have to
  // be updated.
  const version = Math.max(
    isAssignment ? FIRST_WITH_QUESTIONS : 0,
    steps.some(({ others }) => others?.panels) ? FIRST_WITH_PANELS : 0,
    steps.some(({ view, others }) => view === 'compare' || others?.diagram)
      ? FIRST_WITH_COMPARE
      : 0,
    audience || steps.some(({ others }) => others?.charts) ? FIRST_WITH_AUDIENCE : 0,
    ...steps.flatMap(({ runs }) => runs.map(({ config }) => findConfigVersion(config))),
  )
  return {
    version,
    id: idOf(title),
    title,
    summary: summary.trim() === '' ? title : summary,
    ...(audience && { audience }),
    simulated,
    ...(controls.length > 0 && { controls }),
    // GPUs round differently, so nobody could tell whether students have the right results.
    steps: (isAssignment ? steps.map(onCpu) : steps).map((step) => stepOf(step, version)),
    ...(conclusion.trim() !== '' && { conclusion }),
  }
}

const onCpu = (step: ComposedStep): ComposedStep => ({
  ...step,
  runs: step.runs.map((run) =>
    run.config.backend === 'auto' ? { ...run, config: { ...run.config, backend: 'simd' } } : run,
  ),
})

function stepOf(
  { title, text, watch, view, questions, runs, others }: ComposedStep,
  version: number,
): LessonInput['steps'][number] {
  const [first] = runs
  const common = partOf(first.config, {}, version)
  const asked = partsOf(questions, /\n/)
  return {
    ...others,
    title,
    text: partsOf(text, /\n\s*\n/),
    ...(asked.length > 0 && { questions: asked }),
    ...(watch.trim() !== '' && { watch }),
    view,
    config: common,
    // A single configuration needs no button, because the step begins with it.
    ...((runs.length > 1 || first.label !== '') && {
      trials: runs.map(({ label, config, isDraft }) => ({
        label,
        config: partOf(config, common, version),
        ...(isDraft && { isDraft }),
      })),
    }),
  }
}

const partsOf = (text: string, between: RegExp) =>
  text
    .split(between)
    .map((part) => part.trim())
    .filter((part) => part !== '')

/**
 * The whole fields that must be put over `beneath` to get `config`. A field can bring a recipe,
 * which makes more of them necessary.
 */
function partOf(
  config: RunConfig,
  beneath: SettingValues,
  version: number,
  part: SettingValues = {},
): SettingValues {
  const { values } = tryResolveConfig(parseChoices({ ...beneath, ...part }), { version })
  const names = findDifferingPaths(parseChoices(config), values).map((path) => path.split('.')[0])
  if (names.every((name) => name in part)) return part
  return partOf(
    config,
    beneath,
    version,
    filterValues(config, (name) => name in part || names.includes(name)),
  )
}

/** Turns a title into lower-case words for the address. */
function idOf(title: string): string {
  const words = title
    .normalize('NFKD')
    .toLowerCase()
    .match(/[a-z0-9]+/g) ?? ['lesson']
  return words.join('-').slice(0, 60).replace(/-$/, '')
}

export const closeComposer = (): void => useLab.setState({ composing: false })
