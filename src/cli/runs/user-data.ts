/* `--dataset folder:PATH`, `texts:PATH` and `table:PATH` for every command: finds the files. */

import type { Command } from 'commander'
import { type Earlier, runOfFolder, type UserFiles } from '../pictures/index.ts'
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
