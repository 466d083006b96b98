/*
 * The store of the view in which a teacher checks homework. It holds the submissions (also called
 * hand-ins) that have been opened, as single HTML files or from ZIP archives.
 */

import { create } from 'zustand'
import { formatBytes } from '../../../app/api/base.ts'
import { openView, revealViews, SavedItems } from '../../../app/api/lab.ts'
import { getErrorMessage, unpackZip } from '../../../engine/index.ts'
import { isSystemFile } from '../../own-data/images/image-folder.ts'
import { setChecking } from '../page-actions.ts'
import type { Submission } from './file.ts'
import { handInTexts } from './texts.ts'

const { check: texts } = handInTexts

interface OpenedFiles {
  /** the student's name field should get the focus */
  shouldFocusName: boolean
  files: readonly Submission[]
  /** files that could not be read */
  problems: readonly Problem[]
}

interface Problem {
  file: string
  message: string
}

/** The limit on the unpacked size of an archive. */
const MAX_ARCHIVE_BYTES = 500_000_000
/**
 * Archives may be nested: the teacher's archive may contain one from a course system, which
 * contains a student's.
 */
const MAX_ARCHIVE_DEPTH = 2

const initialState: OpenedFiles = { shouldFocusName: false, files: [], problems: [] }

export const useSubmissions = create<OpenedFiles>()(() => initialState)

/** The opened files outlast a reload. They belong to the students, so closing the check ends that. */
const savedFiles = new SavedItems<{ name: string; bytes: ArrayBuffer }[]>('hand-ins')
const SAVED_KEY = 'check'

export const isHandInFile = ({ name }: Pick<File, 'name'>): boolean => /\.html?$/i.test(name)

let reopening: Promise<void> | undefined

async function reopenSavedFiles(): Promise<void> {
  const files = (await savedFiles.get(SAVED_KEY)) ?? []
  await readFiles(files.map(({ name, bytes }) => new File([bytes], name)))
}

export function openSubmissionCheck(): void {
  setChecking(true)
  reopening ??= reopenSavedFiles()
  showAssignmentView()
}

/** Shows the field in which a student types their name before saving the file to hand in. */
export function openHandIn(): void {
  useSubmissions.setState({ shouldFocusName: true })
  showAssignmentView()
}

/** Called once the field for the name has the focus. */
export const clearNameFocusRequest = (): void => useSubmissions.setState({ shouldFocusName: false })

function showAssignmentView(): void {
  revealViews()
  openView('assignment')
}

export function closeSubmissionCheck(): void {
  useSubmissions.setState(initialState)
  setChecking(false)
  void savedFiles.remove(SAVED_KEY)
}

/** Adds files to the check. A submission that is opened twice counts once. */
export async function addSubmissionFiles(files: readonly File[]): Promise<void> {
  openSubmissionCheck()
  await reopening
  await readFiles(files)
  const newFiles = await Promise.all(
    files.map(async (file) => ({ name: file.name, bytes: await file.arrayBuffer() })),
  )
  const earlierFiles = (await savedFiles.get(SAVED_KEY)) ?? []
  await savedFiles.put(SAVED_KEY, texts.title, [...earlierFiles, ...newFiles])
}

async function readFiles(files: readonly File[]): Promise<void> {
  const { readHandIn } = await import('./file.ts')
  const submissions: Submission[] = []
  const problems: Problem[] = []
  for (const file of files)
    for await (const entry of extractPages(file)) {
      if (entry instanceof File)
        await readHandIn(entry).then(
          (submission) => submissions.push(submission),
          (error: unknown) => problems.push({ file: entry.name, message: getErrorMessage(error) }),
        )
      else problems.push(entry)
    }
  useSubmissions.setState((previousState) => ({
    files: [
      ...new Map(
        [...previousState.files, ...submissions].map((entry) => [getSubmissionKey(entry), entry]),
      ).values(),
    ],
    problems: [
      ...new Map(
        [...previousState.problems, ...problems].map((problem) => [problem.file, problem]),
      ).values(),
    ],
  }))
}

/**
 * Yields the HTML files in a course system's archive, and in archives inside it, because some
 * students zip their page. Every other file is reported as a problem, because it may be somebody's
 * homework too.
 */
async function* extractPages(file: File, depth = 0): AsyncGenerator<File | Problem> {
  if (!isArchive(file)) return yield file
  let unpackedBytes = 0
  try {
    for await (const { path, size, read } of unpackZip('', file)) {
      if (isSystemFile(path)) continue
      unpackedBytes += size
      if (unpackedBytes > MAX_ARCHIVE_BYTES)
        throw new Error(texts.tooLarge(formatBytes(MAX_ARCHIVE_BYTES)))
      if (isHandInFile({ name: path }) || (isArchive({ name: path }) && depth < MAX_ARCHIVE_DEPTH))
        yield* extractPages(new File([await read()], path), depth + 1)
      else yield { file: path, message: texts.expected }
    }
  } catch (error) {
    /**
     * Errors of `unpackZip` begin with the archive's name and a colon, and the name given above is
     * empty.
     */
    yield { file: file.name, message: getErrorMessage(error).replace(/^: /, '') }
  }
}

const isArchive = ({ name }: Pick<File, 'name'>) => /\.zip$/i.test(name)

const getSubmissionKey = ({ fileName, student, writtenAt }: Submission) =>
  JSON.stringify([fileName, student, writtenAt])
