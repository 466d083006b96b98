/*
 * The store of the texts that the user has typed or added as files in this tab. They never leave
 * the tab. For training, they are cut into passages: tokenized sequences of fixed length.
 */

import { create } from 'zustand'
import { offerUndo, removeWithUndo } from '../../../../app/api/lab.ts'
import {
  asSentence,
  type Examples,
  formatNameList,
  LabError,
  PASSAGE_BYTES,
  splitIntoPassages,
  unpackZip,
} from '../../../../engine/index.ts'
import { isSystemFile } from '../../images/image-folder.ts'
import {
  describeLeftOutTexts,
  detectFileFormat,
  type LeftOutText,
  openTextFile,
} from '../../text/text-files.ts'
import { ownTextTexts as words } from './texts.ts'

/** The limit for all texts of a tab, which is about a long novel. */
export const MAX_CHARACTERS = 1_000_000
/** No character takes more bytes than this in a file. */
const MAX_BYTES_PER_CHARACTER = 4

/** These keys are stored in the browser. */
export interface OwnTexts {
  /** what was typed or pasted */
  typed: string
  files: readonly AddedText[]
}

const noTexts: OwnTexts = { typed: '', files: [] }
export const useOwnTexts = create<OwnTexts>()(() => noTexts)

export const hasTexts = ({ typed: typedText, files }: OwnTexts): boolean =>
  typedText.trim() !== '' || files.length > 0

/** Merges restored texts with those that the user has added in the meantime. */
export function mergeTexts(storedTexts: OwnTexts, addedTexts: OwnTexts): OwnTexts {
  const files = [...storedTexts.files]
  for (const { name, text } of addedTexts.files)
    files.push({ name: makeUniqueName(name, files), text })
  return { typed: [storedTexts.typed, addedTexts.typed].filter(Boolean).join('\n'), files }
}

const countCharacters = ({ typed: typedText, files }: OwnTexts) =>
  files.reduce((sum, { text }) => sum + text.length, typedText.length)

/** Concatenates all texts, each with a line break at its end, and without duplicates. */
function concatTexts({ typed: typedText, files }: OwnTexts): string {
  const distinctTexts = new Set(
    [typedText, ...files.map(({ text }) => text)].map((text) => text.trim()),
  )
  distinctTexts.delete('')
  return [...distinctTexts].map((text) => `${text}\n`).join('')
}

export const countPassages = (ownTexts: OwnTexts): number =>
  splitIntoPassages(concatTexts(ownTexts)).length / PASSAGE_BYTES

/**
 * Replaces the texts, unless they would grow beyond the limit. Returns the error message then, or
 * else null.
 */
function trySetTexts(nextTexts: OwnTexts): string | null {
  const length = countCharacters(nextTexts)
  if (length > MAX_CHARACTERS && length > countCharacters(useOwnTexts.getState()))
    return words.textTooLong(length, MAX_CHARACTERS)
  useOwnTexts.setState(nextTexts)
  return null
}

export const setTypedText = (typedText: string): string | null =>
  trySetTexts({ ...useOwnTexts.getState(), typed: typedText })

export const removeTextFile = (file: AddedText): void =>
  removeWithUndo(useOwnTexts, 'files', file, words.removedFile(file.name))

export function removeTexts(): void {
  const removedTexts = useOwnTexts.getState()
  useOwnTexts.setState(noTexts)
  offerUndo(words.removed, () =>
    useOwnTexts.setState((addedTexts) => mergeTexts(removedTexts, addedTexts)),
  )
}

interface AddedText {
  name: string
  text: string
}

/**
 * Adds the texts in these files, which may come from a folder. Returns sentences about what was
 * left out.
 */
export async function addTextFiles(files: readonly File[]): Promise<string[]> {
  const leftOut: LeftOutText[] = []
  const tooLongFiles: string[] = []
  const newTexts: AddedText[] = []
  const readFile = async (
    name: string,
    size: number,
    isInFolder: boolean,
    open: () => Promise<Blob>,
  ) => {
    if (isSystemFile(name)) return
    if (size > MAX_BYTES_PER_CHARACTER * MAX_CHARACTERS) tooLongFiles.push(name)
    else {
      const openedText = await openTextFile(await open(), isInFolder ? name : undefined)
      if (typeof openedText === 'string') leftOut.push({ file: name, reason: openedText })
      else {
        let text = ''
        for await (const chunk of openedText.readChunks()) text += chunk
        newTexts.push({ name, text })
      }
    }
  }
  const problems: string[] = []
  for (const file of files) {
    const name = getFilePath(file)
    if ((await detectFileFormat(file).catch(() => null)) !== 'ZIP')
      await readFile(name, file.size, name.includes('/'), async () => file)
    else
      try {
        for await (const { path, size, read } of unpackZip(name, file))
          await readFile(path, size, /* isInFolder */ true, async () => new Blob([await read()]))
      } catch (error) {
        if (!(error instanceof LabError)) throw error
        problems.push(error.message)
      }
  }
  // Other texts may have been added during the reading, so the state is read only now, and nothing
  // is awaited from here on.
  const ownTexts = useOwnTexts.getState()
  const keptFiles = [...ownTexts.files]
  let remainingCharacters = MAX_CHARACTERS - countCharacters(ownTexts)
  for (const { name, text } of newTexts) {
    if (keptFiles.some((other) => other.text.trim() === text.trim()))
      leftOut.push({ file: name, reason: 'there already' })
    else if (text.length > remainingCharacters) tooLongFiles.push(name)
    else {
      keptFiles.push({ name: makeUniqueName(name, keptFiles), text })
      remainingCharacters -= text.length
    }
  }
  useOwnTexts.setState({ files: keptFiles })
  return [
    ...problems,
    ...describeLeftOutTexts(leftOut).map(asSentence),
    ...(tooLongFiles.length > 0
      ? [words.filesTooLong(formatNameList(tooLongFiles), MAX_CHARACTERS)]
      : []),
  ]
}

/** Files from a dropped folder have a `path`, which begins with its name. */
const getFilePath = (file: File & { path?: string }) =>
  (file.webkitRelativePath || file.path || file.name).replace(/^\.?\/+/, '')

/** Two files may have the same name. The second notes.txt becomes notes (2).txt. */
function makeUniqueName(name: string, others: readonly AddedText[]): string {
  const [, stem, extension] = /^(.*?)(\.[^./]*)?$/s.exec(name) ?? ['', name, '']
  let uniqueName = name
  for (let suffixNumber = 2; others.some((other) => other.name === uniqueName); suffixNumber++)
    uniqueName = `${stem} (${suffixNumber})${extension ?? ''}`
  return uniqueName
}

/**
 * Returns the examples from which this tab's worker learns. The field `images` holds the passages.
 * A label would name the author, but the authors are unknown, so all examples have the same label.
 */
export function buildOwnTextExamples(): Examples {
  const passageBytes = splitIntoPassages(concatTexts(useOwnTexts.getState()))
  return { images: passageBytes, labels: new Uint8Array(passageBytes.length / PASSAGE_BYTES) }
}
