/*
 * Reads the table that says who owns which image (owners.csv). An owner is a federated client: a
 * person or site whose images stay together on one worker.
 */

import { readTextFile } from '../../../../cli/system/read-files.ts'
import {
  formatNameList,
  LabError,
  TextError,
  toComparableName,
  truncateText,
} from '../../../../engine/index.ts'
import { parseSmallTable, splitCellsRoughly } from '../../images/image-labels.ts'

export interface Owner {
  name: string
  /** positions of the owner's files in the list of all files */
  positions: number[]
}

/**
 * Merges owners whose names differ only in letter case or Unicode normalization, because people do
 * not write their names the same way each time. The spelling with the most images is kept.
 */
export function mergeSimilarOwners(owners: readonly Owner[]): { owners: Owner[]; notes: string[] } {
  const variantsByName = new Map<string, Owner[]>()
  for (const owner of owners)
    variantsByName.set(toComparableName(owner.name), [
      ...(variantsByName.get(toComparableName(owner.name)) ?? []),
      owner,
    ])
  const mergedOwners = [...variantsByName.values()].map((variants) => ({
    name: variants.reduce((a, b) => (b.positions.length > a.positions.length ? b : a)).name,
    positions: variants.flatMap(({ positions }) => positions).sort((a, b) => a - b),
  }))
  const mergedNames = [...variantsByName.values()]
    .filter(({ length }) => length > 1)
    .map((variants) => variants.map(({ name }) => truncateText(name)).join(' and '))
  const note = `Took ${formatNameList(mergedNames)} for one owner${mergedNames.length > 1 ? ' each' : ''}. If they are different people, give them names that differ in more than capitals`
  return { owners: mergedOwners, notes: mergedNames.length > 0 ? [note] : [] }
}

/** A line of the table. */
interface OwnerEntry {
  line: number
  file: string
  owner: string
}

const REQUIRED_COLUMNS = ['file', 'owner']
const EXPECTED_FORMAT_HINT = 'expected a table with the columns file and owner, saved as CSV'

/**
 * Reads the owners of these files from a CSV table with the columns `file` and `owner`. They are
 * sorted by name.
 * @throws LabError `dataset` naming the line that is wrong
 */
export async function readOwners(
  tablePath: string,
  files: readonly string[],
  maxOwners: number,
): Promise<Owner[]> {
  try {
    return assignOwners(await parseOwnerEntries(await readTextFile(tablePath)), files, maxOwners)
  } catch (error) {
    throw error instanceof TextError
      ? new LabError('dataset', `${tablePath} ${error.message}`)
      : error
  }
}

function assignOwners(entries: OwnerEntry[], files: readonly string[], maxOwners: number): Owner[] {
  const ownerCount = new Set(entries.map(({ owner }) => owner)).size
  if (ownerCount > maxOwners)
    throw new TextError(
      `names ${ownerCount} owners; at most ${maxOwners} can train, each as a worker. With --partition owners, a worker can have the images of several`,
    )
  // Unicode can encode the same accent in two ways, and systems differ in which they use. An exact
  // match takes precedence.
  const positionByPath = new Map(
    [...files.entries()].map(([position, file]) => [file.normalize(), position]),
  )
  for (const [position, file] of files.entries()) positionByPath.set(file, position)
  const findPosition = (file: string) =>
    positionByPath.get(file) ?? positionByPath.get(file.replaceAll('\\', '/').normalize())
  const prefix = findPathPrefix(entries[0].file, (file) => findPosition(file) !== undefined)

  const ownerByPosition = new Map<number, string>()
  for (const { line, file, owner } of entries) {
    const position = file.startsWith(prefix) ? findPosition(file.slice(prefix.length)) : undefined
    if (position === undefined)
      throw new TextError(
        `names ${truncateText(file)} in line ${line}, and there is no such image; one that is there: ${truncateText(files[0])}`,
      )
    const earlierOwner = ownerByPosition.get(position)
    if (earlierOwner !== undefined && toComparableName(earlierOwner) !== toComparableName(owner))
      throw new TextError(
        `names two owners of ${truncateText(file)}: ${truncateText(earlierOwner)}, and in line ${line} ${truncateText(owner)}`,
      )
    ownerByPosition.set(position, earlierOwner ?? owner)
  }
  const owners = new Map<string, Owner>()
  for (const [position, file] of files.entries()) {
    const name = ownerByPosition.get(position)
    if (name === undefined) throw new TextError(`names no owner of ${truncateText(file)}`)
    const knownOwner = owners.get(name)
    if (knownOwner) knownOwner.positions.push(position)
    else owners.set(name, { name, positions: [position] })
  }
  return [...owners.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/**
 * Returns the prefix of the paths in a table that was written from an outer folder, such as `pets/`
 * in `pets/cat/1.png`.
 */
function findPathPrefix(file: string, isKnownFile: (file: string) => boolean): string {
  const parts = file.split(/(?<=[\\/])/)
  const start = parts.findIndex((_, i) => isKnownFile(parts.slice(i).join('')))
  return parts.slice(0, Math.max(start, 0)).join('')
}

async function parseOwnerEntries(text: string): Promise<OwnerEntry[]> {
  const lines = text.split('\n')
  const headerIndex = lines.findIndex((line) =>
    REQUIRED_COLUMNS.every((name) =>
      splitCellsRoughly(line).map(normalizeColumnName).includes(name),
    ),
  )
  if (headerIndex < 0)
    throw new TextError(
      text.trim() === ''
        ? `is empty; ${EXPECTED_FORMAT_HINT}`
        : `has no line with the names of its columns; ${EXPECTED_FORMAT_HINT}`,
    )
  const { columns, rows } = await parseSmallTable(lines, headerIndex)
  const [fileColumn, ownerColumn] = REQUIRED_COLUMNS.map((name) =>
    columns.map(normalizeColumnName).indexOf(name),
  )
  if (rows.length === 0) throw new TextError(`has only a header; ${EXPECTED_FORMAT_HINT}`)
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

const normalizeColumnName = (cell: string) => cell.toLowerCase()
