/* `--dataset folder:PATH`, `texts:PATH` and `table:PATH` for every command: finds the files. */

import type { Command } from 'commander'
import type { RunStart, UserDataFiles } from '../../../cli/extras.ts'
import { planWithFlags } from '../../../cli/flags/config-flags.ts'
import { modalities, type TrainedModel } from '../../../engine/index.ts'
import { deal } from '../pipeline/deal.ts'
import { type Prepared, prepare } from '../pipeline/prepare.ts'
import { runOfFolder, type UserFiles } from './images/run-of-folder.ts'
import { addTableFlags } from './tables/choice.ts'
import { runOfTables } from './tables/run-of-tables.ts'
import { runOfTexts } from './text/run-of-texts.ts'

type Flags = Record<string, unknown>

export const addUserDataFlags = (command: Command): Command =>
  addTableFlags(
    command.option(
      '--owners <file or column>',
      'with --dataset folder:PATH (one subfolder of images per class): CSV file with the columns file and owner. With Parquet, .npz or table:FILE: the column that says whose each row is. Each owner is a worker',
    ),
  )

/** Null for a data set that all have. @throws LabError `dataset`, ConfigError */
export const findUserFiles = async (
  flags: Flags,
  earlier: RunStart = {},
): Promise<UserFiles | null> =>
  (await runOfTables(flags, earlier)) ??
  (await runOfTexts(flags, earlier)) ??
  (await runOfFolder(flags, earlier))

/** The files as the commands of the core take them. */
export function foundIn(files: UserFiles): UserDataFiles {
  const { source } = files
  const dealtData = (prepared: Prepared) => ({
    ...prepared,
    files: files.filesOf?.(prepared.config),
    describeTrainedModel: (trained: TrainedModel) => files.findings?.(trained, prepared),
  })
  return {
    dataset: modalities[source.modality].user.dataset,
    get notes() {
      return source.notes
    },
    async prepareNewRun(flags, options) {
      const all = { ...options, data: source, found: { ...files.found, ...options.found } }
      const prepared = await planWithFlags(flags, all, (chosen, options) =>
        prepare(source, chosen, options),
      )
      return {
        config: prepared.config,
        origins: prepared.resolved.origins,
        notes: prepared.notes,
        user: dealtData(prepared),
      }
    },
    async prepareResumedRun(config) {
      const prepared = { ...deal(await source.load(config), config), config }
      return { user: dealtData(prepared), notes: [...source.notes, ...prepared.notes] }
    },
  }
}
