/*
 * Handles `--dataset folder:PATH`, `texts:PATH` and `table:PATH` for every command.
 */

import { type Command, Option } from 'commander'
import type { UserDataFiles } from '../../../cli/extras.ts'
import { planWithFlags } from '../../../cli/flags/config-flags.ts'
import { OWN_DATA_GROUP } from '../../../cli/flags/flag-help.ts'
import { modalities, type TrainedModel } from '../../../engine/index.ts'
import { partitionExamples } from '../pipeline/partition-examples.ts'
import { type PreparedRun, prepareUserDataRun } from '../pipeline/prepare.ts'
import { openFolderDataset, type UserFiles } from './images/folder-dataset.ts'
import { addTableFlags } from './tables/choice.ts'
import { openTableDataset, type TableRunStart } from './tables/table-dataset.ts'
import { openTextDataset } from './text/text-dataset.ts'

type Flags = Record<string, unknown>

export const addUserDataFlags = (command: Command): Command =>
  addTableFlags(
    command.addOption(
      new Option(
        '--owners <file or column>',
        'with --dataset folder:PATH (one subfolder of images per class): CSV file with the columns file and owner. With Parquet, .npz or table:FILE: the column that says whose each row is. Each owner is a worker',
      ).helpGroup(OWN_DATA_GROUP),
    ),
  )

/**
 * Opens the files that --dataset names. Returns null for a built-in data set.
 * @throws LabError `dataset`, ConfigError
 */
export const findUserFiles = async (
  flags: Flags,
  runStart: TableRunStart = {},
): Promise<UserFiles | null> =>
  (await openTableDataset(flags, runStart)) ??
  (await openTextDataset(flags, runStart)) ??
  (await openFolderDataset(flags, runStart))

/** Adapts the user's files to the interface that `lab run` and `lab simulate` expect. */
export function toUserDataFiles(userFiles: UserFiles): UserDataFiles {
  const { source } = userFiles
  const toRunData = (preparedRun: PreparedRun) => ({
    ...preparedRun,
    files: userFiles.buildRunFiles?.(preparedRun.config),
    describeTrainedModel: (trainedModel: TrainedModel) =>
      userFiles.describeModel?.(trainedModel, preparedRun),
  })
  return {
    dataset: modalities[source.modality].userData.dataset,
    get notes() {
      return source.notes
    },
    async prepareNewRun(flags, options) {
      const resolveOptions = {
        ...options,
        data: source,
        detectedValues: { ...userFiles.derivedSettings, ...options.detectedValues },
      }
      const preparedRun = await planWithFlags(flags, resolveOptions, (settings, options) =>
        prepareUserDataRun(source, settings, options),
      )
      return {
        config: preparedRun.config,
        origins: preparedRun.resolved.origins,
        choices: preparedRun.resolved.choices,
        notes: preparedRun.notes,
        userData: toRunData(preparedRun),
      }
    },
    async prepareResumedRun(config) {
      const preparedRun = { ...partitionExamples(await source.load(config), config), config }
      return { userData: toRunData(preparedRun), notes: [...source.notes, ...preparedRun.notes] }
    },
  }
}
