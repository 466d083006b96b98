import type { CommandExtra, DealtData, Earlier } from '../../../cli/extras.ts'
import { settingsOfRun } from '../../../cli/runs/run-settings.ts'
import type { Dealt } from '../pipeline/deal.ts'
import type { UserFiles } from './images/run-of-folder.ts'
import { findUserFiles, foundIn } from './user-data.ts'

/** What a command makes of these flags, without printing it. */
export async function preparedBy(flags: Record<string, unknown>, earlier?: Earlier) {
  let files: UserFiles | null = null
  const findData: CommandExtra['findData'] = async (...given) => {
    files = await findUserFiles(...given)
    return files && foundIn(files)
  }
  const extras = { commands: [{ findData }], data: [], room: [] }
  const { user, config, notes } = await settingsOfRun(
    extras,
    { ...flags, dryRun: true },
    {},
    earlier,
  )
  if (!user) throw new Error(`${flags.dataset} names no files`)
  return { ...(user as DealtData & Dealt), ...(files as unknown as UserFiles), config, notes }
}
