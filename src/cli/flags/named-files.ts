/*
 * Reads the files that flags and sweeps name in place of a choice, as in
 * `--topology barbell.edgelist`.
 */

import { existsSync } from 'node:fs'
import { ConfigError, quoteValue, TextError } from '../../engine/index.ts'
import { type Draft, fieldByPath, fileSettings } from '../../library/index.ts'
import { readTextFile } from '../system/read-files.ts'
import { meantInput } from '../system/user-paths.ts'

/**
 * Returns the draft with the content of each such file. A word that is no file stays, so that it is
 * refused as a mistyped name.
 * @param placeOf how errors name a setting
 * @throws ConfigError naming the file, and what is wrong in it
 */
export async function withNamedFiles(
  draft: Draft,
  placeOf: (path: string) => string,
): Promise<Draft> {
  let all = draft
  for (const {
    path,
    valueForFile: option,
    contentPath: content,
    maxBytes,
    read,
    expected,
  } of fileSettings) {
    const [name, field] = [draft[path], fieldByPath.get(path)]
    if (typeof name !== 'string' || (field?.kind === 'choice' && field.options.includes(name)))
      continue
    if (!/[./\\]/.test(name) && !existsSync(name)) continue
    const refusal = (why: string) =>
      new ConfigError([{ field: placeOf(path), message: `got ${quoteValue(name)}${why}` }])
    if (content in draft) throw refusal(`, and ${placeOf(content)} too; allowed: one of them`)
    const text = await readTextFile(meantInput(name), maxBytes).catch((error: unknown) => {
      throw error instanceof TextError
        ? refusal(`, which ${error.message}; allowed: a name, or ${expected}`)
        : error
    })
    const found = read(text)
    if (typeof found === 'string') throw refusal(`; ${found}`)
    all = { ...all, [path]: option, [content]: found.text }
  }
  return all
}
