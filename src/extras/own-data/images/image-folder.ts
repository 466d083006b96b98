/*
 * Interprets a folder of images, for both the command line and the page: which subfolders are
 * classes, which files are left out, and what to tell the user about them. A file is a path with /
 * between names, relative to the folder that the user named or dropped. A "position" is an index
 * into the list of these paths, and a "split" is a folder such as train or test.
 */

import {
  compareNames,
  formatNameList,
  LabError,
  toComparableName,
  truncateText,
} from '../../../engine/index.ts'

/** Files and folders that operating systems, network drives and archives put beside images. */
const SYSTEM_FILE_PATTERN =
  /^(?:\..*|__MACOSX|@eaDir|\$RECYCLE\.BIN|System Volume Information|lost\+found|Icon\r|(?:eh)?thumbs.*\.db|desktop\.ini)$/i
/** The names of splits, such as train, val, seg_test or validation-set. */
const SPLIT_NAME_PATTERN =
  /(?:^|[^a-z])(?:train|training|val|valid|validation|dev|eval|test|testing|pred)(?:[^a-z]|$)/i
/** Folders that say nothing about what is in them, as in `n01443537/images`. */
const GENERIC_FOLDER_PATTERN = /^(?:images?|imgs?|pictures?|photos?|jpe?gs?|pngs?)$/i
/** The number of bytes at the start of a file that `isHeic` needs. */
export const HEIC_HEADER_BYTES = 40

export interface ImageClass {
  name: string
  /** the name of its folder, or its label if the classes do not come from folders */
  folder: string
  /** the positions of its images, in the order of their paths */
  positions: number[]
}

export interface FolderOfClasses {
  /** in the natural order of their names */
  classes: ImageClass[]
  /** false if the classes come from a table or from the names of the files */
  hasFolders: boolean
  /**
   * the folder that contains all classes, such as one that an archive adds; empty for the outermost
   * folder
   */
  base: string
  /** the positions of the images that belong to no class */
  unclassifiedPositions: number[]
  /** the folders of the splits, such as train and val; empty unless there are several */
  splits: string[]
  /** the split that a table names for each image, by its position */
  listedSplits?: ReadonlyMap<number, string>
  /** sentences that tell the user how the classes were found */
  notes?: string[]
  /** the files from which classes were read, such as train.csv */
  labelFiles?: string[]
}

interface Folder {
  path: string
  name: string
  /** the path of the split that contains it */
  split: string | null
  /** the positions of the images directly in it */
  positions: number[]
  folders: Map<string, Folder>
}

export const isSplitName = (name: string): boolean => SPLIT_NAME_PATTERN.test(name)

/** Whether a file belongs to an operating system: `cat/desktop.ini`, `__MACOSX/cat/._1.png`. */
export const isSystemFile = (file: string): boolean =>
  file.split('/').some((part) => SYSTEM_FILE_PATTERN.test(part))

/**
 * Finds the classes: the outermost folders that contain images.
 * @throws LabError `dataset` if folders of the same name could be one class or several
 */
export function findClassesInFolders(imagePaths: readonly string[]): FolderOfClasses {
  const root = buildFolderTree(imagePaths)
  const folders = findClassFolders([...root.folders.values()])
  const foldersByClassName = new Map<string, Folder[]>()
  for (const folder of folders) {
    const sameNameFolders = foldersByClassName.get(folder.name) ?? []
    const duplicate = sameNameFolders.find(({ split }) => split === folder.split)
    if (duplicate)
      throw new LabError(
        'dataset',
        `${duplicate.path} and ${folder.path} have the same name. Put the images of each class into one folder with a name of its own`,
      )
    foldersByClassName.set(folder.name, [...sameNameFolders, folder])
  }
  const splits = [...new Set(folders.map(({ split }) => split))].filter((split) => split !== null)
  if (
    splits.length === 0 &&
    folders.length > 1 &&
    folders.every(({ name }) => SPLIT_NAME_PATTERN.test(name))
  )
    throw new LabError(
      'dataset',
      `${formatNameList(folders.map(({ path }) => path))} have no subfolders; expected one for each class in them`,
    )
  const classifiedPositions = new Set<number>()
  const imageClasses = [...foldersByClassName].map(([name, folders]) => {
    const classPositions = folders
      .flatMap(collectPositions)
      .sort((a, b) => (imagePaths[a] < imagePaths[b] ? -1 : 1))
    for (const position of classPositions) classifiedPositions.add(position)
    return { name, folder: name, positions: classPositions }
  })
  return {
    classes: imageClasses.sort((a, b) => compareNames(a.name, b.name)),
    hasFolders: true,
    base: findCommonFolder(folders.map(({ path }) => path)),
    unclassifiedPositions: [...imagePaths.keys()].filter(
      (position) => !classifiedPositions.has(position),
    ),
    splits: splits.length > 1 ? splits : [],
  }
}

/**
 * Finds the classes in folders that each belong to an owner, such as `ada/cat/1.jpg` and
 * `ben/cat/1.jpg`. Each owner may lack some classes.
 * @returns null if a folder beside others has no subfolders, so that it cannot be an owner's
 */
export function findClassesInOwnerFolders(imagePaths: readonly string[]): FolderOfClasses | null {
  let parent = buildFolderTree(imagePaths)
  while (parent.folders.size === 1) [parent] = parent.folders.values()
  const owners = [...parent.folders.values()]
  if (owners.length === 0 || owners.some(({ folders }) => folders.size === 0)) return null
  const positionsByClassName = new Map<string, number[]>()
  for (const { folders } of owners)
    for (const [name, folder] of folders)
      positionsByClassName.set(name, [
        ...(positionsByClassName.get(name) ?? []),
        ...collectPositions(folder),
      ])
  return {
    classes: [...positionsByClassName]
      .map(([name, classPositions]) => ({ name, folder: name, positions: classPositions }))
      .sort((a, b) => compareNames(a.name, b.name)),
    hasFolders: true,
    base: parent.path,
    unclassifiedPositions: [...parent.positions, ...owners.flatMap((owner) => owner.positions)],
    splits: [],
  }
}

function buildFolderTree(imagePaths: readonly string[]): Folder {
  const createFolder = (path: string, name: string): Folder => ({
    path,
    name,
    split: null,
    positions: [],
    folders: new Map(),
  })
  const root = createFolder('', '')
  for (const [position, imagePath] of imagePaths.entries()) {
    const names = imagePath.split('/').slice(0, -1)
    let currentFolder = root
    for (const name of names) {
      const subfolder =
        currentFolder.folders.get(name) ??
        createFolder(currentFolder === root ? name : `${currentFolder.path}/${name}`, name)
      currentFolder.folders.set(name, subfolder)
      currentFolder = subfolder
    }
    currentFolder.positions.push(position)
  }
  for (const subfolder of root.folders.values()) flattenGenericFolders(subfolder)
  return root
}

/**
 * Moves images out of generic folders such as `n01443537/images`, if nothing else is beside them.
 */
function flattenGenericFolders(folder: Folder): void {
  for (const subfolder of folder.folders.values()) flattenGenericFolders(subfolder)
  const [onlyChild, secondChild] = folder.folders.values()
  if (
    !onlyChild ||
    secondChild ||
    folder.positions.length > 0 ||
    onlyChild.folders.size > 0 ||
    !GENERIC_FOLDER_PATTERN.test(onlyChild.name)
  )
    return
  folder.positions = onlyChild.positions
  folder.folders.clear()
}

/**
 * Returns the folders that are classes. It descends through folders that only contain other
 * folders: a wrapper around everything, splits, and groups of classes.
 */
function findClassFolders(foldersOfLevel: Folder[]): Folder[] {
  const subfolders = foldersOfLevel.flatMap(({ folders }) => [...folders.values()])
  if (subfolders.length === 0) return foldersOfLevel
  const areSplits =
    foldersOfLevel.length > 1 && foldersOfLevel.every(({ name }) => SPLIT_NAME_PATTERN.test(name))
  for (const { path, split, folders } of foldersOfLevel)
    for (const folder of folders.values()) folder.split = areSplits ? path : split
  const deeperClasses = findClassFolders(subfolders)
  // A few stray images beside the class folders do not make their parent a class.
  // They count as a few if they are less than a third of all its images.
  const isWrapper =
    foldersOfLevel.length === 1 &&
    deeperClasses.length > 1 &&
    3 * foldersOfLevel[0].positions.length < collectPositions(foldersOfLevel[0]).length
  return areSplits || isWrapper || foldersOfLevel.every(({ positions }) => positions.length === 0)
    ? deeperClasses
    : foldersOfLevel
}

const collectPositions = ({ positions, folders }: Folder): number[] => [
  ...positions,
  ...[...folders.values()].flatMap(collectPositions),
]

/** Returns the innermost folder that contains all of these. */
function findCommonFolder(paths: readonly string[]): string {
  const [first = [], ...others] = paths.map((path) => path.split('/').slice(0, -1))
  const end = first.findIndex((name, i) => others.some((parts) => parts[i] !== name))
  return first.slice(0, end < 0 ? undefined : end).join('/')
}

/**
 * Returns a sentence about two names that differ only in letter case or Unicode normalization, or
 * null if there are none.
 */
export function describeNameClash(names: readonly string[], kind = 'classes'): string | null {
  const nameByKey = new Map<string, string>()
  for (const name of names) {
    const earlierName = nameByKey.get(toComparableName(name))
    if (earlierName !== undefined) {
      const differInCase = earlierName.normalize('NFC') !== name.normalize('NFC')
      return `The ${kind} ${earlierName} and ${name} differ only in ${differInCase ? 'letter case' : 'how their accents are stored'}`
    }
    nameByKey.set(toComparableName(name), name)
  }
  return null
}

/** A file that is not used for training, and the reason. */
export interface LeftOutFile {
  file: string
  reason: 'no image' | 'heic' | 'too large' | 'cut off' | 'no class' | 'no label' | 'linked twice'
}

/** Returns a sentence for each reason to leave files out, with their number and names. */
export function describeLeftOutFiles(leftOut: readonly LeftOutFile[]): string[] {
  const listFiles = (reason: LeftOutFile['reason']) =>
    [
      ...new Set(
        leftOut
          .filter(({ reason: fileReason }) => fileReason === reason)
          .map(({ file }) => formatPath(file)),
      ),
    ].sort()
  const nonImageFiles = listFiles('no image')
  const heicFiles = listFiles('heic')
  const strayFiles = listFiles('no class')
  const links = listFiles('linked twice')
  const truncatedFiles = listFiles('cut off')
  const unlabeledFiles = listFiles('no label')
  const sentences: string[] = []
  const addSentence = (files: string[], description: string) => {
    if (files.length > 0)
      sentences.push(`Left out ${formatFileCount(files)} ${description}: ${formatNameList(files)}`)
  }
  addSentence(
    nonImageFiles,
    `that cannot be read as ${nonImageFiles.length === 1 ? 'an image' : 'images'}`,
  )
  if (heicFiles.length === 1)
    sentences.push(`${heicFiles[0]} is a HEIC photo, which the lab cannot read; convert it to JPEG`)
  if (heicFiles.length > 1)
    sentences.push(
      `${heicFiles.length} HEIC photos, which the lab cannot read; convert them to JPEG: ${formatNameList(heicFiles)}`,
    )
  addSentence(listFiles('too large'), 'with more than 16,383 x 16,383 pixels')
  addSentence(truncatedFiles, 'of which most is missing')
  addSentence(unlabeledFiles, 'whose class nothing says')
  addSentence(strayFiles, 'beside the folders of the classes')
  if (links.length > 0)
    sentences.push(`Left out links to folders that are there already: ${formatNameList(links)}`)
  return sentences
}

/** Returns a sentence about truncated JPEG files that are used nevertheless. */
export const describeTruncatedFiles = (files: readonly string[]): string =>
  `Read ${formatFileCount(files)} without ${files.length === 1 ? 'its' : 'their'} end, as far as ${files.length === 1 ? 'it goes' : 'they go'}: ${formatNameList(files.map(formatPath))}`

const formatFileCount = ({ length }: readonly string[]) =>
  `${length} ${length === 1 ? 'file' : 'files'}`

/**
 * Formats a path for a message. It cuts the path after a system folder, and removes control
 * characters, because macOS has files with a line break in their names.
 */
function formatPath(file: string): string {
  const parts = file.split('/')
  const end = parts.findIndex((part) => SYSTEM_FILE_PATTERN.test(part))
  return truncateText((end < 0 ? file : parts.slice(0, end + 1).join('/')).replace(/\p{Cc}/gu, ''))
}

/**
 * Returns whether a file that begins with these bytes is HEIC, the format of iPhone photos: an ISO
 * media file whose brands include HEVC.
 */
export function isHeic(header: Uint8Array): boolean {
  const brands = String.fromCharCode(...header.subarray(4, HEIC_HEADER_BYTES))
  return brands.startsWith('ftyp') && /he[iv][cxms]/.test(brands) && !brands.includes('avif')
}

/** Returns the name of the split, such as `train` or `test`, that an image belongs to, or null. */
export function findSplit(
  file: string,
  position: number,
  { hasFolders, splits, listedSplits }: FolderOfClasses,
): string | null {
  // If folders are the classes, only known splits count, because a class may be named like a split.
  const folder = hasFolders
    ? splits.find((split) => file.startsWith(`${split}/`))
    : file.slice(0, file.lastIndexOf('/') + 1)
  return listedSplits?.get(position) ?? folder?.split('/').findLast(isSplitName) ?? null
}
