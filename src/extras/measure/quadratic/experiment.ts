/*
 * An experiment without any images: workers minimize simple curves, so that one sees in a second
 * where each algorithm ends up. Here are its settings, as a page's address and a command's flags
 * write them.
 */

import {
  ConfigError,
  type ConfigIssue,
  describeAllowedNames,
  didYouMean,
  type NumberRange,
  quoteValue,
  readNumberInRange,
} from '../../../engine/index.ts'
import { presetDimension, type QuadraticPreset, quadraticPresets } from './problem.ts'

/**
 * An algorithm of the quadratic experiment: an algorithm of the lab with the settings that set it
 * apart from related ones.
 */
export interface QuadraticMethod {
  title: string
  /** Id of the algorithm. */
  algorithm: string
  /** Hyperparameters besides beta. All others have the algorithm's defaults. */
  hyperparameters: Record<string, string | number | boolean>
  /** False for an algorithm that sends everything, whatever k is. */
  compresses: boolean
}

/** Algorithms in the order in which they are listed and drawn. */
export const quadraticMethods = {
  dmsgd: { title: 'DMSGD', algorithm: 'dmsgd', hyperparameters: {}, compresses: false },
  gmc: { title: 'GMC', algorithm: 'gmc', hyperparameters: {}, compresses: true },
  'dgc-no-masking': {
    title: 'DGC without masking',
    algorithm: 'dgc',
    hyperparameters: { masking: false },
    compresses: true,
  },
  dgc: {
    title: 'DGC with masking',
    algorithm: 'dgc',
    hyperparameters: { masking: true },
    compresses: true,
  },
  'gmc-server-momentum': {
    title: 'Momentum on the server',
    algorithm: 'gmc-server-momentum',
    hyperparameters: {},
    compresses: true,
  },
  'gmc-plus': {
    title: 'GMC+ (λ 0.5)',
    algorithm: 'gmc-plus',
    hyperparameters: { lambda: 0.5 },
    compresses: true,
  },
  'def-a': {
    title: 'DEF-A (λ 0.3)',
    algorithm: 'def-a',
    hyperparameters: { lambda: 0.3 },
    compresses: true,
  },
  cser: {
    title: 'CSER (reset every 50)',
    algorithm: 'cser',
    hyperparameters: { resetInterval: 50 },
    compresses: true,
  },
} as const satisfies Record<string, QuadraticMethod>

export type QuadraticMethodId = keyof typeof quadraticMethods

export const quadraticMethodIds = Object.keys(quadraticMethods) as QuadraticMethodId[]

/**
 * The quadratic experiment of section 3.2 of the GMC paper, as described by a page's address, a
 * command's flags and a result's header.
 */
export interface Experiment {
  preset: QuadraticPreset
  /** One or more algorithms, without duplicates. */
  methods: QuadraticMethodId[]
  /**
   * Numbers of entries that top-k keeps, in ascending order. Each algorithm has one curve for each
   * of them.
   */
  k: number[]
  beta: number
  learningRate: number
  steps: number
  /** Seed for the random numbers of the large preset. */
  seed: number
}

/** Fields as typed by the user. Fields that are left out have their defaults. */
export type ExperimentText = { [field in keyof Experiment]?: string }

export const experimentFields = [
  'preset',
  'methods',
  'k',
  'beta',
  'learningRate',
  'steps',
  'seed',
] as const satisfies (keyof Experiment)[]

const MAX_K_VALUES = 4
const RANGES = {
  beta: { min: 0, below: 1 },
  learningRate: { above: 0, max: 1 },
  steps: { min: 10, max: 5_000, integer: true },
  seed: { min: 0, max: 2 ** 32 - 1, integer: true },
} satisfies Partial<Record<keyof Experiment, NumberRange>>

/** Returns the default text of each field. */
export function defaultTexts(preset: QuadraticPreset): Required<ExperimentText> {
  return {
    preset,
    methods: 'dmsgd,gmc,dgc-no-masking,dgc',
    k: preset === 'plane' ? '1' : '1,5,10',
    beta: '0.9',
    learningRate: '0.005',
    steps: preset === 'plane' ? '400' : '1500',
    seed: '42',
  }
}

/** Returns the experiment that the texts describe, or what is wrong with them. */
export function checkExperiment(
  texts: ExperimentText,
): { experiment: Experiment; issues: [] } | { experiment: null; issues: ConfigIssue[] } {
  const issues: ConfigIssue[] = []
  const preset = quadraticPresets.find((name) => name === (texts.preset ?? 'plane'))
  if (!preset)
    issues.push({
      field: 'preset',
      message: `got ${quoteValue(texts.preset)}; ${describeAllowedNames(texts.preset, quadraticPresets)}`,
    })
  const filled = { ...defaultTexts(preset ?? 'plane'), ...texts }
  const listed = <T>(field: 'methods' | 'k', value: T | null, allowed: string): T => {
    if (value === null)
      issues.push({ field, message: `got ${quoteValue(filled[field])}; allowed: ${allowed}` })
    return value as T
  }
  const number = (field: keyof typeof RANGES): number => {
    const { value, message: said } = readNumberInRange(filled[field], RANGES[field])
    if (value === null) issues.push({ field, message: said ?? '' })
    return value as number
  }
  const dimension = presetDimension(preset ?? 'plane')
  const experiment: Experiment = {
    preset: preset ?? 'plane',
    methods: listed(
      'methods',
      methodsOf(filled.methods),
      `one or more of ${quadraticMethodIds.join(', ')}${meantMethod(filled.methods)}`,
    ),
    k: listed(
      'k',
      kOf(filled.k, dimension),
      `1 to ${MAX_K_VALUES} different whole numbers, 1 to ${dimension}, with commas between them`,
    ),
    beta: number('beta'),
    learningRate: number('learningRate'),
    steps: number('steps'),
    seed: number('seed'),
  }
  return issues.length > 0 ? { experiment: null, issues } : { experiment, issues: [] }
}

/** Tells the user how an ambiguous number was read; null if it was not ambiguous. */
export function experimentNote(field: keyof Experiment, text = ''): string | null {
  const { value, message: said } =
    field in RANGES
      ? readNumberInRange(text, RANGES[field as keyof typeof RANGES])
      : { value: null, message: null }
  return value === null ? null : said
}

/** @throws ConfigError with one line for each issue */
export function parseExperiment(texts: ExperimentText): Experiment {
  const { experiment, issues } = checkExperiment(texts)
  if (experiment) return experiment
  throw new ConfigError(issues)
}

const listOf = (text: string) => text.split(/[,;]/).map((part) => part.trim())

/**
 * Returns the algorithms in the order of the list of all algorithms, whatever their order in the
 * text.
 */
function methodsOf(text: string): QuadraticMethodId[] | null {
  const names = listOf(text)
  const methods = quadraticMethodIds.filter((id) => names.includes(id))
  return methods.length > 0 && methods.length === names.length ? methods : null
}

/** Suggests an algorithm for the first name that is unknown. */
function meantMethod(text: string): string {
  const unknown = listOf(text).find((part) => !quadraticMethodIds.some((id) => id === part))
  return didYouMean(unknown, quadraticMethodIds)
}

function kOf(text: string, dimension: number): number[] | null {
  const values = listOf(text).map(
    (part) => readNumberInRange(part, { min: 1, max: dimension, integer: true }).value,
  )
  if (values.length > MAX_K_VALUES || new Set(values).size < values.length) return null
  const valid = values.filter((value) => value !== null)
  return valid.length === values.length ? valid.sort((a, b) => a - b) : null
}
