import { z } from 'zod'
import {
  allowedNames,
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  isConfigVersion,
  isText,
  quoteValue,
  type RunConfig,
  resolveStored,
  runConfigSchema,
  shortened,
  sum,
} from '../../../engine/index.ts'
import { formatFieldIssue, parseNumbersInSettings } from '../../../library/index.ts'
import { viewNames } from '../../base/state.ts'
import { xAxes } from '../../record/charts/rows.ts'

function text(max: number) {
  const allowed = `allowed: 1 to ${max} characters`
  return z.string().trim().min(1, allowed).max(max, allowed)
}

function listOf<Item extends z.ZodType>(item: Item, max: number, what: string) {
  const allowed = `allowed: 1 to ${max} ${what}`
  return z.array(item).min(1, allowed).max(max, allowed)
}

/** Most characters of a configuration as JSON. A RunConfig with all fields takes about 500. */
const MAX_CONFIG = 4_000

/**
 * Part of a RunConfig. Its fields replace whole fields of the configurations before it:
 * `algorithm`, for example, with all its hyperparameters.
 */
const configPart = z
  .record(z.string(), z.unknown())
  .refine((config) => lengthOf(config) <= MAX_CONFIG, {
    error: `allowed: at most ${MAX_CONFIG} characters`,
    abort: true,
  })

function lengthOf(config: unknown): number {
  try {
    return JSON.stringify(config).length
  } catch {
    // It is nested too deeply for JSON.stringify.
    return Number.POSITIVE_INFINITY
  }
}

const fieldNames = Object.keys(runConfigSchema.shape) as (keyof RunConfig)[]

/**
 * Controls of the form that a lesson can show: the fields of a run, and the choice of where to run.
 */
export const controlNames = ['where', ...fieldNames] as const
export type ControlName = (typeof controlNames)[number]

/** The panels of a step that are not charts. */
export const cardNames = ['swarm', 'pull', 'shards', 'numbers', 'tabs'] as const
export type CardName = (typeof cardNames)[number]

const trialSchema = z.strictObject({
  /** text of the button, which says what it does: "Make the data non-IID" */
  label: text(60),
  config: configPart.default({}),
  /** only something to change by hand, and not a run that the lesson compares */
  isDraft: z.boolean().optional(),
})

const stepSchema = z.strictObject({
  title: text(80),
  /** paragraphs, with a few sentences in total */
  text: listOf(text(1_000), 6, 'paragraphs'),
  /** a drawing of the lab's own, below the text */
  diagram: z.enum(['tracking']).optional(),
  /** what to look at during the run */
  watch: text(300).optional(),
  /** the result to expect, as seen when the lesson was tried; shown on demand */
  seen: text(800).optional(),
  /**
   * answered below the step's text. A lesson with questions is an assignment: it has a table of all
   * its runs, and a file to hand in
   */
  questions: z.array(text(500)).max(10).default([]),
  /** the view that opens with the step */
  view: z.enum(viewNames).default('charts'),
  axis: z.enum(xAxes).optional(),
  /** names of the charts that come first, because the step speaks of them */
  charts: z.array(text(40)).max(2).optional(),
  /**
   * all that the step shows beside its text: names of charts, or of `cardNames`. The first gets the
   * most room. A step without them shows the whole dashboard
   */
  panels: listOf(text(40), 3, 'panels').optional(),
  /** settings that all trials of the step share, in addition to those of the lesson */
  config: configPart.default({}),
  /**
   * buttons that change the form's settings. The step begins with the first one, or with its own
   * configuration if it has none
   */
  trials: z.array(trialSchema).max(6).default([]),
  /** shows a button that opens more tabs of the room */
  tabs: z.boolean().default(false),
  /** links to other pages of the lab */
  links: z
    .array(
      z.strictObject({
        label: text(60),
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
export const lessonSchema = z
  .strictObject({
    /**
     * version of its settings; lessons of the first release (2026-12-20) lack it and have version 1
     */
    version: z
      .custom<number>(
        isConfigVersion,
        `allowed: 0 to ${CONFIG_VERSION}; a newer Tabswarm has made the lesson, so update this one`,
      )
      .default(1),
    /** its name in the address */
    id: z
      .string()
      .max(60)
      .regex(/^[a-z0-9]+(-[a-z0-9]+)*$/, 'expected lower-case words with - between them'),
    title: text(80),
    summary: text(240),
    /**
     * who can follow it: people without any background, with some machine learning, or with some
     * optimization
     */
    audience: z.enum(['everyone', 'students', 'researchers']).optional(),
    /** runs use simulated workers in the tab that shows the lesson */
    simulated: z.boolean().default(true),
    /** settings that all runs of the lesson share */
    config: configPart.default({}),
    /** the controls that the lesson shows; all of them if undefined */
    controls: z.array(z.enum(controlNames)).optional(),
    steps: listOf(stepSchema, 20, 'steps'),
    /** what all runs together have shown; appears at the end, once all of them have been run */
    conclusion: text(1_000).optional(),
  })
  .superRefine((lesson, context) => {
    // Answers are kept by the text of their question.
    const asked = new Set<string>()
    for (const [i, { questions }] of lesson.steps.entries())
      for (const [j, question] of questions.entries()) {
        if (asked.has(question))
          context.addIssue({
            code: 'custom',
            path: ['steps', i, 'questions', j],
            message: 'allowed: each question once',
            input: question,
          })
        asked.add(question)
      }
    for (const { path, config } of allConfigs(lesson)) {
      try {
        resolveStored(config)
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error
        for (const { field, message } of error.issues)
          context.addIssue({
            code: 'custom',
            path: [...path, ...field.split('.')],
            message: formatFieldIssue(field, message),
            params: { complete: true },
          })
      }
    }
  })

export type Lesson = z.output<typeof lessonSchema>
export type LessonInput = z.input<typeof lessonSchema>
export type LessonStep = Lesson['steps'][number]

export const listQuestions = ({ steps }: Pick<Lesson, 'steps'>): string[] =>
  steps.flatMap(({ questions }) => questions)

/** Whether the lesson has something to hand in. */
export const isAssignment = (lesson: Pick<Lesson, 'steps'>): boolean =>
  lesson.steps.some(({ questions }) => questions.length > 0)

/**
 * About how long a lesson takes, in fives of minutes: reading 120 words a minute, a minute for each
 * run or three with text, and three for each question.
 */
export function minutesOf(lesson: Lesson): number {
  const runs = lesson.steps.flatMap((step) => listTrialConfigs(lesson, step))
  const words = lesson.steps.flatMap(({ text, watch = '', seen = '' }) =>
    [...text, watch, seen].join(' ').split(' '),
  ).length
  const minutes =
    words / 120 +
    sum(runs.map(({ dataset }) => (isText(dataset) ? 3 : 1))) +
    3 * listQuestions(lesson).length
  return 5 * Math.ceil(minutes / 5)
}

/** Most issues in one error, because nobody reads more. */
const MAX_ISSUES = 20

/** Thrown for an invalid lesson. The message has one line per issue. */
export class LessonError extends Error {
  readonly kind = 'lesson'
  constructor(readonly issues: ConfigIssue[]) {
    super(issues.map(({ field, message }) => `${field}: ${message}`).join('\n'))
  }
}

/**
 * Fills in defaults and checks every configuration of the lesson. Throws LessonError, which names
 * the field, the value and what is allowed.
 */
export function parseLesson(input: unknown): Lesson {
  const result = lessonSchema.safeParse(input, { reportInput: true })
  if (result.success) return result.data
  throw new LessonError(result.error.issues.slice(0, MAX_ISSUES).map(describeIssue))
}

/** The configurations of a step's trials. The step begins with the first. */
export const listTrialConfigs = (...of: Parameters<typeof writtenIn>): RunConfig[] =>
  writtenIn(...of).map((written) => resolveStored(written).config)

function writtenIn(
  { version, config }: Pick<Lesson, 'version' | 'config'>,
  step: LessonStep,
): unknown[] {
  const common = { version, ...config, ...step.config }
  const all =
    step.trials.length === 0
      ? [common]
      : step.trials.map((trial) => ({ ...common, ...trial.config }))
  return all.map((config) => parseNumbersInSettings(config))
}

function* allConfigs(lesson: Pick<Lesson, 'version' | 'config' | 'steps'>) {
  for (const [i, step] of lesson.steps.entries())
    for (const [j, config] of writtenIn(lesson, step).entries())
      yield {
        path: ['steps', i, ...(step.trials.length === 0 ? [] : ['trials', j]), 'config'],
        config,
      }
}

function describeIssue(issue: z.core.$ZodIssue): ConfigIssue {
  const field = issue.path.join('.') || 'lesson'
  if (issue.code === 'unrecognized_keys')
    return { field: shortened([...issue.path, issue.keys[0]].join('.')), message: 'unknown field' }
  if (issue.code === 'custom' && issue.params?.complete) return { field, message: issue.message }
  if (issue.code === 'invalid_value')
    return {
      field,
      message: `got ${quoteValue(issue.input)}; ${allowedNames(issue.input, issue.values.map(String))}`,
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
