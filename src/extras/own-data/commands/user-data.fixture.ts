import type { CommandExtra, RunStart } from '../../../cli/extras.ts'
import { resolveRunSettings } from '../../../cli/runs/run-settings.ts'
import type { PartitionedUserData } from '../../../cli/runs/types.ts'
import type { PartitionedExamples } from '../pipeline/partition-examples.ts'
import type { UserFiles } from './images/folder-dataset.ts'
import { findUserFiles, toUserDataFiles } from './user-data.ts'

/** Prepares a run from these flags as a command would, without printing anything. */
export async function prepareRunFromFlags(flags: Record<string, unknown>, earlier?: RunStart) {
  let files: UserFiles | null = null
  const findData: CommandExtra['findData'] = async (...given) => {
    files = await findUserFiles(...given)
    return files && toUserDataFiles(files)
  }
  const extras = { commands: [{ findData }], data: [], room: [] }
  const { userData, config, notes } = await resolveRunSettings(
    extras,
    { ...flags, dryRun: true },
    {},
    earlier,
  )
  if (!userData) throw new Error(`${flags.dataset} names no files`)
  return {
    ...(userData as PartitionedUserData & PartitionedExamples),
    ...(files as unknown as UserFiles),
    config,
    notes,
  }
}
