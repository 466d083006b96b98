import {
  type BackendChoice,
  CONFIG_VERSION,
  findStandardName,
  isImported,
  isOnGpu,
  joinNames,
  nounsOf,
  parseChoices,
  parseTableLayout,
  type RunConfig,
  readLayerGraph,
  shouldCrossValidate,
  toStandardValue,
  userDataOf,
} from '../../engine/index.ts'
import {
  chosenIn,
  type Draft,
  findMinimalDraft,
  isAsked,
  resolveDraft,
  toDraft,
  without,
} from './draft.ts'
import { flagOf } from './fields.ts'
import { fileSettings, isTooLongToQuote } from './file-settings.ts'
import { issueText } from './issue-text.ts'

/*
 * How a run is repeated on the command line: with the fewest flags that give the same model, which
 * can be pasted into bash, zsh and PowerShell. Everything that shows such a command takes it from
 * here: the dashboard, the page of a sweep, notebooks.
 */

/**
 * What follows --dataset. The command line does not know people's own data, so the user has to name
 * its place.
 */
export const datasetFlagOf = (dataset: string): string =>
  userDataOf({ dataset })?.prefix.concat('PATH') ?? dataset

/** A run that was carried out, as far as is known how. */
export interface PastRun {
  config: RunConfig
  /** the backend of each worker, by rank; null if unknown */
  backends?: readonly (Pick<BackendChoice, 'name'> | null)[]
  /** the workers, by rank */
  seats?: readonly { lost: boolean }[]
  /** name of the file with the trained model from which it began */
  from?: string
}

export interface Repetition {
  /**
   * the words after the command that starts the lab: `simulate`, `--alpha`, `0.1`,
   * `--class-names=cat, dog`
   */
  words: string[]
  /** why the command alone does not give the same model, and what to do; null if it does */
  note: string | null
}

/**
 * Returns how to repeat a run.
 * @param options `evaluations`: also evaluate it at the same steps, so that its curves are the
 * same, and not only its model and last results
 */
export function repetitionOf(run: PastRun, { evaluations = false } = {}): Repetition {
  const draft = settingsOf(run, evaluations)
  const words = Object.entries(
    tableFlagsFor(run.config, draft) ??
      withOnnxFile(findMinimalDraft(chosenIn(draft), { frontEnd: 'flags' }), run),
  ).flatMap(([path, value]) => {
    const flag = flagOf({ path })
    if (value === true) return [flag]
    if (isTooLongToQuote(path, value)) return []
    if (longFilesIn(draft).some((file) => file.path === path)) return [flag, 'FILE']
    if (path === 'dataset') return [flag, datasetFlagOf(String(value))]
    return PLAIN.test(String(value))
      ? [flag, String(toStandardValue(path, value))]
      : [`${flag}=${value}`]
  })
  return {
    words: ['simulate', ...(run.from ? [`--from=${run.from}`] : []), ...words],
    note: noteOn(run, draft),
  }
}

/** Names the file of an imported model in place of its graph. */
export function withOnnxFile(draft: Draft, { config }: PastRun): Draft {
  if (!isImported(config)) return draft
  const { file, normalization } = readLayerGraph(config.layers)
  const own = normalization !== 'dataset' && {
    normalization: `${normalization.mean}/${normalization.std}`,
  }
  return { ...without(draft, 'layers', 'parent'), model: file, ...own }
}

const longFilesIn = (draft: Draft) =>
  fileSettings.filter(({ content }) => isTooLongToQuote(content, draft[content] ?? ''))

/** The file of a sweep that repeats a run, and does the same with two more seeds. */
export function sweepOf(run: PastRun): string {
  const draft = settingsOf(run, true)
  const { seed: _, ...base } =
    tableFlagsFor(run.config, draft) ??
    withOnnxFile(findMinimalDraft(chosenIn(draft), { frontEnd: 'sweep' }), run)
  const { seed } = run.config
  return sweepText(base, {
    seed: seed > 2 ? [seed - 2, seed - 1, seed] : [seed, seed + 1, seed + 2],
  })
}

/** Writes the file of a sweep. */
export function sweepText(
  base: Draft,
  axes: Record<string, readonly unknown[]>,
  controls: readonly string[] = [],
): string {
  const nameOf = (path: string) => findStandardName(path) ?? path.replace(/\.id$/, '')
  const written = (path: string, value: unknown) => {
    const text = path === 'dataset' ? datasetFlagOf(String(value)) : toStandardValue(path, value)
    // A text in JSON's quotes means the same in YAML.
    return PLAIN.test(String(text)) ? text : JSON.stringify(text)
  }
  return [
    `defaults: ${CONFIG_VERSION}`,
    Object.keys(base).length > 0 ? 'base:' : 'base: {}',
    ...Object.entries(base).map(([path, value]) => `  ${nameOf(path)}: ${written(path, value)}`),
    'axes:',
    ...Object.entries(axes).map(
      ([path, values]) =>
        `  ${nameOf(path)}: [${values.map((value) => written(path, value)).join(', ')}]`,
    ),
    ...(controls.length > 0 ? [`controls: [${controls.join(', ')}]`] : []),
    '',
  ].join('\n')
}

function settingsOf(run: PastRun, evaluations: boolean): Draft {
  const all = toDraft({ ...run.config, backend: backendOf(run) })
  // What the page does not ask for changes nothing, except with own data, where it may decide how a
  // folder is divided.
  const isOwn = userDataOf(run.config) !== undefined
  const isUsed = (path: string) =>
    isAsked(path, all, true) ||
    path === 'biasRate' ||
    (isOwn && path !== 'steps' && path !== 'links')
  return Object.fromEntries(
    Object.entries(all).filter(([path]) => isUsed(path) && (evaluations || !onTheWay.has(path))),
  )
}

/**
 * Starts the lab's command line in a checkout, in every shell. PowerShell would take the `--` of
 * `npm run lab --` for itself.
 */
export const IN_CHECKOUT = 'node scripts/lab.mjs'

/**
 * The repetition as text.
 * @param start the command that starts the lab's command line, such as `tabswarm`
 */
export const commandOf = ({ words }: Repetition, start = IN_CHECKOUT): string =>
  [start, ...words.map(asTyped)].join(' ')

/** These decide when a run is evaluated on its way, and neither its model nor its last results. */
const onTheWay: ReadonlySet<string> = new Set([
  'evaluateEvery',
  'evaluateBetweenRounds',
  'evaluateAveraged',
])

/**
 * In a browser, `auto` takes a GPU if there is one. On the command line it never does, so the
 * command must ask for it.
 */
function backendOf({
  config: { backend, preferInt16 },
  backends = [],
}: PastRun): RunConfig['backend'] {
  const [first] = backends
  const used =
    backend === 'auto' && first && backends.every((one) => one?.name === first.name)
      ? first.name
      : backend
  return used === (preferInt16 ? 'int16' : 'simd') ? 'auto' : used
}

/** Why the command alone does not give the same model; the reason with the largest effect. */
function noteOn({ config, seats = [], backends = [], from }: PastRun, draft: Draft): string | null {
  const [refusal] = resolveDraft(draft).issues
  if (refusal) {
    const { field, message } = refusal
    return `The lab refuses such runs today. ${flagOf({ path: field })}: ${issueText(field, message)}`
  }
  const user = userDataOf(config)
  if (user)
    return `The command has none of the ${nounsOf(config.dataset).data}: put ${user.place} in place of PATH.`
  const [long] = longFilesIn(draft)
  if (long)
    return `A command has no room for the ${long.content} of this run: put ${long.expected} in place of FILE.`
  if (isImported(config))
    return 'This run trained a model from PyTorch: put the path of its file after --model.'
  if (from)
    return `This run began with the trained model ${from}: put the path of that file after --from.`
  if (seats.some(({ lost }) => lost))
    return 'A worker left during this run, so the same settings give another model.'
  if (config.maxStaleRounds > 0)
    return 'Workers did not wait for late messages, so each repetition gives a slightly different model.'
  const names = [...new Set(backends.flatMap((one) => one?.name ?? []))]
  if (names.length > 1)
    return `Workers computed with ${joinNames(names)}, which round differently: the model will differ slightly.`
  return isOnGpu(String(draft.backend))
    ? 'GPUs round differently: on another one, the model will differ slightly.'
    : null
}

/**
 * For tables, flags begin with their recipe, and name columns in place of what the workers have
 * agreed on. Null for other data.
 */
function tableFlagsFor(
  { dataset, table, workers, partition, model, steps, privacy, pipelineVersion }: RunConfig,
  draft: Draft,
): Draft | null {
  const layout = parseTableLayout(table)
  if (!layout) return null
  const { label, columns } = layout
  const data = {
    modality: 'tabular',
    layout,
    ownerCount: workers,
    minRows: layout.rows,
    canMask: true,
  } as const
  const kept = parseChoices({
    // Only owners say how many workers there are.
    ...(partition !== 'owners' && { workers }),
    // These would follow from the rows, or from today's defaults.
    ...((model === 'mlp-ple' || shouldCrossValidate(layout)) && { model }),
    ...(!layout.version && { pipelineVersion }),
    ...('noise' in privacy && { privacy, steps }),
  })
  const codes = columns.filter(
    (column) =>
      column.kind === 'category' &&
      column.categories.every((name) => Number.isFinite(Number(name))),
  )
  return {
    dataset,
    label: label.name,
    predict: label.kind === 'category' ? 'class' : 'number',
    columns: joinNames(columns.map(({ name }) => name)),
    ...(codes.length > 0 && { types: joinNames(codes.map(({ name }) => `${name}=category`)) }),
    ...findMinimalDraft(
      chosenIn(without(draft, 'table', ...(draft.backend === 'auto' ? ['backend'] : []))),
      { frontEnd: 'flags', data },
      kept,
    ),
  }
}

/** What no shell changes. */
const PLAIN = /^[\w.][\w.-]*$/
/** What PowerShell takes for a single quote. */
const SINGLE_QUOTES = /(['‘’‚‛]+)/

/**
 * A word for a shell, with people's text in quotes. Each part is in the kind of quotes that it does
 * not contain, because the shells escape them differently. This is one word only after `--flag=`:
 * PowerShell ends a word that begins with a quote at the next one.
 */
function asTyped(word: string): string {
  const [, flag, text] = /^(--[\w-]+=)(.*)$/s.exec(word) ?? []
  if (text === undefined) return word
  const parts = text.split(SINGLE_QUOTES).filter((part) => part !== '')
  return `${flag}${parts.map((part) => (SINGLE_QUOTES.test(part) ? `"${part}"` : `'${part}'`)).join('') || "''"}`
}
