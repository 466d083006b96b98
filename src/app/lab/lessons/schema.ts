/*
 * The format of a lesson: a guided sequence of *steps*, each with text and one or more *trials*,
 * which are run settings to try. Settings are layered: a trial overrides its step, and a step
 * overrides the lesson.
 */

import { z } from 'zod'
import {
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  describeAllowedNames,
  isConfigVersion,
  isText,
  migrateSettingNames,
  migrateSettings,
  quoteValue,
  type RunConfig,
  resolveConfig,
  runConfigSchema,
  type SettingValues,
  sum,
  truncateText,
} from '../../../engine/index.ts'
import { formatFieldIssue, parseNumbersInSettings } from '../../../library/index.ts'
import { viewNames } from '../../base/state.ts'
import { xAxes } from '../../record/charts/rows.ts'

function boundedText(max: number) {
  const allowed = `allowed: 1 to ${max} characters`
  return z.string().trim().min(1, allowed).max(max, allowed)
}

function boundedList<Item extends z.ZodType>(item: Item, max: number, itemsName: string) {
  const allowed = `allowed: 1 to ${max} ${itemsName}`
  return z.array(item).min(1, allowed).max(max, allowed)
}

/**
 * The limit on the characters of a configuration as JSON. A RunConfig with all fields takes about
 * 500.
 */
const MAX_CONFIG_LENGTH = 4_000

/**
 * Part of a RunConfig. Each of its fields replaces the whole field of the layer below, such as
 * `algorithm` with all its hyperparameters.
 */
const partialConfigSchema = z
  .record(z.string(), z.unknown())
  .refine((config) => measureJsonLength(config) <= MAX_CONFIG_LENGTH, {
    error: `allowed: at most ${MAX_CONFIG_LENGTH} characters`,
    abort: true,
  })

function measureJsonLength(config: unknown): number {
  try {
    return JSON.stringify(config).length
  } catch {
    // It is nested too deeply for JSON.stringify.
    return Number.POSITIVE_INFINITY
  }
}

const fieldNames = Object.keys(runConfigSchema.shape) as (keyof RunConfig)[]

/**
 * Controls of the form that a lesson can show: the fields of a run, and `where`, the choice of
 * where to run.
 */
export const controlNames = ['where', ...fieldNames] as const
export type ControlName = (typeof controlNames)[number]

/**
 * The panels of a step that are not charts. `swarm` draws the workers and their links, `pull` the
 * directions of their gradients, and `numbers` lists the latest metrics.
 */
export const cardNames = ['swarm', 'pull', 'shards', 'numbers', 'tabs'] as const
export type CardName = (typeof cardNames)[number]

const trialSchema = z.strictObject({
  /** text of the button, which says what it does: "Make the data non-IID" */
  label: boundedText(60),
  config: partialConfigSchema.default({}),
  /** the settings are a starting point for editing, not a run that the lesson compares */
  isDraft: z.boolean().optional(),
})

const stepSchema = z.strictObject({
  title: boundedText(80),
  /** paragraphs, with a few sentences in total */
  text: boundedList(boundedText(1_000), 6, 'paragraphs'),
  /** a built-in diagram, shown below the text */
  diagram: z.enum(['tracking']).optional(),
  /** what to look at during the run */
  watch: boundedText(300).optional(),
  /** the result to expect, as seen when the lesson was tried; shown on demand */
  seen: boundedText(800).optional(),
  /**
   * questions that the student answers below the step's text. A lesson with questions is an
   * assignment: it has a table of all its runs, and a file to hand in
   */
  questions: z.array(boundedText(500)).max(10).default([]),
  /** the view that opens with the step */
  view: z.enum(viewNames).default('charts'),
  axis: z.enum(xAxes).optional(),
  /** names of the charts that come first, because the step speaks of them */
  charts: z.array(boundedText(40)).max(2).optional(),
  /**
   * the only panels that the step shows beside its text: names of charts, or of `cardNames`. The
   * first gets the most room. A step without panels shows the whole dashboard
   */
  panels: boundedList(boundedText(40), 3, 'panels').optional(),
  /** settings that all trials of the step share, in addition to those of the lesson */
  config: partialConfigSchema.default({}),
  /**
   * buttons that change the form's settings. The step begins with the first one, or with its own
   * configuration if it has none
   */
  trials: z.array(trialSchema).max(6).default([]),
  /** whether the step shows a button that opens more browser tabs as workers */
  tabs: z.boolean().default(false),
  /** links to other pages of the lab */
  links: z
    .array(
      z.strictObject({
        label: boundedText(60),
        page: z.string().regex(/^(?:quadratic|reconstruction)\.html(\?[\w=&.,-]{0,100})?$/),
      }),
    )
    .max(3)
    .default([]),
})

/**
 * A lesson: steps of text beside the charts, each with configurations to try. It is plain data,
 * either in a file of the library or inside a link.
 */
const lessonSchema = z
  .strictObject({
    /** version of its settings; without one, it has today's defaults */
    version: z
      .custom<number>(
        isConfigVersion,
        `allowed: 0 to ${CONFIG_VERSION}; a newer Tabswarm has made the lesson, so update this one`,
      )
      .optional(),
    /** the lesson's name in the URL */
    id: z
      .string()
      .max(60)
      .regex(/^[a-z0-9]+(-[a-z0-9]+)*$/, 'expected lower-case words with - between them'),
    title: boundedText(80),
    summary: boundedText(240),
    /**
     * who can follow it: people without any background, with some machine learning, or with some
     * optimization
     */
    audience: z.enum(['everyone', 'students', 'researchers']).optional(),
    /** runs use simulated workers in the tab that shows the lesson */
    simulated: z.boolean().default(true),
    /** settings that all runs of the lesson share */
    config: partialConfigSchema.default({}),
    /** the controls that the lesson shows; all of them if undefined */
    controls: z.array(z.enum(controlNames)).optional(),
    steps: boundedList(stepSchema, 20, 'steps'),
    /** what all runs together have shown; appears at the end, once all of them have been run */
    conclusion: boundedText(1_000).optional(),
  })
  .superRefine((lesson, context) => {
    // Answers are stored under the text of their question, so questions must be unique.
    const seenQuestions = new Set<string>()
    for (const [i, { questions }] of lesson.steps.entries())
      for (const [j, question] of questions.entries()) {
        if (seenQuestions.has(question))
          context.addIssue({
            code: 'custom',
            path: ['steps', i, 'questions', j],
            message: 'allowed: each question once',
            input: question,
          })
        seenQuestions.add(question)
      }
    for (const { path, config } of iterateTrialSettings(lesson)) {
      try {
        resolveRun(migrateRun(config, lesson.version))
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error
        for (const { field, message } of error.issues)
          context.addIssue({
            code: 'custom',
            path: [...path, ...field.split('.')],
            message: formatFieldIssue(field, message),
            /** `complete` tells `describeIssue` that the message needs no "got …" before it. */
            params: { complete: true },
          })
      }
    }
  })

export type Lesson = z.output<typeof lessonSchema>
export type LessonInput = z.input<typeof lessonSchema>
export type LessonStep = Lesson['steps'][number]

const WORDS_PER_MINUTE = 120
const MINUTES_PER_RUN = 1
const MINUTES_PER_LANGUAGE_MODEL_RUN = 3
const MINUTES_PER_QUESTION = 3
const ROUNDING_MINUTES = 5

export const listQuestions = ({ steps }: Pick<Lesson, 'steps'>): string[] =>
  steps.flatMap(({ questions }) => questions)

/** Whether the lesson has something to hand in. */
export const isAssignment = (lesson: Pick<Lesson, 'steps'>): boolean =>
  lesson.steps.some(({ questions }) => questions.length > 0)

/** Estimates how long a lesson takes, rounded up to five minutes. */
export function estimateLessonMinutes(lesson: Lesson): number {
  const runs = lesson.steps.flatMap((step) => listTrialConfigs(lesson, step))
  const wordCount = lesson.steps.flatMap(({ text, watch = '', seen = '' }) =>
    [...text, watch, seen].join(' ').split(' '),
  ).length
  const minutes =
    wordCount / WORDS_PER_MINUTE +
    sum(
      runs.map(({ dataset }) =>
        isText(dataset) ? MINUTES_PER_LANGUAGE_MODEL_RUN : MINUTES_PER_RUN,
      ),
    ) +
    MINUTES_PER_QUESTION * listQuestions(lesson).length
  return ROUNDING_MINUTES * Math.ceil(minutes / ROUNDING_MINUTES)
}

/** The most issues that one error lists. Nobody would read more. */
const MAX_ISSUES = 20

/** Thrown for an invalid lesson. The message has one line per issue. */
export class LessonError extends Error {
  readonly kind = 'lesson'
  constructor(readonly issues: ConfigIssue[]) {
    super(issues.map(({ field, message }) => `${field}: ${message}`).join('\n'))
  }
}

/**
 * Fills in defaults, migrates the lesson to today's version, and checks each of its configurations.
 * Throws LessonError, which names the field, the value and what is allowed.
 */
export function parseLesson(input: unknown): Lesson {
  const result = lessonSchema.safeParse(migrateControls(input), { reportInput: true })
  if (result.success) return migrateRuns(result.data)
  throw new LessonError(result.error.issues.slice(0, MAX_ISSUES).map(describeIssue))
}

/** Gives a stored lesson's controls today's names, which are the only ones that the schema knows. */
function migrateControls(input: unknown): unknown {
  const { version, controls } = Object(input)
  if (version === CONFIG_VERSION || !Array.isArray(controls)) return input
  return { ...Object(input), controls: migrateSettingNames(controls) }
}

/**
 * Migrates the settings of a stored lesson. Which former defaults a run needs depends on all its
 * layers together, so each run gets its settings whole, and the layers below it are emptied.
 */
function migrateRuns(lesson: Lesson): Lesson {
  if (lesson.version === CONFIG_VERSION) return lesson
  const steps = lesson.steps.map((step) => {
    const runs = mergeTrialSettings(lesson, step).map((settings) =>
      migrateRun(settings, lesson.version),
    )
    if (step.trials.length === 0) return { ...step, config: runs[0] }
    const trials = step.trials.map((trial, i) => ({ ...trial, config: runs[i] }))
    return { ...step, config: {}, trials }
  })
  return { ...lesson, version: CONFIG_VERSION, config: {}, steps }
}

function migrateRun(settings: SettingValues, version: number | undefined): SettingValues {
  if (version === CONFIG_VERSION) return settings
  return migrateSettings({ version, ...settings }, { parseValues: parseNumbers }).values
}

/** Returns the complete configuration of each trial of a step. The step begins with the first. */
export const listTrialConfigs = (lesson: Pick<Lesson, 'config'>, step: LessonStep): RunConfig[] =>
  mergeTrialSettings(lesson, step).map(resolveRun)

function mergeTrialSettings({ config }: Pick<Lesson, 'config'>, step: LessonStep): SettingValues[] {
  const stepSettings = { ...config, ...step.config }
  if (step.trials.length === 0) return [stepSettings]
  return step.trials.map((trial) => ({ ...stepSettings, ...trial.config }))
}

const resolveRun = (settings: SettingValues): RunConfig =>
  resolveConfig(parseNumbers(settings)).config

const parseNumbers = (settings: SettingValues) => parseNumbersInSettings(settings) as SettingValues

function* iterateTrialSettings(lesson: Pick<Lesson, 'config' | 'steps'>) {
  for (const [i, step] of lesson.steps.entries())
    for (const [j, config] of mergeTrialSettings(lesson, step).entries()) {
      const hasTrials = step.trials.length > 0
      const path = hasTrials ? ['steps', i, 'trials', j, 'config'] : ['steps', i, 'config']
      yield { path, config }
    }
}

function describeIssue(issue: z.core.$ZodIssue): ConfigIssue {
  const field = issue.path.join('.') || 'lesson'
  if (issue.code === 'unrecognized_keys')
    return {
      field: truncateText([...issue.path, issue.keys[0]].join('.')),
      message: 'unknown field',
    }
  if (issue.code === 'custom' && issue.params?.complete) return { field, message: issue.message }
  if (issue.code === 'invalid_value')
    return {
      field,
      message: `got ${quoteValue(issue.input)}; ${describeAllowedNames(issue.input, issue.values.map(String))}`,
    }
  return { field, message: `got ${quoteValue(issue.input)}; ${issue.message}` }
}

/** The lesson that this page shows, and the step in it. */
export interface LessonPosition {
  lesson: Lesson
  /** index of the step */
  step: number
  /** the encoded lesson from the link; null for a lesson of the library */
  code: string | null
}

/** A run that began while the lesson was at this step. */
export interface LessonRunId {
  id: string
  step: number
}
