/*
 * The settings of `lab run` and `lab simulate`, with the user's data if the flags name any, and
 * `--dry-run`.
 */

import type { OpenedCheckpoint } from '../../cluster/index.ts'
import {
  ConfigError,
  differentialPrivacyOf,
  isTextModel,
  listNoteTexts,
  named,
  parseChoices,
  type ResolveOptions,
  type RunConfig,
  resolveInputFormat,
  type SettingOrigin,
  settingDefinitions,
  shortened,
  type TrainedModel,
  toStandardValue,
  toStoredConfig,
  userDataOf,
} from '../../engine/index.ts'
import { getFieldFlag, resolveDraft, toDraft } from '../../library/index.ts'
import { type DealtData, type Earlier, type Extras, type FoundData, firstOf } from '../extras.ts'
import { refuseChanges, resolveFlags } from '../flags/config-flags.ts'
import { progressLine } from '../system/progress.ts'
import { continued, lengthFlags, withAskedLength } from './longer-run.ts'

type Flags = Record<string, unknown>

export interface RunSettings {
  config: RunConfig
  origins: Record<string, SettingOrigin>
  notes: string[]
  /** the user's data, if --dataset names a place */
  user?: DealtData
}

/**
 * Resolves the flags, and shows the notes. A run that continues keeps its settings.
 * @throws ConfigError, LabError
 */
export async function settingsOfRun(
  extras: Extras,
  typed: Flags,
  options: ResolveOptions = {},
  earlier: Earlier = {},
  moreNotes?: (config: RunConfig) => string[],
): Promise<RunSettings> {
  const findData = (flags: Flags, earlier: Earlier) =>
    firstOf(extras, (extra) => extra.findData?.(flags, earlier))
  const files = await findData(typed, earlier)
  const flags = files ? { ...typed, dataset: files.dataset } : typed
  const saved = earlier.run?.saved
  const { tell } = progressLine('run')
  const run = await (saved
    ? resumed(flags, saved, files)
    : (files?.begin ?? begun)(flags, options)
  ).catch((error) => {
    // What was left out may be why too little remains.
    if (!(error instanceof ConfigError)) for (const note of files?.notes ?? []) tell(note)
    throw error
  })
  // Only --dataset can say where user data is. Each kind refuses its bare name, and says what it
  // expects.
  if (!files && userDataOf(run.config)) await findData({ dataset: run.config.dataset }, {})
  if (earlier.trained) run.notes.push(...aboutParent(earlier.trained, run.config))
  run.notes.push(...(moreNotes?.(run.config) ?? []))
  if (!flags.dryRun || flags.json) for (const note of run.notes) tell(note)
  return run
}

function aboutParent({ model, classNames, provenance }: TrainedModel, config: RunConfig): string[] {
  const now = resolveInputFormat(config).classNames
  const notes = [
    !isTextModel(model) &&
      String(now) !== String(classNames) &&
      `The model knows the classes ${named(classNames)}, and this run has ${named(now)}, so its last layer starts fresh. --dataset chooses the data.`,
    config.heldOutImages > (provenance?.heldOutImages ?? 0) &&
      (provenance?.dataset ?? config.dataset) === config.dataset &&
      'The model may have learned from the examples that this run holds out, so results on them may be too good.',
    provenance?.privacy !== undefined &&
      !differentialPrivacyOf(config) &&
      'The model was trained with differential privacy. This run has no noise, so its model has no epsilon.',
  ]
  return notes.filter((note) => note !== false)
}

async function begun(flags: Flags, options: ResolveOptions): Promise<RunSettings> {
  const { config, origins, notes } = await resolveFlags(flags, options)
  return { config, origins, notes: listNoteTexts(notes) }
}

async function resumed(
  flags: Flags,
  saved: OpenedCheckpoint,
  files?: FoundData,
): Promise<RunSettings> {
  await refuseChanges(
    { ...flags, ...Object.fromEntries(lengthFlags.map((name) => [name, undefined])) },
    saved.config,
  )
  const longer = withAskedLength(flags, saved.config)
  const { config, notes } = longer
    ? continued(saved.config, longer, saved.steps)
    : { config: saved.config, notes: [] }
  const origins = Object.fromEntries(
    Object.keys(parseChoices(config)).map((path) => [path, 'file' as const]),
  )
  const dealt = await files?.resume(config)
  return { config, origins, notes: [...(dealt?.notes ?? []), ...notes], user: dealt?.user }
}

/** The values with which a setting does nothing. */
const OFF_VALUES = ['', '0', 'false', 'none']

/**
 * Leaves out settings that this run has no use for, and those that are off by default. Whatever the
 * user has chosen stays.
 */
function listEffectiveSettings({
  config,
  origins,
}: Omit<RunSettings, 'notes'>): [path: string, value: string | boolean][] {
  const draft = toDraft(config)
  const { unused } = resolveDraft(draft)
  return Object.entries(draft).filter(([path, value]) => {
    if (origins[path] === 'user' || path === 'steps') return true
    const isOff =
      OFF_VALUES.includes(String(value)) || String(settingDefinitions[path]?.offValue) === value
    return !unused.has(path) && !(isOff && origins[path] === 'schema')
  })
}

export function printDryRun({ config, origins, notes }: RunSettings, asJson = false): void {
  const row = (name: string, value: unknown, origin: string) =>
    `${name.padEnd(32)}${shortened(String(value)).replace(/\s+/g, ' ').padEnd(22)}  ${origin}`
  const rows = listEffectiveSettings({ config, origins }).map(([path, value]) =>
    row(getFieldFlag({ path }), toStandardValue(path, value), origins[path]),
  )
  const leftOut = 'Settings that are off or have no effect here are left out; --json has all.'
  const table = [
    row('setting', 'value', 'origin'),
    ...rows,
    ...[...notes, leftOut].map((note) => `\n${note}`),
  ].join('\n')
  process.stdout.write(
    `${asJson ? JSON.stringify({ config: toStoredConfig(config), origins, notes }) : table}\n`,
  )
}
