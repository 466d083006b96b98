/*
 * Reads the files that flags and sweeps name in place of a choice, as in `--topology
 * barbell.edgelist`. A draft holds the settings that the user has given, as text.
 */

import { existsSync } from 'node:fs'
import { ConfigError, quoteValue, TextError } from '../../engine/index.ts'
import { type Draft, fieldByPath, fileSettings } from '../../library/index.ts'
import { readTextFile } from '../system/read-files.ts'
import { resolveInputPath } from '../system/user-paths.ts'

/**
 * Returns the draft with the content of each such file. A value that does not look like a file is
 * kept, so that it is refused later as a mistyped name.
 * @param formatName how errors name a setting
 * @throws ConfigError naming the file, and what is wrong in it
 */
export async function readNamedFiles(
  draft: Draft,
  formatName: (path: string) => string,
): Promise<Draft> {
  let draftWithContent = draft
  for (const { path, valueForFile, contentPath, maxBytes, read, expected } of fileSettings) {
    const name = draft[path]
    const field = fieldByPath.get(path)
    if (typeof name !== 'string' || (field?.kind === 'choice' && field.options.includes(name)))
      continue
    if (!/[./\\]/.test(name) && !existsSync(name)) continue
    const createError = (messageEnd: string) =>
      new ConfigError([
        { field: formatName(path), message: `got ${quoteValue(name)}${messageEnd}` },
      ])
    if (contentPath in draft)
      throw createError(`, and ${formatName(contentPath)} too; allowed: one of them`)
    const text = await readTextFile(resolveInputPath(name), maxBytes).catch((error: unknown) => {
      throw error instanceof TextError
        ? createError(`, which ${error.message}; allowed: a name, or ${expected}`)
        : error
    })
    const parsedContent = read(text)
    if (typeof parsedContent === 'string') throw createError(`; ${parsedContent}`)
    draftWithContent = {
      ...draftWithContent,
      [path]: valueForFile,
      [contentPath]: parsedContent.text,
    }
  }
  return draftWithContent
}
