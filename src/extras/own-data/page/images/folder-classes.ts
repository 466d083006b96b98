/*
 * Finds the classes in a folder of images that the user has dropped, and matches them by name with
 * the classes that the room already has.
 */

import { LabError, toComparableName } from '../../../../engine/index.ts'
import {
  describeNameClash,
  type FolderOfClasses,
  findSplit,
  type LeftOutFile,
} from '../../images/image-folder.ts'
import { findClasses } from '../../images/image-labels.ts'
import { EXAMPLE_USE, findGivenSplit } from '../../pipeline/given-split.ts'
import { checkClassName, MAX_TAUGHT_CLASSES, type TaughtClass } from '../../room/taught-classes.ts'
import type { DroppedImages } from './image-files.ts'
import { teachTexts } from './texts.ts'

/**
 * Files that were dropped on another screen. The screen for images imports them once it is shown.
 */
export const pendingDroppedFiles: File[] = []

interface FolderClasses {
  /** `key` is null for classes that the room does not have yet */
  classes: { key: string | null; name: string; folder: string; pictures: Uint8Array[] }[]
  /** those of the classes' images that the folder sets aside for testing */
  testPictures: Uint8Array[]
  leftOut: LeftOutFile[]
  /** how the classes and the test set were found */
  notes: string[]
}

/**
 * Returns the classes in a dropped folder. If any of them is unusable, it returns a sentence that
 * says why, and the caller adds nothing. `sideFiles` are files among the images that may hold
 * labels.
 */
export async function matchFolderClasses(
  roomClasses: readonly TaughtClass[],
  {
    pictures,
    leftOut,
    sideFiles,
    folders: givenClasses,
  }: Pick<DroppedImages, 'pictures' | 'leftOut' | 'sideFiles'> & { folders?: FolderOfClasses },
): Promise<FolderClasses | string> {
  const foundClasses =
    givenClasses ??
    (await tryFindClasses(
      pictures.map(({ path }) => path),
      sideFiles,
    ))
  if (typeof foundClasses === 'string') return foundClasses
  if (foundClasses.classes.length === 0)
    return pictures.length > 0 ? teachTexts.noFolders : teachTexts.noPictures
  const labeledPositions = foundClasses.classes.flatMap(({ positions }) => positions)
  const split = findGivenSplit(
    labeledPositions.map((position) => findSplit(pictures[position].path, position, foundClasses)),
  )
  const useByPosition = new Map(labeledPositions.map((position, i) => [position, split?.uses[i]]))
  const isUsed = (position: number) => useByPosition.get(position) !== EXAMPLE_USE.none
  const isTest = (position: number) => useByPosition.get(position) === EXAMPLE_USE.test
  const getBytes = (position: number) => pictures[position].bytes
  const classes = foundClasses.classes.map(({ name, folder, positions }) => ({
    key:
      roomClasses.find((roomClass) => toComparableName(roomClass.name) === toComparableName(name))
        ?.key ?? null,
    name,
    folder,
    pictures: positions.filter(isUsed).map(getBytes),
  }))
  const nameClash = describeNameClash(classes.map(({ name }) => name))
  if (nameClash !== null) return teachTexts.nameClash(nameClash)
  const newClasses = classes.filter(({ key }) => key === null)
  for (const { name } of newClasses) {
    const problem = checkClassName(name)
    if (problem !== null) return `${name}: ${problem}`
  }
  if (roomClasses.length + newClasses.length > MAX_TAUGHT_CLASSES)
    return teachTexts.tooManyClasses(roomClasses.length + newClasses.length, MAX_TAUGHT_CLASSES)
  const unclassifiedFiles = foundClasses.unclassifiedPositions.map(
    (position): LeftOutFile => ({
      file: pictures[position].path,
      reason: foundClasses.hasFolders ? 'no class' : 'no label',
    }),
  )
  const unusedFiles = sideFiles
    .filter(({ file }) => !foundClasses.labelFiles?.includes(file))
    .map(({ file }): LeftOutFile => ({ file, reason: 'no image' }))
  return {
    classes,
    testPictures: labeledPositions.filter(isTest).map(getBytes),
    leftOut: [...leftOut, ...unusedFiles, ...unclassifiedFiles],
    notes: [...(foundClasses.notes ?? []), ...(split ? [split.note] : [])],
  }
}

async function tryFindClasses(
  paths: readonly string[],
  sideFiles: DroppedImages['sideFiles'],
): Promise<FolderOfClasses | string> {
  try {
    return await findClasses(paths, sideFiles)
  } catch (error) {
    if (error instanceof LabError) return `${error.message}.`
    throw error
  }
}
