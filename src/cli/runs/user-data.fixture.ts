import type { Earlier } from '../pictures/index.ts'
import { findUserFiles, prepareFiles } from './user-data.ts'

/** What a command makes of these flags, without printing it. */
export async function preparedBy(flags: Record<string, unknown>, earlier?: Earlier) {
  const files = await findUserFiles(flags, earlier)
  if (!files) throw new Error(`${flags.dataset} names no files`)
  return { ...files, ...(await prepareFiles(files, files.flags, earlier?.run?.saved.config, () => {})) }
}
