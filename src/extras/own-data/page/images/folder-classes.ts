import { foldName, LabError } from '../../../../engine/index.ts'
import { alikeNames, type FolderOfClasses, type LeftOut } from '../../images/image-folder.ts'
import { findClasses } from '../../images/image-labels.ts'
import { MAX_TAUGHT, nameProblem, type TaughtClass } from '../../room/taught-classes.ts'
import type { DroppedPictures } from './image-files.ts'
import { teachTexts as words } from './texts.ts'

/** What was dropped on another screen, until that of the pictures is there to take it. */
export const waitingFiles: File[] = []

interface FolderClasses {
  /** `key` is null for classes that the room does not have yet */
  classes: { key: string | null; name: string; folder: string; pictures: Uint8Array[] }[]
  leftOut: LeftOut[]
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
  const classes = folders.classes.map(({ name, folder, pictures: positions }) => ({
    key: known.find((taught) => foldName(taught.name) === foldName(name))?.key ?? null,
    name,
    folder,
    pictures: positions.map((position) => pictures[position].bytes),
  }))
  const alike = alikeNames(classes.map(({ name }) => name))
  if (alike !== null) return words.alike(alike)
  const fresh = classes.filter(({ key }) => key === null)
  for (const { name } of fresh) {
    const problem = nameProblem(name)
    if (problem !== null) return `${name}: ${problem}`
  }
  if (known.length + fresh.length > MAX_TAUGHT)
    return words.tooMany(known.length + fresh.length, MAX_TAUGHT)
  const outside = folders.outside.map(
    (position): LeftOut => ({
      file: pictures[position].path,
      why: folders.hasFolders ? 'no class' : 'no label',
    }),
  )
  const unused = beside
    .filter(({ file }) => !folders.used?.includes(file))
    .map(({ file }): LeftOut => ({ file, why: 'no image' }))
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
