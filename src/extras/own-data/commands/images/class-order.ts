import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { parse } from 'csv-parse/sync'
import type { RunStart } from '../../../../cli/extras.ts'
import { joinNames, LabError, splitNames, truncateText } from '../../../../engine/index.ts'
import type { FolderOfClasses, ImageClass } from '../../images/image-folder.ts'

/*
 * Decides the order of the classes, and reports it. A model knows only class indices, so a resumed
 * run must keep the order that it had.
 */

/** The file in a run's folder that maps the folders of images to classes. */
export const CLASSES_FILE = 'classes.csv'
/** A printed line names at most this many classes. */
const MAX_LISTED_CLASSES = 12

export interface ClassOrder {
  /** the class folders of the resumed run, from its classes.csv */
  folders: readonly string[] | null
  /**
   * Lists of class names. Without `folders`, classes with exactly the names of one of these lists
   * take its order. Otherwise they are sorted by name.
   */
  preferredOrders: readonly (readonly string[])[]
  /**
   * Whether the resumed run is from a release up to 2026-12-21, which sorted folders by character
   * code: 1, 10, 2, and Dog, cat.
   */
  isLegacyRun: boolean
}

/** @param classNamesSetting the user's value of the setting `classNames` */
export async function readClassOrder(
  classNamesSetting: unknown,
  { resumedRun, parentModel }: RunStart,
): Promise<ClassOrder> {
  const csvText = resumedRun?.folder
    ? await readFile(path.join(resumedRun.folder, CLASSES_FILE), 'utf8').catch(() => null)
    : null
  const folders =
    csvText === null
      ? null
      : parse<{ folder: string }>(csvText, { columns: true, bom: true }).map(({ folder }) => folder)
  const names = Array.isArray(classNamesSetting)
    ? classNamesSetting.map(String)
    : splitNames(String(classNamesSetting ?? ''))
  return {
    folders,
    preferredOrders: [names, parentModel?.classNames ?? []],
    isLegacyRun: resumedRun !== undefined && folders === null,
  }
}

/** @throws LabError `dataset` if a resumed run had other folders */
export function sortClasses(
  location: string,
  classes: readonly ImageClass[],
  { folders, preferredOrders, isLegacyRun }: ClassOrder,
): ImageClass[] {
  for (const order of folders ? [folders] : preferredOrders) {
    const findIndex = ({ name, folder }: ImageClass) =>
      order.includes(folder) ? order.indexOf(folder) : order.indexOf(name)
    const indices = new Set(classes.map(findIndex))
    const matchesAllClasses =
      indices.size === order.length && indices.size === classes.length && !indices.has(-1)
    if (matchesAllClasses) return classes.toSorted((a, b) => findIndex(a) - findIndex(b))
  }
  if (folders)
    throw new LabError(
      'dataset',
      `${location} has the classes ${truncateText(joinNames(classes.map(({ folder }) => folder)))}, but the run that goes on has ${truncateText(joinNames(folders))}`,
    )
  return isLegacyRun ? classes.toSorted((a, b) => (a.folder < b.folder ? -1 : 1)) : [...classes]
}

/** Returns a line for the user that lists the classes and their folders. */
export function describeClasses(
  { classes, hasFolders }: Pick<FolderOfClasses, 'classes' | 'hasFolders'>,
  names: readonly string[],
): string {
  const areRenamed = classes.some(({ folder }, i) => folder !== names[i])
  const listedClasses = classes.slice(0, MAX_LISTED_CLASSES).map(({ folder }, i) => {
    const quotedName = joinNames([names[i]])
    if (!areRenamed) return quotedName
    return `${quotedName} (${hasFolders ? 'folder ' : ''}${folder})`
  })
  const omittedCount = classes.length - listedClasses.length
  const suffix =
    omittedCount > 0
      ? ` and ${omittedCount} more; ${CLASSES_FILE} in the folder of the results has all`
      : ''
  return `Classes${areRenamed || !hasFolders ? '' : ', named after their folders'}: ${listedClasses.join(', ')}${suffix}`
}

/** Returns the content of `classes.csv`. */
export function formatClassesCsv(classes: readonly ImageClass[], names: readonly string[]): string {
  const quoteCell = (text: string) =>
    /[",\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
  const rows = classes.map(({ folder, positions: imagePositions }, i) =>
    [names[i], folder, String(imagePositions.length)].map(quoteCell),
  )
  return [['class', 'folder', 'images'], ...rows].map((row) => `${row.join()}\n`).join('')
}
