import type { Earlier } from '../pictures/index.ts'
import { settingsOfRun } from './run-settings.ts'

/** What a command makes of these flags, without printing it. */
export async function preparedBy(flags: Record<string, unknown>, earlier?: Earlier) {
  const { user, notes } = await settingsOfRun({ ...flags, dryRun: true }, {}, earlier)
  if (!user) throw new Error(`${flags.dataset} names no files`)
  return { ...user, ...user.prepared, notes }
}
