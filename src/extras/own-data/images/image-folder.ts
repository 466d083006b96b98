/*
 * Decides what a folder of images means, for both the command line and the page: which subfolders
 * are classes, which files are left out, and what to tell the user about them. Files are paths with
 * / between names, starting from the folder that somebody named or dropped.
 */

import {
  compareNames,
  foldName,
  formatNameList,
  LabError,
  truncateText,
} from '../../../engine/index.ts'

/** Files and folders that operating systems, network drives and archives put beside pictures. */
const OF_SYSTEMS =
  /^(?:\..*|__MACOSX|@eaDir|\$RECYCLE\.BIN|System Volume Information|lost\+found|Icon\r|(?:eh)?thumbs.*\.db|desktop\.ini)$/i
/**
 * Folders of a data set that is already divided, such as train and val, seg_test, or
 * validation-set.
 */
const SPLIT =
  /(?:^|[^a-z])(?:train|training|val|valid|validation|dev|eval|test|testing|pred)(?:[^a-z]|$)/i
/** Folders that say nothing about what is in them, as in `n01443537/images`. */
const NAMELESS = /^(?:images?|imgs?|pictures?|photos?|jpe?gs?|pngs?)$/i
/** number of bytes at the beginning of a file that include its brands */
export const HEIC_BYTES = 40

export interface PictureClass {
  name: string
  /** the name of its folder, or what else says the class */
  folder: string
  /** positions of its pictures, in the order of their paths */
  pictures: number[]
}

export interface FolderOfClasses {
  /** sorted by name, as people do */
  classes: PictureClass[]
  /** false if a table or the names of the files say the classes */
  hasFolders: boolean
  /**
   * the folder that contains all classes, such as one that an archive adds; empty for the outermost
   * folder
   */
  base: string
  /** positions of pictures that belong to no class */
  outside: number[]
  /**
   * parts of a divided data set that are used together, such as train and val; empty if there are
   * none
   */
  splits: string[]
  /** the part that a table names for each image, by its position */
  listedSplits?: ReadonlyMap<number, string>
  /** sentences that tell the user how the classes were found */
  notes?: string[]
  /** files that say something about the classes */
  used?: string[]
}

interface Folder {
  path: string
  name: string
  /** the part of a divided data set that contains it */
  split: string | null
  /** positions of the pictures directly in it */
  pictures: number[]
  folders: Map<string, Folder>
}

/** Whether this is the name of a part of a divided data set. */
export const isSplit = (name: string): boolean => SPLIT.test(name)

/** Whether a file belongs to an operating system: `cat/desktop.ini`, `__MACOSX/cat/._1.png`. */
export const isOfSystem = (file: string): boolean =>
  file.split('/').some((part) => OF_SYSTEMS.test(part))

/**
 * Finds the classes among folders of pictures: from the outside, the first folders that contain
 * pictures.
 * @throws LabError `dataset` if folders of the same name could be one class or several
 */
export function classesIn(pictures: readonly string[]): FolderOfClasses {
  const root = treeOf(pictures)
  const folders = classFolders([...root.folders.values()])
  const classes = new Map<string, Folder[]>()
  for (const folder of folders) {
    const others = classes.get(folder.name) ?? []
    const twin = others.find(({ split }) => split === folder.split)
    if (twin)
      throw new LabError(
        'dataset',
        `${twin.path} and ${folder.path} have the same name. Put the images of each class into one folder with a name of its own`,
      )
    classes.set(folder.name, [...others, folder])
  }
  const splits = [...new Set(folders.map(({ split }) => split))].filter((split) => split !== null)
  if (splits.length === 0 && folders.length > 1 && folders.every(({ name }) => SPLIT.test(name)))
    throw new LabError(
      'dataset',
      `${formatNameList(folders.map(({ path }) => path))} have no subfolders; expected one for each class in them`,
    )
  const inClasses = new Set<number>()
  const pictureClasses = [...classes].map(([name, folders]) => {
    const own = folders.flatMap(picturesBelow).sort((a, b) => (pictures[a] < pictures[b] ? -1 : 1))
    for (const position of own) inClasses.add(position)
    return { name, folder: name, pictures: own }
  })
  return {
    classes: pictureClasses.sort((a, b) => compareNames(a.name, b.name)),
    hasFolders: true,
    base: commonFolder(folders.map(({ path }) => path)),
    outside: [...pictures.keys()].filter((position) => !inClasses.has(position)),
    splits: splits.length > 1 ? splits : [],
  }
}

/**
 * Finds the classes in folders that each belong to an owner, such as `ada/cat/1.jpg` and
 * `ben/cat/1.jpg`. Each owner may lack some classes.
 * @returns null if a folder beside others has no subfolders, so that it cannot be an owner's
 */
export function classesOfOwners(pictures: readonly string[]): FolderOfClasses | null {
  let around = treeOf(pictures)
  while (around.folders.size === 1) [around] = around.folders.values()
  const owners = [...around.folders.values()]
  if (owners.length === 0 || owners.some(({ folders }) => folders.size === 0)) return null
  const classes = new Map<string, number[]>()
  for (const { folders } of owners)
    for (const [name, folder] of folders)
      classes.set(name, [...(classes.get(name) ?? []), ...picturesBelow(folder)])
  return {
    classes: [...classes]
      .map(([name, own]) => ({ name, folder: name, pictures: own }))
      .sort((a, b) => compareNames(a.name, b.name)),
    hasFolders: true,
    base: around.path,
    outside: [...around.pictures, ...owners.flatMap((owner) => owner.pictures)],
    splits: [],
  }
}

function treeOf(pictures: readonly string[]): Folder {
  const folder = (path: string, name: string): Folder => ({
    path,
    name,
    split: null,
    pictures: [],
    folders: new Map(),
  })
  const root = folder('', '')
  for (const [position, picture] of pictures.entries()) {
    const names = picture.split('/').slice(0, -1)
    let place = root
    for (const name of names) {
      const inner =
        place.folders.get(name) ?? folder(place === root ? name : `${place.path}/${name}`, name)
      place.folders.set(name, inner)
      place = inner
    }
    place.pictures.push(position)
  }
  for (const inner of root.folders.values()) withoutNameless(inner)
  return root
}

/**
 * Takes pictures out of folders such as `n01443537/images`, if there is nothing else beside them.
 */
function withoutNameless(folder: Folder): void {
  for (const inner of folder.folders.values()) withoutNameless(inner)
  const [only, another] = folder.folders.values()
  if (
    !only ||
    another ||
    folder.pictures.length > 0 ||
    only.folders.size > 0 ||
    !NAMELESS.test(only.name)
  )
    return
  folder.pictures = only.pictures
  folder.folders.clear()
}

/**
 * Skips folders that only contain other folders: one around everything, the parts of a divided data
 * set, and groups of classes.
 */
function classFolders(level: Folder[]): Folder[] {
  const inner = level.flatMap(({ folders }) => [...folders.values()])
  if (inner.length === 0) return level
  const isDivided = level.length > 1 && level.every(({ name }) => SPLIT.test(name))
  for (const { path, split, folders } of level)
    for (const folder of folders.values()) folder.split = isDivided ? path : split
  const deeper = classFolders(inner)
  // A few pictures beside the folders of the classes do not make the folder around them a class.
  const isAround =
    level.length === 1 &&
    deeper.length > 1 &&
    3 * level[0].pictures.length < picturesBelow(level[0]).length
  return isDivided || isAround || level.every(({ pictures }) => pictures.length === 0)
    ? deeper
    : level
}

const picturesBelow = ({ pictures, folders }: Folder): number[] => [
  ...pictures,
  ...[...folders.values()].flatMap(picturesBelow),
]

/** Returns the innermost folder that contains all of these. */
function commonFolder(paths: readonly string[]): string {
  const [first = [], ...others] = paths.map((path) => path.split('/').slice(0, -1))
  const end = first.findIndex((name, i) => others.some((parts) => parts[i] !== name))
  return first.slice(0, end < 0 ? undefined : end).join('/')
}

/**
 * Returns a sentence about two names that people and some operating systems consider equal, or null
 * if all differ.
 */
export function alikeNames(names: readonly string[], kind = 'classes'): string | null {
  const seen = new Map<string, string>()
  for (const name of names) {
    const other = seen.get(foldName(name))
    if (other !== undefined) {
      const isCase = other.normalize('NFC') !== name.normalize('NFC')
      return `The ${kind} ${other} and ${name} differ only in ${isCase ? 'letter case' : 'how their accents are stored'}`
    }
    seen.set(foldName(name), name)
  }
  return null
}

/** A file that is not used for training, and the reason. */
export interface LeftOut {
  file: string
  why: 'no image' | 'heic' | 'cut off' | 'no class' | 'no label' | 'linked twice'
}

/** Returns a sentence for each reason to leave files out, with their number and names. */
export function leftOutLines(leftOut: readonly LeftOut[]): string[] {
  const because = (reason: LeftOut['why']) =>
    [
      ...new Set(leftOut.filter(({ why }) => why === reason).map(({ file }) => readable(file))),
    ].sort()
  const [noImages, photos, outside, links] = [
    because('no image'),
    because('heic'),
    because('no class'),
    because('linked twice'),
  ]
  const [cutOff, unlabeled] = [because('cut off'), because('no label')]
  return [
    ...(noImages.length > 0
      ? [
          `Left out ${counted(noImages)} that cannot be read as ${noImages.length === 1 ? 'an image' : 'images'}: ${formatNameList(noImages)}`,
        ]
      : []),
    ...(photos.length === 1
      ? [`${photos[0]} is a HEIC photo, which the lab cannot read; convert it to JPEG`]
      : []),
    ...(photos.length > 1
      ? [
          `${photos.length} HEIC photos, which the lab cannot read; convert them to JPEG: ${formatNameList(photos)}`,
        ]
      : []),
    ...(cutOff.length > 0
      ? [`Left out ${counted(cutOff)} of which most is missing: ${formatNameList(cutOff)}`]
      : []),
    ...(unlabeled.length > 0
      ? [`Left out ${counted(unlabeled)} whose class nothing says: ${formatNameList(unlabeled)}`]
      : []),
    ...(outside.length > 0
      ? [
          `Left out ${counted(outside)} beside the folders of the classes: ${formatNameList(outside)}`,
        ]
      : []),
    ...(links.length > 0
      ? [`Left out links to folders that are there already: ${formatNameList(links)}`]
      : []),
  ]
}

/** Returns a sentence about JPEG files that are read although they lack their end. */
export const cutOffLine = (files: readonly string[]): string =>
  `Read ${counted(files)} without ${files.length === 1 ? 'its' : 'their'} end, as far as ${files.length === 1 ? 'it goes' : 'they go'}: ${formatNameList(files.map(readable))}`

const counted = ({ length }: readonly string[]) => `${length} ${length === 1 ? 'file' : 'files'}`

/**
 * Makes a path readable in a line of text. A system's folder stands for everything in it. macOS has
 * files with a line break in their names.
 */
function readable(file: string): string {
  const parts = file.split('/')
  const end = parts.findIndex((part) => OF_SYSTEMS.test(part))
  return truncateText((end < 0 ? file : parts.slice(0, end + 1).join('/')).replace(/\p{Cc}/gu, ''))
}

/**
 * Whether a file that begins with these bytes is a photo from an iPhone: an ISO media file whose
 * brands include HEVC.
 */
export function isHeic(start: Uint8Array): boolean {
  const brands = String.fromCharCode(...start.subarray(4, HEIC_BYTES))
  return brands.startsWith('ftyp') && /he[iv][cxms]/.test(brands) && !brands.includes('avif')
}
