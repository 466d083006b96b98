import { readTextFile } from '../../../../cli/system/read-files.ts'
import {
  foldName,
  formatNameList,
  LabError,
  TextError,
  truncateText,
} from '../../../../engine/index.ts'
import { readCells, roughCells } from '../../images/image-labels.ts'

/** Somebody who owns pictures. */
export interface Owner {
  name: string
  /** positions of the owner's files in the list of all files */
  pictures: number[]
}

/**
 * Takes owners for one whose names differ only in letter case, or in how accents are stored: people
 * do not write their names the same way each time. The name with the most pictures stays.
 */
export function joinedOwners(owners: readonly Owner[]): { owners: Owner[]; notes: string[] } {
  const people = new Map<string, Owner[]>()
  for (const owner of owners)
    people.set(foldName(owner.name), [...(people.get(foldName(owner.name)) ?? []), owner])
  const joined = [...people.values()].map((same) => ({
    name: same.reduce((a, b) => (b.pictures.length > a.pictures.length ? b : a)).name,
    pictures: same.flatMap(({ pictures }) => pictures).sort((a, b) => a - b),
  }))
  const alike = [...people.values()]
    .filter(({ length }) => length > 1)
    .map((same) => same.map(({ name }) => truncateText(name)).join(' and '))
  const note = `Took ${formatNameList(alike)} for one owner${alike.length > 1 ? ' each' : ''}. If they are different people, give them names that differ in more than capitals`
  return { owners: joined, notes: alike.length > 0 ? [note] : [] }
}

/** A line of the table. */
interface OwnerEntry {
  line: number
  file: string
  owner: string
}

const HEADER = ['file', 'owner']
const EXPECTED = 'expected a table with the columns file and owner, saved as CSV'

/**
 * Reads who owns which file, from a table with the columns `file` and `owner`, as spreadsheets save
 * it. Owners are sorted by name.
 * @param most so many owners are allowed
 * @throws LabError `dataset` naming the line that is wrong
 */
export async function readOwners(
  table: string,
  files: readonly string[],
  most: number,
): Promise<Owner[]> {
  try {
    return ownersIn(await entriesOf(await readTextFile(table)), files, most)
  } catch (error) {
    throw error instanceof TextError ? new LabError('dataset', `${table} ${error.message}`) : error
  }
}

function ownersIn(entries: OwnerEntry[], files: readonly string[], most: number): Owner[] {
  const people = new Set(entries.map(({ owner }) => owner)).size
  if (people > most)
    throw new TextError(
      `names ${people} owners; at most ${most} can train, each as a worker. With --partition owners, a worker can have the images of several`,
    )
  // Unicode can encode the same accent in two ways, and systems differ in which they use. An exact
  // match takes precedence.
  const places = new Map(
    [...files.entries()].map(([position, file]) => [file.normalize(), position]),
  )
  for (const [position, file] of files.entries()) places.set(file, position)
  const placeOf = (file: string) =>
    places.get(file) ?? places.get(file.replaceAll('\\', '/').normalize())
  const outer = foldersBefore(entries[0].file, (file) => placeOf(file) !== undefined)

  const ownerOf = new Map<number, string>()
  for (const { line, file, owner } of entries) {
    const position = file.startsWith(outer) ? placeOf(file.slice(outer.length)) : undefined
    if (position === undefined)
      throw new TextError(
        `names ${truncateText(file)} in line ${line}, and there is no such image; one that is there: ${truncateText(files[0])}`,
      )
    const other = ownerOf.get(position)
    if (other !== undefined && foldName(other) !== foldName(owner))
      throw new TextError(
        `names two owners of ${truncateText(file)}: ${truncateText(other)}, and in line ${line} ${truncateText(owner)}`,
      )
    ownerOf.set(position, other ?? owner)
  }
  const owners = new Map<string, Owner>()
  for (const [position, file] of files.entries()) {
    const name = ownerOf.get(position)
    if (name === undefined) throw new TextError(`names no owner of ${truncateText(file)}`)
    const known = owners.get(name)
    if (known) known.pictures.push(position)
    else owners.set(name, { name, pictures: [position] })
  }
  return [...owners.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/**
 * The folders in front of all names, such as `pets/` of `pets/cat/1.png`, if the table was written
 * from an outer folder.
 */
function foldersBefore(file: string, isThere: (file: string) => boolean): string {
  const parts = file.split(/(?<=[\\/])/)
  const from = parts.findIndex((_, i) => isThere(parts.slice(i).join('')))
  return parts.slice(0, Math.max(from, 0)).join('')
}

async function entriesOf(text: string): Promise<OwnerEntry[]> {
  const lines = text.split('\n')
  const header = lines.findIndex((line) =>
    HEADER.every((name) => roughCells(line).map(columnName).includes(name)),
  )
  if (header < 0)
    throw new TextError(
      text.trim() === ''
        ? `is empty; ${EXPECTED}`
        : `has no line with the names of its columns; ${EXPECTED}`,
    )
  const { columns, rows } = await readCells(lines, header)
  const [fileColumn, ownerColumn] = HEADER.map((name) => columns.map(columnName).indexOf(name))
  if (rows.length === 0) throw new TextError(`has only a header; ${EXPECTED}`)
  return rows.map(({ cells, line }) => {
    const [file, owner] = [cells[fileColumn], cells[ownerColumn]]
    if (!file || !owner)
      throw new TextError(
        `has no ${file ? 'owner' : 'file'} in line ${line}: ${truncateText(cells.join(' '))}`,
      )
    if (cells.slice(columns.length).some((cell) => cell !== ''))
      throw new TextError(
        `has more columns in line ${line} than in its header; a name that holds a separator must stand in quotes`,
      )
    return { line, file, owner: owner.normalize() }
  })
}

const columnName = (cell: string) => cell.toLowerCase()
