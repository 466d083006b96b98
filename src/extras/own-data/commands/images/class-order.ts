import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { parse } from 'csv-parse/sync'
import type { RunStart } from '../../../../cli/extras.ts'
import { joinNames, LabError, splitNames, truncateText } from '../../../../engine/index.ts'
import type { FolderOfClasses, PictureClass } from '../../images/image-folder.ts'

/*
 * Decides which folder is which class, and says so. A model only knows numbers of classes, so a run
 * that continues keeps the order that it had.
 */

/** The file in a run's folder that says which folder of pictures is which class. */
export const CLASSES_FILE = 'classes.csv'
/** Lines name at most this many classes. */
const MAX_NAMED = 12

export interface ClassOrder {
  /** the folders of the run that continues, if its folder says them */
  folders: readonly string[] | null
  /**
   * Without them, folders that have the same names as one of these lists take its order. All others
   * are sorted by name.
   */
  lists: readonly (readonly string[])[]
  /**
   * Whether the run was begun by a release up to 2026-12-21, which sorted folders by the codes of
   * their letters: 1, 10, 2, and Dog, cat
   */
  isOld: boolean
}

/** @param named the names of classes in the user's settings */
export async function orderFor(named: unknown, { run, trained }: RunStart): Promise<ClassOrder> {
  const table = run?.folder
    ? await readFile(path.join(run.folder, CLASSES_FILE), 'utf8').catch(() => null)
    : null
  const folders =
    table === null
      ? null
      : parse<{ folder: string }>(table, { columns: true, bom: true }).map(({ folder }) => folder)
  const names = Array.isArray(named) ? named.map(String) : splitNames(String(named ?? ''))
  return {
    folders,
    lists: [names, trained?.classNames ?? []],
    isOld: run !== undefined && folders === null,
  }
}

/** @throws LabError `dataset` if a run that continues had other folders */
export function inOrder(
  place: string,
  classes: readonly PictureClass[],
  { folders, lists, isOld }: ClassOrder,
): PictureClass[] {
  for (const list of folders ? [folders] : lists) {
    const placeOf = ({ name, folder }: PictureClass) =>
      list.includes(folder) ? list.indexOf(folder) : list.indexOf(name)
    const places = new Set(classes.map(placeOf))
    if (places.size === list.length && places.size === classes.length && !places.has(-1))
      return classes.toSorted((a, b) => placeOf(a) - placeOf(b))
  }
  if (folders)
    throw new LabError(
      'dataset',
      `${place} has the classes ${truncateText(joinNames(classes.map(({ folder }) => folder)))}, but the run that goes on has ${truncateText(joinNames(folders))}`,
    )
  return isOld ? classes.toSorted((a, b) => (a.folder < b.folder ? -1 : 1)) : [...classes]
}

/** Says which folder is which class. */
export function classLine(
  { classes, hasFolders }: Pick<FolderOfClasses, 'classes' | 'hasFolders'>,
  names: readonly string[],
): string {
  const isNamed = classes.some(({ folder }, i) => folder !== names[i])
  const shown = classes
    .slice(0, MAX_NAMED)
    .map(
      ({ folder }, i) =>
        `${joinNames([names[i]])}${isNamed ? ` (${hasFolders ? 'folder ' : ''}${folder})` : ''}`,
    )
  const more = classes.length - shown.length
  const rest =
    more > 0 ? ` and ${more} more; ${CLASSES_FILE} in the folder of the results has all` : ''
  return `Classes${isNamed || !hasFolders ? '' : ', named after their folders'}: ${shown.join(', ')}${rest}`
}

/** The content of `classes.csv`. */
export function classTable(classes: readonly PictureClass[], names: readonly string[]): string {
  const cell = (text: string) => (/[",\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text)
  const rows = classes.map(({ folder, pictures }, i) =>
    [names[i], folder, String(pictures.length)].map(cell),
  )
  return [['class', 'folder', 'images'], ...rows].map((row) => `${row.join()}\n`).join('')
}
