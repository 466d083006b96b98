import { readFile, stat } from 'node:fs/promises'
import { decodeText, TextError } from '../engine/index.ts'

/**
 * Reads the text of a file that may have been saved by any editor or spreadsheet.
 * @param most bytes; a larger file is refused before it is read
 * @throws TextError whose message continues a sentence that begins with the file's name, such as `is empty`
 */
export async function readTextFile(file: string, most = Number.POSITIVE_INFINITY): Promise<string> {
  try {
    const { size } = await stat(file)
    if (size > most) throw new TextError(`has ${size.toLocaleString('en-US')} bytes; at most ${most.toLocaleString('en-US')} are read`)
    return decodeText(await readFile(file))
  } catch (error) {
    throw error instanceof TextError ? error : new TextError(`cannot be read (${(error as Error).message})`)
  }
}
