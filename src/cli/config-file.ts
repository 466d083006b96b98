import { ConfigError, parseJsonText, parseRunConfig, shown, TextError, upToDate } from '../engine/index.ts'
import { type Draft, draftOf, issueText, numberNote, withNumbers } from '../form/index.ts'
import { readTextFile } from './read-files.ts'

/** Far more than any configuration needs: the longest part is 20 class names of 100 characters. */
const MOST_BYTES = 1_000_000

/**
 * Reads a configuration, such as the `config.json` of an earlier run, as a draft that flags can change.
 * @throws ConfigError naming the file, the field, its value and what is allowed
 */
export async function readConfigFile(file: string): Promise<Draft> {
  try {
    const settings = upToDate(parseJsonText(await readTextFile(file, MOST_BYTES)))
    const config = parseRunConfig(withNumbers(settings))
    for (const [path, typed] of Object.entries(draftOf(settings as object))) {
      const note = numberNote(path, typed)
      if (note) process.stderr.write(`${file}: ${path}: ${note}\n`)
    }
    return draftOf(config)
  } catch (error) {
    if (error instanceof ConfigError)
      throw new ConfigError(error.issues.map(({ field, message }) => ({ field: `${file}: ${field}`, message: issueText(field, message) })))
    if (!(error instanceof TextError)) throw error
    throw new ConfigError([{ field: '--config', message: `got ${shown(file)}, which ${error.message}; allowed: the config.json of a run` }])
  }
}
