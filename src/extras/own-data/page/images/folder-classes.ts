import { foldName, LabError } from '../../../../engine/index.ts'
import {
  describeNameClash,
  type FolderOfClasses,
  type LeftOutFile,
} from '../../images/image-folder.ts'
import { findClasses } from '../../images/image-labels.ts'
import { checkClassName, MAX_TAUGHT_CLASSES, type TaughtClass } from '../../room/taught-classes.ts'
import type { DroppedPictures } from './image-files.ts'
import { teachTexts as words } from './texts.ts'

/** What was dropped on another screen, until that of the pictures is there to take it. */
export const waitingFiles: File[] = []

interface FolderClasses {
  /** `key` is null for classes that the room does not have yet */
  classes: { key: string | null; name: string; folder: string; pictures: Uint8Array[] }[]
  leftOut: LeftOutFile[]
  /** how the classes were found, if not by their folders */
  notes: string[]
}

/**
 * The classes in a dropped folder, matched with those of the room. If any part of the folder is
 * unusable, returns a sentence that says why, and nothing is added.
 */
export async function folderClasses(
  known: readonly TaughtClass[],
  {
    pictures,
    leftOut,
    beside,
    folders: given,
  }: Pick<DroppedPictures, 'pictures' | 'leftOut' | 'beside'> & { folders?: FolderOfClasses },
): Promise<FolderClasses | string> {
  const folders =
    given ??
    (await foldersOf(
      pictures.map(({ path }) => path),
      beside,
    ))
  if (typeof folders === 'string') return folders
  if (folders.classes.length === 0) return pictures.length > 0 ? words.noFolders : words.noPictures
  const classes = folders.classes.map(({ name, folder, positions }) => ({
    key: known.find((taught) => foldName(taught.name) === foldName(name))?.key ?? null,
    name,
    folder,
    pictures: positions.map((position) => pictures[position].bytes),
  }))
  const alike = describeNameClash(classes.map(({ name }) => name))
  if (alike !== null) return words.alike(alike)
  const fresh = classes.filter(({ key }) => key === null)
  for (const { name } of fresh) {
    const problem = checkClassName(name)
    if (problem !== null) return `${name}: ${problem}`
  }
  if (known.length + fresh.length > MAX_TAUGHT_CLASSES)
    return words.tooMany(known.length + fresh.length, MAX_TAUGHT_CLASSES)
  const outside = folders.unclassifiedPositions.map(
    (position): LeftOutFile => ({
      file: pictures[position].path,
      why: folders.hasFolders ? 'no class' : 'no label',
    }),
  )
  const unused = beside
    .filter(({ file }) => !folders.labelFiles?.includes(file))
    .map(({ file }): LeftOutFile => ({ file, why: 'no image' }))
  return { classes, leftOut: [...leftOut, ...unused, ...outside], notes: folders.notes ?? [] }
}

async function foldersOf(
  paths: readonly string[],
  beside: DroppedPictures['beside'],
): Promise<FolderOfClasses | string> {
  try {
    return await findClasses(paths, beside)
  } catch (error) {
    if (error instanceof LabError) return `${error.message}.`
    throw error
  }
}
