/* `--dataset folder:PATH`, `texts:PATH` and `table:PATH` for every command: finds the files, and hands them to the engine's `prepare`. */

import type { Command } from 'commander'
import { allowsSecureAggregation, ConfigError, type Prepared, prepare, type RunConfig, userDataOf } from '../../engine/index.ts'
import { chosenInput, draftOf } from '../../form/index.ts'
import { chosenByFlags, configOfFlags } from '../flags/config-flags.ts'
import { type Earlier, runOfFolder, type UserFiles } from '../pictures/index.ts'
import { progressLine } from '../system/progress.ts'
import { addTableFlags, runOfTables } from '../tables/index.ts'
import { runOfTexts } from '../texts/index.ts'

type Flags = Record<string, unknown>

export const addUserDataFlags = (command: Command): Command =>
  addTableFlags(
    command.option(
      '--owners <file or column>',
      'with --dataset folder:PATH (one subfolder of images per class): CSV file with the columns file and owner. With table:FILE: the column that says whose each row is. Each owner is a worker',
    ),
  )

/** Null for a data set that all have. @throws LabError `dataset`, ConfigError */
export const findUserFiles = async (flags: Flags, earlier: Earlier = {}): Promise<UserFiles | null> =>
  (await runOfTables(flags, earlier)) ?? (await runOfTexts(flags, earlier)) ?? (await runOfFolder(flags, earlier))

/** @throws ConfigError if settings from a file ask for user data, whose place only --dataset can say */
export async function refuseWithoutFiles(config: RunConfig): Promise<void> {
  // Each kind refuses its bare name, and says what it expects.
  if (userDataOf(config)) await findUserFiles({ dataset: config.dataset })
}

/**
 * Prepares a run, and shows its notes.
 * @param resumed the settings of a run that continues, which nothing may change
 */
export async function prepareFiles(
  { source }: UserFiles,
  typed: Flags,
  resumed?: RunConfig,
  tell = progressLine('run').tell,
): Promise<Prepared> {
  const givenBy = async (flags: Flags) => resumed ?? chosenInput((await chosenByFlags(flags)).chosen)
  const asksOnlyForDp =
    typed.differentialPrivacy !== undefined && [typed.privacy, typed.secureAggregation, typed.config].every((flag) => flag === undefined)
  const flags = asksOnlyForDp && allowsSecureAggregation(source, await givenBy(typed)) ? { ...typed, secureAggregation: true } : typed
  try {
    const prepared = await prepare(
      source,
      await givenBy(flags),
      (defaults) => resumed ?? configOfFlags(flags, draftOf(defaults as Partial<RunConfig>)),
    )
    for (const note of prepared.notes) tell(note)
    return prepared
  } catch (error) {
    // What was left out may be why too little remains.
    if (!(error instanceof ConfigError)) for (const note of source.notes) tell(note)
    throw error
  }
}
