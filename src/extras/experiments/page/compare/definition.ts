/*
 * A comparison is defined by the text of a sweep file. This file writes that text from the choices
 * in the form, and plans its runs. A draft is a set of settings as text.
 */

import { algorithmChoices, isBasicField } from '../../../../app/api/lab.ts'
import {
  ConfigError,
  findUserData,
  isImported,
  isLengthSetting,
  isSettingKept,
  LabError,
  lengthSettings,
  type RunConfig,
  readNumberInRange,
  usesCompressor,
} from '../../../../engine/index.ts'
import {
  type FieldSpec,
  findMinimalDraft,
  formatSweepFile,
  listShownFields,
  removeDraftFields,
  replaceGraphWithOnnxFile,
  resolveDraft,
  toDraft,
} from '../../../../library/index.ts'
import { findOpenedModel } from '../../../models/page/imported-model.ts'
import type { ControlId } from '../../sweep/controls.ts'
import { planSweep } from '../../sweep/plan.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import { attachImportedModel } from '../../sweep/sweep-file.ts'
import { comparisonTexts } from './texts.ts'

/** The limit on a comparison's runs, because the browser stores the results of all of them. */
export const MAX_COMPARED_RUNS = 200
/** With more test images, evaluating the averaged model every time would slow the runs down. */
const MAX_TEST_IMAGES_FOR_FULL_CURVES = 2_000

/**
 * What a comparison varies: one setting with its values, the number of seeds, and the control runs.
 */
export interface Variation {
  path: string
  values: readonly string[]
  seeds: number
  controls: readonly ControlId[]
}

/**
 * Writes the sweep file that varies one setting of a run. It names only the settings that the user
 * has chosen, so that defaults follow each value: another algorithm or model brings its own
 * learning rate.
 */
export function writeComparisonSweep(
  config: RunConfig,
  { path, values, seeds: seedCount, controls }: Variation,
): string {
  const configWithFullCurves =
    config.testImages <= MAX_TEST_IMAGES_FOR_FULL_CURVES && config.evaluateEvery > 0
      ? { ...config, evaluateAveraged: 'always' }
      : config
  // A length has one unit, so varying it removes the others.
  const conflictingPaths = isLengthSetting(path)
    ? lengthSettings.filter((name) => name !== path)
    : []
  const chosenDraft = removeDraftFields(
    findMinimalDraft(configWithFullCurves, { frontEnd: 'sweep' }),
    'seed',
    ...conflictingPaths,
  )
  // Control runs (IID, centralized, no communication) use the run's own value of the varied
  // setting, even if that is a default or is not among the compared values.
  const base = {
    ...chosenDraft,
    ...(controls.length > 0 && path !== 'epochs' && { [path]: toDraft(config)[path] }),
  }
  const resolutions = values.map((value) => resolveDraft({ ...base, [path]: value }))
  // Hyperparameters that apply to none of the values would be refused.
  // A hyperparameter has a dotted path that does not end in `.id`.
  const isHyperparameter = (settingPath: string) => /\.(?!id$)/.test(settingPath)
  const unusedPaths = Object.keys(base).filter(
    (basePath) =>
      isHyperparameter(basePath) &&
      !controls.includes('iid') &&
      !resolutions.some((resolution) => isSettingKept(resolution, basePath)),
  )
  return formatSweepFile(
    replaceGraphWithOnnxFile(removeDraftFields(base, ...unusedPaths), { config }),
    {
      [path]: values,
      seed: Array.from({ length: seedCount }, (_, i) => (config.seed + i) % 2 ** 32),
    },
    controls,
  )
}

/** Returns the plan, or what is wrong with the file, which may come from anybody. */
export function planComparison(text: string): { plan: SweepPlan | null; problems: string[] } {
  try {
    const sweep = readSweep(comparisonTexts.title, text)
    if (sweep.source) return { plan: null, problems: [comparisonTexts.ownData] }
    const imported = sweep.onnx && findOpenedModel(sweep.onnx.file, sweep.onnx.normalization)
    if (sweep.onnx && !imported)
      return { plan: null, problems: [comparisonTexts.needsModel(sweep.onnx.file)] }
    const plan = planSweep(
      imported ? attachImportedModel(sweep, imported) : sweep,
      MAX_COMPARED_RUNS,
    )
    return { plan: { ...plan, notes: [...sweep.notes, ...(plan.notes ?? [])] }, problems: [] }
  } catch (error) {
    if (error instanceof LabError) return { plan: null, problems: [error.message] }
    if (!(error instanceof ConfigError)) throw error
    // The line numbers are removed, since the user does not see the file.
    return {
      plan: null,
      problems: [
        ...new Set(
          error.issues.map(({ field, message }) => `${field.replace(/^\S+ /, '')}: ${message}`),
        ),
      ],
    }
  }
}

/**
 * The number of tabs in which a plan trains. Rows with another number of workers, such as
 * centralized training, are simulated.
 */
export const countPlanTabs = ({ rows }: SweepPlan): number =>
  rows[0].candidates[0].trial.config.workers

/** The settings that can be varied, the usual ones first. */
export function listVariableFields(config: RunConfig, simulated: boolean): FieldSpec[] {
  const getSortOrder = ({ path }: FieldSpec) => {
    if (path === 'algorithm.id') return 0
    return isBasicField(path) ? 1 : 2
  }
  const fixedPaths = [
    'seed',
    'links',
    isImported(config) && 'model',
    // In a sweep, unlike in the form, a compressor does not turn compression on.
    !usesCompressor(config) && 'compressor.id',
  ]
  return listShownFields(toDraft(config), simulated)
    .filter(
      ({ path, kind }) => !fixedPaths.includes(path) && !['lines', 'names', 'text'].includes(kind),
    )
    .sort((a, b) => getSortOrder(a) - getSortOrder(b))
}

/** Lists the values that the form offers for a setting, including the run's own. */
export function listOfferedValues(field: FieldSpec, config: RunConfig): string[] {
  if (field.path === 'algorithm.id')
    return algorithmChoices.flatMap(({ items }) => items.map(({ value }) => value))
  if ('options' in field)
    return field.options.filter((dataset) => field.path !== 'dataset' || !findUserData({ dataset }))
  if (field.kind !== 'number') return ['false', 'true']
  const currentValue = Number(toDraft(config)[field.path])
  const replacementForZero = field.integer ? 4 : 0.2
  const nearbyValues = [0.25, 0.5, 2, 4].map(
    (factor) => factor * (currentValue || replacementForZero),
  )
  const validValues = (field.path === 'alpha' ? [0.05, 0.1, 0.5, 1, 100] : nearbyValues).filter(
    (value) => readNumberInRange(String(value), field).value !== null,
  )
  return [...new Set([currentValue, ...validValues])].sort((a, b) => a - b).map(String)
}
