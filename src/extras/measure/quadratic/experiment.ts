/*
 * The settings of a toy experiment, in which workers minimize quadratics with top-k sparsification,
 * so that one sees within a second where each algorithm converges. This file parses them from the
 * texts of a page's URL or a command's flags.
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
import { getPresetDimension, type QuadraticPreset, quadraticPresets } from './problem.ts'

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
const NUMBER_RANGES = {
  beta: { min: 0, below: 1 },
  learningRate: { above: 0, max: 1 },
  steps: { min: 10, max: 5_000, integer: true },
  seed: { min: 0, max: 2 ** 32 - 1, integer: true },
} satisfies Partial<Record<keyof Experiment, NumberRange>>

/** Returns the default text of each field. The preset `plane` is the two-dimensional problem. */
export function getDefaultExperimentTexts(preset: QuadraticPreset): Required<ExperimentText> {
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
  const textsWithDefaults = { ...getDefaultExperimentTexts(preset ?? 'plane'), ...texts }
  const requireList = <T>(field: 'methods' | 'k', value: T | null, allowed: string): T => {
    if (value === null)
      issues.push({
        field,
        message: `got ${quoteValue(textsWithDefaults[field])}; allowed: ${allowed}`,
      })
    return value as T
  }
  const readNumberField = (field: keyof typeof NUMBER_RANGES): number => {
    const { value, message } = readNumberInRange(textsWithDefaults[field], NUMBER_RANGES[field])
    if (value === null) issues.push({ field, message: message ?? '' })
    return value as number
  }
  const dimension = getPresetDimension(preset ?? 'plane')
  const experiment: Experiment = {
    preset: preset ?? 'plane',
    methods: requireList(
      'methods',
      parseMethods(textsWithDefaults.methods),
      `one or more of ${quadraticMethodIds.join(', ')}${suggestMethod(textsWithDefaults.methods)}`,
    ),
    k: requireList(
      'k',
      parseKValues(textsWithDefaults.k, dimension),
      `1 to ${MAX_K_VALUES} different whole numbers, 1 to ${dimension}, with commas between them`,
    ),
    beta: readNumberField('beta'),
    learningRate: readNumberField('learningRate'),
    steps: readNumberField('steps'),
    seed: readNumberField('seed'),
  }
  return issues.length > 0 ? { experiment: null, issues } : { experiment, issues: [] }
}

/** Tells the user how an ambiguous number was read; null if it was not ambiguous. */
export function explainAmbiguousNumber(field: keyof Experiment, text = ''): string | null {
  if (!(field in NUMBER_RANGES)) return null
  const { value, message } = readNumberInRange(
    text,
    NUMBER_RANGES[field as keyof typeof NUMBER_RANGES],
  )
  return value === null ? null : message
}

/** @throws ConfigError with one line for each issue */
export function parseExperiment(texts: ExperimentText): Experiment {
  const { experiment, issues } = checkExperiment(texts)
  if (experiment) return experiment
  throw new ConfigError(issues)
}

const splitList = (text: string) => text.split(/[,;]/).map((part) => part.trim())

/**
 * Returns the algorithms in the order of the list of all algorithms, whatever their order in the
 * text.
 */
function parseMethods(text: string): QuadraticMethodId[] | null {
  const names = splitList(text)
  const methods = quadraticMethodIds.filter((id) => names.includes(id))
  return methods.length > 0 && methods.length === names.length ? methods : null
}

/** Suggests an algorithm for the first name that is unknown. */
function suggestMethod(text: string): string {
  const unknownName = splitList(text).find((part) => !quadraticMethodIds.some((id) => id === part))
  return didYouMean(unknownName, quadraticMethodIds)
}

function parseKValues(text: string, dimension: number): number[] | null {
  const values = splitList(text).map(
    (part) => readNumberInRange(part, { min: 1, max: dimension, integer: true }).value,
  )
  if (values.length > MAX_K_VALUES || new Set(values).size < values.length) return null
  const validValues = values.filter((value) => value !== null)
  return validValues.length === values.length ? validValues.sort((a, b) => a - b) : null
}
