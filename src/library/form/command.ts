/*
 * Writes the command that repeats a run, with the fewest flags that give the same model. It can be
 * pasted into bash, zsh and PowerShell. The dashboard, the page of a sweep and notebooks all take
 * it from here. A draft is a set of settings as text, by path (draft.ts).
 */

import {
  type BackendChoice,
  CONFIG_VERSION,
  findUserData,
  getDataNouns,
  isImported,
  isOnGpu,
  joinNames,
  parseChoices,
  parseTableLayout,
  type RunConfig,
  readLayerGraph,
  shouldCrossValidate,
  toSettingName,
} from '../../engine/index.ts'
import {
  type Draft,
  findMinimalDraft,
  isFieldShown,
  parseDraftChoices,
  removeDraftFields,
  resolveDraft,
  toDraft,
} from './draft.ts'
import { getFieldFlag } from './fields.ts'
import { fileSettings, isTooLongToInline } from './file-settings.ts'
import { formatFieldIssue } from './issue-text.ts'

/**
 * Returns the value of --dataset. For the user's own data, it has the placeholder PATH, which they
 * must replace.
 */
export const formatDatasetFlagValue = (dataset: string): string =>
  findUserData({ dataset })?.pathPrefix.concat('PATH') ?? dataset

/** A finished run, with as much as is known about how it was computed. */
export interface PastRun {
  config: RunConfig
  /** The backend of each worker, by rank; null if unknown. */
  backends?: readonly (Pick<BackendChoice, 'name'> | null)[]
  /** The workers, by rank, and whether each left during the run. Stored runs have this key. */
  seats?: readonly { lost: boolean }[]
  /** The name of the file with the trained model from which the run began. */
  from?: string
}

export interface RepeatCommand {
  /** The arguments of the lab's command: `simulate`, `--alpha`, `0.1`, `--class-names=cat, dog`. */
  words: string[]
  /** Why the command alone does not give the same model, and what to do; null if it does. */
  note: string | null
}

/**
 * Returns the arguments that repeat a run.
 * @param options `evaluations`: also evaluate at the same steps, so that the curves are the same,
 * and not only the model and the final results
 */
export function buildRepeatCommand(
  run: PastRun,
  { evaluations: includesEvaluations = false } = {},
): RepeatCommand {
  const draft = listEffectiveSettings(run, includesEvaluations)
  const flagValues =
    findTableFlags(run.config, draft) ??
    replaceGraphWithOnnxFile(findMinimalDraft(parseDraftChoices(draft), { frontEnd: 'flags' }), run)
  const words = Object.entries(flagValues).flatMap(([path, value]) => {
    const flag = getFieldFlag({ path })
    if (value === true) return [flag]
    if (isTooLongToInline(path, value)) return []
    if (listLongFileSettings(draft).some((file) => file.path === path)) return [flag, 'FILE']
    if (path === 'dataset') return [flag, formatDatasetFlagValue(String(value))]
    return PLAIN_WORD_PATTERN.test(String(value)) ? [flag, String(value)] : [`${flag}=${value}`]
  })
  return {
    words: ['simulate', ...(run.from ? [`--from=${run.from}`] : []), ...words],
    note: explainIrreproducibility(run, draft),
  }
}

/** Names the file of an imported model in place of its graph. */
export function replaceGraphWithOnnxFile(draft: Draft, { config }: PastRun): Draft {
  if (!isImported(config)) return draft
  const { file, normalization } = readLayerGraph(config.layers)
  const normalizationFlag = normalization !== 'dataset' && {
    normalization: `${normalization.mean}/${normalization.std}`,
  }
  return { ...removeDraftFields(draft, 'layers', 'parent'), model: file, ...normalizationFlag }
}

/** Returns the settings whose file content, such as a graph, is too long for a command. */
const listLongFileSettings = (draft: Draft) =>
  fileSettings.filter(({ contentPath }) => isTooLongToInline(contentPath, draft[contentPath] ?? ''))

/** Returns the YAML of a sweep that repeats a run with its seed and two more. */
export function formatRepeatSweep(run: PastRun): string {
  const draft = listEffectiveSettings(run, true)
  const { seed: _, ...base } =
    findTableFlags(run.config, draft) ??
    replaceGraphWithOnnxFile(findMinimalDraft(parseDraftChoices(draft), { frontEnd: 'sweep' }), run)
  const { seed } = run.config
  return formatSweepFile(base, {
    seed: seed > 2 ? [seed - 2, seed - 1, seed] : [seed, seed + 1, seed + 2],
  })
}

/** Returns the YAML of a sweep. */
export function formatSweepFile(
  base: Draft,
  axes: Record<string, readonly unknown[]>,
  controls: readonly string[] = [],
): string {
  const formatName = (path: string) =>
    path.startsWith('privacy.') ? toSettingName(path) : path.replace(/\.id$/, '')
  const formatValue = (path: string, value: unknown) => {
    const text = path === 'dataset' ? formatDatasetFlagValue(String(value)) : value
    // A text in JSON's quotes means the same in YAML.
    return PLAIN_WORD_PATTERN.test(String(text)) ? text : JSON.stringify(text)
  }
  return [
    `version: ${CONFIG_VERSION}`,
    Object.keys(base).length > 0 ? 'base:' : 'base: {}',
    ...Object.entries(base).map(
      ([path, value]) => `  ${formatName(path)}: ${formatValue(path, value)}`,
    ),
    'axes:',
    ...Object.entries(axes).map(
      ([path, values]) =>
        `  ${formatName(path)}: [${values.map((value) => formatValue(path, value)).join(', ')}]`,
    ),
    ...(controls.length > 0 ? [`controls: [${controls.join(', ')}]`] : []),
    '',
  ].join('\n')
}

/** Returns those of a run's settings that can affect it. */
function listEffectiveSettings(run: PastRun, includesEvaluations: boolean): Draft {
  const fullDraft = toDraft({ ...run.config, backend: findBackendToRepeat(run) })
  // A setting that the form does not show has no effect, except with the user's own data, where it
  // may decide how a folder is partitioned.
  const hasUserData = findUserData(run.config) !== undefined
  const isUsed = (path: string) =>
    isFieldShown(path, fullDraft, true) ||
    path === 'biasRate' ||
    (hasUserData && path !== 'steps' && path !== 'links')
  return Object.fromEntries(
    Object.entries(fullDraft).filter(
      ([path]) => isUsed(path) && (includesEvaluations || !evaluationTimingSettings.has(path)),
    ),
  )
}

/**
 * Starts the lab's command line in a checkout, in every shell. PowerShell would take the `--` of
 * `npm run lab --` for itself.
 */
export const CHECKOUT_COMMAND = 'node scripts/lab.mjs'

/**
 * Returns the command as text for a shell.
 * @param launcher the command that starts the lab's command line, such as `tabswarm`
 */
export const formatRepeatCommand = (
  { words }: RepeatCommand,
  launcher = CHECKOUT_COMMAND,
): string => [launcher, ...words.map(quoteForShell)].join(' ')

/**
 * These decide when a run is evaluated before its end. They change neither its model nor its final
 * results.
 */
const evaluationTimingSettings: ReadonlySet<string> = new Set([
  'evaluateEvery',
  'evaluateBetweenRounds',
  'evaluateAveraged',
  'interimTestImages',
])

/** Returns the backend that the run has used, because `auto` may take another one elsewhere. */
function findBackendToRepeat({
  config: { backend },
  backends = [],
}: PastRun): RunConfig['backend'] {
  const [firstBackend] = backends
  const isUniform =
    firstBackend && backends.every((workerBackend) => workerBackend?.name === firstBackend.name)
  return backend === 'auto' && isUniform ? firstBackend.name : backend
}

/**
 * Returns the most important reason why the command alone does not give the same model, or null.
 */
function explainIrreproducibility(
  { config, seats: workers = [], backends = [], from: startingModelFile }: PastRun,
  draft: Draft,
): string | null {
  const [refusal] = resolveDraft(draft).issues
  if (refusal) {
    const { field, message } = refusal
    return `The lab refuses such runs today. ${getFieldFlag({ path: field })}: ${formatFieldIssue(field, message)}`
  }
  if (config.earlierTrainer)
    return 'An earlier trainer computed this run, so today the model will differ slightly.'
  const userData = findUserData(config)
  if (userData)
    return `The command has none of the ${getDataNouns(config.dataset).data}: put ${userData.pathDescription} in place of PATH.`
  const [longFileSetting] = listLongFileSettings(draft)
  if (longFileSetting)
    return `A command has no room for the ${longFileSetting.contentPath} of this run: put ${longFileSetting.expected} in place of FILE.`
  if (isImported(config))
    return 'This run trained a model from PyTorch: put the path of its file after --model.'
  if (startingModelFile)
    return `This run began with the trained model ${startingModelFile}: put the path of that file after --from.`
  if (workers.some(({ lost }) => lost))
    return 'A worker left during this run, so the same settings give another model.'
  if (config.maxStaleness > 0)
    return 'Workers did not wait for late messages, so each repetition gives a slightly different model.'
  const backendNames = [...new Set(backends.flatMap((workerBackend) => workerBackend?.name ?? []))]
  if (backendNames.length > 1)
    return `Workers computed with ${joinNames(backendNames)}, which round differently: the model will differ slightly.`
  return isOnGpu(String(draft.backend))
    ? 'GPUs round differently: on another one, the model will differ slightly.'
    : null
}

/**
 * Returns the flags of a run on tables, or null for other data. They are relative to the defaults
 * for tables, and name the columns instead of giving the layout on which the workers have agreed.
 */
function findTableFlags(
  { dataset, table, workers, partition, model, steps, privacy }: RunConfig,
  draft: Draft,
): Draft | null {
  const layout = parseTableLayout(table)
  if (!layout) return null
  const { label, columns, missing } = layout
  const data = {
    modality: 'tabular',
    layout,
    ownerCount: workers,
    canMask: true,
  } as const
  const fixedChoices = parseChoices({
    // Only a partition by owner implies the number of workers.
    ...(partition !== 'owners' && { workers }),
    // Unless they are given, these would follow from the rows, or from the current defaults.
    ...((model === 'mlp-ple' || shouldCrossValidate(layout)) && { model }),
    ...('noiseMultiplier' in privacy && { privacy, steps }),
  })
  const numericCategoryColumns = columns.filter(
    (column) =>
      column.kind === 'category' &&
      column.categories.every((name) => Number.isFinite(Number(name))),
  )
  return {
    dataset,
    label: label.name,
    predict: label.kind === 'category' ? 'class' : 'number',
    columns: joinNames(columns.map(({ name }) => name)),
    ...(missing && { missing: joinNames(missing) }),
    ...(numericCategoryColumns.length > 0 && {
      types: joinNames(numericCategoryColumns.map(({ name }) => `${name}=category`)),
    }),
    ...findMinimalDraft(
      parseDraftChoices(
        removeDraftFields(draft, 'table', ...(draft.backend === 'auto' ? ['backend'] : [])),
      ),
      { frontEnd: 'flags', data },
      fixedChoices,
    ),
  }
}

/** Matches a word that no shell changes, so that it needs no quotes. */
const PLAIN_WORD_PATTERN = /^[\w.][\w.-]*$/
/** The characters that PowerShell takes for a single quote. */
const SINGLE_QUOTES_PATTERN = /(['‘’‚‛]+)/

/**
 * Quotes the value of a `--flag=value` argument. Each part is in the kind of quotes that it does
 * not contain, because the shells escape them differently. This stays one word only after
 * `--flag=`: PowerShell ends a word that begins with a quote at the next one.
 */
function quoteForShell(word: string): string {
  const [, flag, text] = /^(--[\w-]+=)(.*)$/s.exec(word) ?? []
  if (text === undefined) return word
  const parts = text.split(SINGLE_QUOTES_PATTERN).filter((part) => part !== '')
  const quotedParts = parts.map((part) =>
    SINGLE_QUOTES_PATTERN.test(part) ? `"${part}"` : `'${part}'`,
  )
  return `${flag}${quotedParts.join('') || "''"}`
}
