/*
 * Reads the files that flags and sweeps name in place of a choice, as in `--topology
 * barbell.edgelist`. A draft holds the settings that the user has given, as text.
 */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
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

const MAX_RULE_FILE_BYTES = 100_000

/**
 * Returns the draft with the text of its update rule, if it names a file for that.
 * @param field how errors name the setting
 * @param folder what a relative path begins from; default: the working directory
 * @throws ConfigError
 */
export async function readRuleFile(draft: Draft, field: string, folder = '.'): Promise<Draft> {
  const value = draft['algorithm.rule']
  // Every line of a rule has an equals sign, which file names rarely have.
  if (typeof value !== 'string' || /[=←＝]/.test(value)) return draft
  const file = resolve(folder, resolveInputPath(value))
  const rule = await readTextFile(file, MAX_RULE_FILE_BYTES).catch((error: unknown) => {
    if (!(error instanceof TextError)) throw error
    const allowed = `a file with the lines of a rule${folder === '.' ? '' : ` (relative to ${folder})`}, or these lines`
    throw new ConfigError([
      { field, message: `got ${quoteValue(value)}, which ${error.message}; allowed: ${allowed}` },
    ])
  })
  return { ...draft, 'algorithm.rule': rule }
}
