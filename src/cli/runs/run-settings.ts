/*
 * Resolves the settings of `lab run` and `lab simulate`, together with the user's data if the flags
 * name any, and prints them for `--dry-run`. Extras are plug-ins (../extras.ts), which read that
 * data.
 */

import type { OpenedCheckpoint } from '../../cluster/index.ts'
import {
  ConfigError,
  describeBudget,
  describeNetwork,
  describeSentVectors,
  findDifferentialPrivacy,
  formatNameList,
  getDataTraits,
  isTextModel,
  listNoteTexts,
  parseChoices,
  type ResolveOptions,
  type RunConfig,
  resolveInputFormat,
  settingDefinitions,
  type TrainedModel,
  toStoredConfig,
  truncateText,
} from '../../engine/index.ts'
import { getFieldFlag, resolveDraft, toDraft } from '../../library/index.ts'
import { type Extras, findInExtras, type RunStart, type UserDataFiles } from '../extras.ts'
import { refuseChangesToResumedRun, resolveFlags } from '../flags/config-flags.ts'
import { createProgressLine } from '../system/progress.ts'
import { refuseLeakedTests } from './leaked-tests.ts'
import { adaptToLongerRun, applyRequestedLength, lengthFlags } from './longer-run.ts'
import type { RunSettings } from './types.ts'

type Flags = Record<string, unknown>

/**
 * Turns the flags into the run's settings, and prints the notes for the user about them. A resumed
 * run keeps its settings.
 * @throws ConfigError, LabError
 */
export async function resolveRunSettings(
  extras: Extras,
  givenFlags: Flags,
  options: ResolveOptions = {},
  start: RunStart = {},
  findMoreNotes?: (config: RunConfig) => string[],
): Promise<RunSettings> {
  const findData = (flags: Flags, start: RunStart) =>
    findInExtras(extras, (extra) => extra.findData?.(flags, start))
  const userFiles = await findData(givenFlags, start)
  const flags = userFiles ? { ...givenFlags, dataset: userFiles.dataset } : givenFlags
  const checkpoint = start.resumedRun?.checkpoint
  const { print } = createProgressLine('run')
  const prepareNewRun = userFiles?.prepareNewRun ?? resolveNewRun
  const resolution = checkpoint
    ? resolveResumedRun(flags, checkpoint, userFiles)
    : prepareNewRun(flags, options)
  const run = await resolution.catch((error) => {
    // The notes say which data was left out, which may be why too little remains.
    if (!(error instanceof ConfigError)) for (const note of userFiles?.notes ?? []) print(note)
    throw error
  })
  // The settings ask for user data, but --dataset has not said where it is. Passing the bare name
  // makes the responsible extra throw an error that says what it expects.
  if (!userFiles && !getDataTraits(run.config).isLoadable)
    await findData({ dataset: run.config.dataset }, {})
  if (!checkpoint) refuseLeakedTests(run, start.parentModel)
  if (start.parentModel) run.notes.push(...listParentModelNotes(start.parentModel, run.config))
  run.notes.push(...(findMoreNotes?.(run.config) ?? []))
  if (!flags.dryRun || flags.json) for (const note of run.notes) print(note)
  return run
}

/** Returns notes on how a run differs from the one that trained the model it begins from. */
function listParentModelNotes(
  { model, classNames, provenance }: TrainedModel,
  config: RunConfig,
): string[] {
  const runClassNames = resolveInputFormat(config).classNames
  const notes = [
    !isTextModel(model) &&
      String(runClassNames) !== String(classNames) &&
      `The model knows the classes ${formatNameList(classNames)}, and this run has ${formatNameList(runClassNames)}, so its last layer starts fresh. --dataset chooses the data.`,
    config.heldOutImages > (provenance?.heldOutImages ?? 0) &&
      (provenance?.dataset ?? config.dataset) === config.dataset &&
      'The model may have learned from the examples that this run holds out, so results on them may be too good.',
    provenance?.privacy !== undefined &&
      !findDifferentialPrivacy(config) &&
      'The model was trained with differential privacy. This run has no noise, so its model has no epsilon.',
  ]
  return notes.filter((note) => note !== false)
}

async function resolveNewRun(flags: Flags, options: ResolveOptions): Promise<RunSettings> {
  const { config, origins, choices, notes } = await resolveFlags(flags, options)
  return { config, origins, choices, notes: listNoteTexts(notes) }
}

async function resolveResumedRun(
  flags: Flags,
  checkpoint: OpenedCheckpoint,
  userFiles?: UserDataFiles,
): Promise<RunSettings> {
  await refuseChangesToResumedRun(
    { ...flags, ...Object.fromEntries(lengthFlags.map((name) => [name, undefined])) },
    checkpoint.config,
  )
  const longerConfig = applyRequestedLength(flags, checkpoint.config)
  const { config, notes } = longerConfig
    ? adaptToLongerRun(checkpoint.config, longerConfig, checkpoint.steps)
    : { config: checkpoint.config, notes: [] }
  const origins = Object.fromEntries(
    Object.keys(parseChoices(config)).map((path) => [path, 'file' as const]),
  )
  const partitionedData = await userFiles?.prepareResumedRun(config)
  return {
    config,
    origins,
    notes: [...(partitionedData?.notes ?? []), ...notes],
    userData: partitionedData?.userData,
  }
}

/** The values with which a setting does nothing. */
const OFF_VALUES = ['', '0', 'false', 'none']

/**
 * Returns the settings without those that have no effect in this run, or are off by default (a
 * setting with the origin `schema` has its default). Whatever the user has chosen stays.
 */
function listEffectiveSettings({
  config,
  origins,
}: Omit<RunSettings, 'notes'>): [path: string, value: string | boolean][] {
  const valuesByPath = toDraft(config)
  const { unused: unusedPaths } = resolveDraft(valuesByPath)
  return Object.entries(valuesByPath).filter(([path, value]) => {
    if (origins[path] === 'user' || path === 'steps') return true
    const isOff =
      OFF_VALUES.includes(String(value)) || String(settingDefinitions[path]?.offValue) === value
    return !unusedPaths.has(path) && !(isOff && origins[path] === 'schema')
  })
}

export function printDryRun({ config, origins, notes }: RunSettings, asJson = false): void {
  const formatRow = (name: string, value: unknown, origin: string) =>
    `${name.padEnd(32)}${truncateText(String(value)).replace(/\s+/g, ' ').padEnd(22)}  ${origin}`
  const rows = listEffectiveSettings({ config, origins }).map(([path, value]) =>
    formatRow(getFieldFlag({ path }), value, origins[path]),
  )
  const traffic = [
    ...(describeNetwork(config) ? describeSentVectors(config) : []),
    ...(config.megabytes > 0 ? [describeBudget(config)] : []),
  ]
  const omissionNote = 'Settings that are off or have no effect here are left out; --json has all.'
  const table = [
    formatRow('setting', 'value', 'origin'),
    ...rows,
    ...(traffic.length > 0 ? ['', ...traffic] : []),
    ...[...notes, omissionNote].map((note) => `\n${note}`),
  ].join('\n')
  process.stdout.write(
    `${asJson ? JSON.stringify({ config: toStoredConfig(config), origins, notes, traffic }) : table}\n`,
  )
}
