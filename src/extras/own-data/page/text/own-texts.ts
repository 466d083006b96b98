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
  describeGuessedEncodings,
  describeLeftOutTexts,
  detectFileFormat,
  type LeftOutText,
  openTextFile,
} from '../../text/text-files.ts'
import { ownTextTexts as words } from './texts.ts'

/** Most characters that a tab may have: a long novel. */
export const MAX_CHARACTERS = 1_000_000
/** No character takes more bytes than this in a file. */
const MAX_BYTES = 4

/** Texts of this tab's own, which never leave it. */
export interface OwnTexts {
  /** what was typed or pasted */
  typed: string
  files: readonly AddedText[]
}

const nothing: OwnTexts = { typed: '', files: [] }
export const useOwnTexts = create<OwnTexts>()(() => nothing)

export const hasTexts = ({ typed, files }: OwnTexts): boolean =>
  typed.trim() !== '' || files.length > 0

/** The texts that were stored, and those that somebody has added until they were read. */
export function joinedTexts(stored: OwnTexts, added: OwnTexts): OwnTexts {
  const files = [...stored.files]
  for (const { name, text } of added.files) files.push({ name: freeName(name, files), text })
  return { typed: [stored.typed, added.typed].filter(Boolean).join('\n'), files }
}

const charactersIn = ({ typed, files }: OwnTexts) =>
  files.reduce((sum, { text }) => sum + text.length, typed.length)

/** All texts, each with a line break at its end. One that is there twice counts once. */
function together({ typed, files }: OwnTexts): string {
  const all = new Set([typed, ...files.map(({ text }) => text)].map((text) => text.trim()))
  all.delete('')
  return [...all].map((text) => `${text}\n`).join('')
}

/** Number of passages into which these texts are cut together. */
export const countPassages = (own: OwnTexts): number =>
  splitIntoPassages(together(own)).length / PASSAGE_BYTES

/**
 * Takes other texts, unless they are too long together. Returns a sentence if they are, or else
 * null.
 */
function change(next: OwnTexts): string | null {
  const length = charactersIn(next)
  if (length > MAX_CHARACTERS && length > charactersIn(useOwnTexts.getState()))
    return words.tooMuch(length, MAX_CHARACTERS)
  useOwnTexts.setState(next)
  return null
}

export const setTyped = (typed: string): string | null =>
  change({ ...useOwnTexts.getState(), typed })

export const removeFile = (file: AddedText): void =>
  removeWithUndo(useOwnTexts, 'files', file, words.removedFile(file.name))

export function removeTexts(): void {
  const removed = useOwnTexts.getState()
  useOwnTexts.setState(nothing)
  offerUndo(words.removed, () => useOwnTexts.setState((added) => joinedTexts(removed, added)))
}

interface AddedText {
  name: string
  text: string
}

/**
 * Adds the texts in these files, which may come from a folder. Returns sentences about what was
 * left out or guessed.
 */
export async function addTextFiles(files: readonly File[]): Promise<string[]> {
  const leftOut: LeftOutText[] = []
  const tooLong: string[] = []
  const guessed: { file: string; encoding: string }[] = []
  const read: AddedText[] = []
  const take = async (name: string, size: number, inFolder: boolean, open: () => Promise<Blob>) => {
    if (isSystemFile(name)) return
    if (size > MAX_BYTES * MAX_CHARACTERS) tooLong.push(name)
    else {
      const opened = await openTextFile(await open(), inFolder ? name : undefined)
      if (typeof opened === 'string') leftOut.push({ file: name, why: opened })
      else {
        if (opened.guessedEncoding !== null)
          guessed.push({ file: name, encoding: opened.guessedEncoding })
        let text = ''
        for await (const piece of opened.readChunks()) text += piece
        read.push({ name, text })
      }
    }
  }
  const problems: string[] = []
  for (const file of files) {
    const name = pathOf(file)
    if ((await detectFileFormat(file).catch(() => null)) !== 'ZIP')
      await take(name, file.size, name.includes('/'), async () => file)
    else
      try {
        for await (const { path, size, read } of unpackZip(name, file))
          await take(path, size, true, async () => new Blob([await read()]))
      } catch (error) {
        if (!(error instanceof LabError)) throw error
        problems.push(error.message)
      }
  }
  // Reading takes time, in which other texts may have come. From here on, nothing waits.
  const own = useOwnTexts.getState()
  const kept = [...own.files]
  let room = MAX_CHARACTERS - charactersIn(own)
  for (const { name, text } of read) {
    if (kept.some((other) => other.text.trim() === text.trim()))
      leftOut.push({ file: name, why: 'there already' })
    else if (text.length > room) tooLong.push(name)
    else {
      kept.push({ name: freeName(name, kept), text })
      room -= text.length
    }
  }
  useOwnTexts.setState({ files: kept })
  return [
    ...problems,
    ...[...describeLeftOutTexts(leftOut), ...describeGuessedEncodings(guessed)].map(asSentence),
    ...(tooLong.length > 0 ? [words.noRoom(formatNameList(tooLong), MAX_CHARACTERS)] : []),
  ]
}

/** Files from a dropped folder have a `path`, which begins with its name. */
const pathOf = (file: File & { path?: string }) =>
  (file.webkitRelativePath || file.path || file.name).replace(/^\.?\/+/, '')

/** Two files may have the same name. The second notes.txt becomes notes (2).txt. */
function freeName(name: string, others: readonly AddedText[]): string {
  const [, begin, ending] = /^(.*?)(\.[^./]*)?$/s.exec(name) ?? ['', name, '']
  let free = name
  for (let number = 2; others.some((other) => other.name === free); number++)
    free = `${begin} (${number})${ending ?? ''}`
  return free
}

/**
 * The passages from which this tab's worker learns. Nobody says who has written them, so all have
 * the same label.
 */
export function ownPassages(): Examples {
  const images = splitIntoPassages(together(useOwnTexts.getState()))
  return { images, labels: new Uint8Array(images.length / PASSAGE_BYTES) }
}
