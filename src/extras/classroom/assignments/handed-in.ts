import { create } from 'zustand'
import { formatBytes } from '../../../app/api/base.ts'
import { revealViews, useLab } from '../../../app/api/lab.ts'
import { getErrorMessage, unpackZip } from '../../../engine/index.ts'
import { isOfSystem } from '../../own-data/images/image-folder.ts'
import type { HandedIn } from './file.ts'
import { handInTexts } from './texts.ts'

const { check: words } = handInTexts

interface OpenedFiles {
  /** the field for the name is to get the focus */
  handsIn: boolean
  files: readonly HandedIn[]
  /** files that could not be read */
  problems: readonly Problem[]
}

interface Problem {
  file: string
  message: string
}

/** Most bytes of what is in an archive. */
const MAX_ARCHIVE_BYTES = 500_000_000
/** An archive of a teacher with that of a course system, in which a student has packed a page. */
const MAX_DEPTH = 2

const nothing: OpenedFiles = { handsIn: false, files: [], problems: [] }

/**
 * What a teacher has opened to check. It leaves with the page, because it belongs to the students.
 */
export const useHandedIn = create<OpenedFiles>()(() => nothing)

/** Whether this is the kind of file that students hand in. */
export const isHandIn = ({ name }: Pick<File, 'name'>): boolean => /\.html?$/i.test(name)

export function openCheck(): void {
  useLab.setState({ checking: true })
  show()
}

/** Shows the field for the name, which comes before the file is saved. */
export function openHandIn(): void {
  useHandedIn.setState({ handsIn: true })
  show()
}

/** Called once the field for the name has the focus. */
export const reachedName = (): void => useHandedIn.setState({ handsIn: false })

function show(): void {
  revealViews()
  useLab.setState({ view: 'assignment', screen: 'dashboard' })
}

export function closeCheck(): void {
  useHandedIn.setState(nothing)
  useLab.setState({ checking: false })
}

/**
 * Adds files to those that are checked. What a student has handed in twice counts as one, if it is
 * the same.
 */
export async function checkFiles(files: readonly File[]): Promise<void> {
  openCheck()
  const { readHandIn } = await import('./file.ts')
  const handedIn: HandedIn[] = []
  const problems: Problem[] = []
  for (const file of files)
    for await (const one of pagesIn(file)) {
      if (one instanceof File)
        await readHandIn(one).then(
          (page) => handedIn.push(page),
          (error: unknown) => problems.push({ file: one.name, message: getErrorMessage(error) }),
        )
      else problems.push(one)
    }
  useHandedIn.setState((before) => ({
    files: [
      ...new Map([...before.files, ...handedIn].map((one) => [identityOf(one), one])).values(),
    ],
    problems,
  }))
}

/**
 * The pages that students have handed in, from an archive in which a course system collects them,
 * and from archives in it, because some students pack their page. Names everything else, which may
 * be somebody's homework too.
 */
async function* pagesIn(file: File, depth = 0): AsyncGenerator<File | Problem> {
  if (!isArchive(file)) return yield file
  let bytes = 0
  try {
    for await (const { path, size, read } of unpackZip('', file)) {
      if (isOfSystem(path)) continue
      bytes += size
      if (bytes > MAX_ARCHIVE_BYTES) throw new Error(words.tooLarge(formatBytes(MAX_ARCHIVE_BYTES)))
      if (isHandIn({ name: path }) || (isArchive({ name: path }) && depth < MAX_DEPTH))
        yield* pagesIn(new File([await read()], path), depth + 1)
      else yield { file: path, message: words.expected }
    }
  } catch (error) {
    yield { file: file.name, message: getErrorMessage(error).replace(/^: /, '') }
  }
}

const isArchive = ({ name }: Pick<File, 'name'>) => /\.zip$/i.test(name)

const identityOf = ({ file, student, writtenAt }: HandedIn) =>
  JSON.stringify([file, student, writtenAt])
