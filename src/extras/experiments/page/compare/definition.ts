/* From what somebody has ticked to the file of a sweep, and from that file to its plan. */

import { algorithmChoices, isBasicField } from '../../../../app/api/lab.ts'
import {
  ConfigError,
  findUserData,
  isImported,
  isSettingKept,
  LabError,
  type RunConfig,
  readNumberInRange,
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
import { openedAs } from '../../../models/page/imported-model.ts'
import type { ControlId } from '../../sweep/controls.ts'
import { planOfSweep, type SweepPlan } from '../../sweep/plan.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import { withModel } from '../../sweep/sweep-file.ts'
import { comparisonTexts } from './texts.ts'

/** The browser keeps all of their results. */
export const MAX_COMPARED_RUNS = 200
/** With more test images, evaluating the averaged model every time would slow the runs down. */
const FEW_TEST_IMAGES = 2_000

export interface Variation {
  path: string
  values: readonly string[]
  seeds: number
  controls: readonly ControlId[]
}

/**
 * What the run did not choose follows each value: another algorithm or model brings its own
 * learning rate.
 */
export function sweepTextOf(
  config: RunConfig,
  { path, values, seeds, controls }: Variation,
): string {
  const drawn =
    config.testImages <= FEW_TEST_IMAGES && config.evaluateEvery > 0
      ? { ...config, evaluateAveraged: 'always' }
      : config
  const all = removeDraftFields(
    findMinimalDraft(drawn, { frontEnd: 'sweep' }),
    'seed',
    ...({ steps: ['epochs'], epochs: ['steps'] }[path] ?? []),
  )
  // A control repeats the run's own value, even if that is a default or is not ticked.
  const base = {
    ...all,
    ...(controls.length > 0 && path !== 'epochs' && { [path]: toDraft(config)[path] }),
  }
  const resolved = values.map((value) => resolveDraft({ ...base, [path]: value }))
  const idle = Object.keys(base).filter(
    (other) =>
      /\.(?!id$)/.test(other) &&
      !controls.includes('iid') &&
      !resolved.some((one) => isSettingKept(one, other)),
  )
  return formatSweepFile(
    replaceGraphWithOnnxFile(removeDraftFields(base, ...idle), { config }),
    { [path]: values, seed: Array.from({ length: seeds }, (_, i) => (config.seed + i) % 2 ** 32) },
    controls,
  )
}

/** Returns the plan, or what is wrong with the file, which may come from anybody. */
export function planOfText(text: string): { plan: SweepPlan | null; problems: string[] } {
  try {
    const sweep = readSweep(comparisonTexts.title, text)
    if (sweep.source) return { plan: null, problems: [comparisonTexts.ownData] }
    const imported = sweep.onnx && openedAs(sweep.onnx.file, sweep.onnx.normalization)
    if (sweep.onnx && !imported)
      return { plan: null, problems: [comparisonTexts.needsModel(sweep.onnx.file)] }
    const plan = planOfSweep(
      imported ? withModel(sweep, imported) : sweep,
      undefined,
      MAX_COMPARED_RUNS,
    )
    return { plan: { ...plan, notes: [...sweep.notes, ...(plan.notes ?? [])] }, problems: [] }
  } catch (error) {
    if (error instanceof LabError) return { plan: null, problems: [error.message] }
    if (!(error instanceof ConfigError)) throw error
    // Nobody sees the lines of the file.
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
export const tabsOf = ({ rows }: SweepPlan): number => rows[0].choices[0].trial.config.workers

/** The settings that can be varied, the usual ones first. */
export function variableFields(config: RunConfig, simulated: boolean): FieldSpec[] {
  const order = ({ path }: FieldSpec) => (path === 'algorithm.id' ? 0 : isBasicField(path) ? 1 : 2)
  return listShownFields(toDraft(config), simulated)
    .filter(
      ({ path, kind }) =>
        !['seed', 'links', isImported(config) && 'model'].includes(path) &&
        !['lines', 'names', 'text'].includes(kind),
    )
    .sort((a, b) => order(a) - order(b))
}

/** The values to tick, the run's own among them. */
export function offeredValues(field: FieldSpec, config: RunConfig): string[] {
  if (field.path === 'algorithm.id')
    return algorithmChoices.flatMap(({ items }) => items.map(({ value }) => value))
  if ('options' in field)
    return field.options.filter((dataset) => field.path !== 'dataset' || !findUserData({ dataset }))
  if (field.kind !== 'number') return ['false', 'true']
  const own = Number(toDraft(config)[field.path])
  const around = [0.25, 0.5, 2, 4].map((factor) => factor * (own || (field.integer ? 4 : 0.2)))
  const others = (field.path === 'alpha' ? [0.05, 0.1, 0.5, 1, 100] : around).filter(
    (value) => readNumberInRange(String(value), field).value !== null,
  )
  return [...new Set([own, ...others])].sort((a, b) => a - b).map(String)
}
