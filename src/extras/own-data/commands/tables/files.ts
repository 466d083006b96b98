/*
 * Finds and reads the files that `--dataset table:PATH` names: one, several with commas between
 * them, a folder of them, or an example table.
 */

import { existsSync, openAsBlob } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import { resolveInputPath } from '../../../../cli/system/user-paths.ts'
import { compareNames, didYouMean, LabError, quoteValue } from '../../../../engine/index.ts'
import { type ExampleTable, exampleTables } from '../../tables/examples.ts'
import { type ReadOptions, readTable } from '../../tables/read/index.ts'
import type { Table } from '../../tables/table.ts'

export const TABLE_LOCATION_HELP = `a CSV or Excel file, several with commas between them, a folder of them, or an example: ${exampleTables.map(({ name }) => name).join(', ')}`

/** Node's `openAsBlob` reads the wrong bytes beyond this. */
const MAX_FILE_BYTES = 2 ** 31 - 1
/** Unsupported spreadsheet formats match too, so that the user is told how to convert them. */
const SPREADSHEET_NAME_PATTERN = /\.(?:csv|tsv|xls[xmb]?|ods|numbers)$/i
/** Hidden files, and those by which Excel marks a file as open. */
const HIDDEN_NAME_PATTERN = /^(?:\.|~\$)/

/** Returns the example table with this name, unless a file of that name exists. */
export const findExampleTable = (location: string): ExampleTable | undefined =>
  existsSync(location)
    ? undefined
    : exampleTables.find(({ name }) => name === location.toLowerCase())

/**
 * Reads the tables in the order in which they are named, and those of a folder by their names.
 * @throws LabError `dataset`
 */
export async function readTables(location: string, options: ReadOptions): Promise<Table[]> {
  const example = findExampleTable(location)
  if (example) return [await readTable(await example.loadFile(), example.name, options)]
  const locations = existsSync(location)
    ? [location]
    : location.split(',').map((part) => resolveInputPath(part.trim()))
  const files = (await Promise.all(locations.map(listTableFiles))).flat()
  const tables: Table[] = []
  for (const [i, file] of files.entries())
    tables.push(
      await readTableFile(file, {
        ...options,
        onProgress: (fraction) => options.onProgress?.((i + fraction) / files.length),
      }),
    )
  return tables
}

/**
 * Returns the file itself, or the tables in a folder, sorted by name.
 * @throws LabError `dataset`
 */
export async function listTableFiles(location: string): Promise<string[]> {
  const entry = await stat(location).catch(() => null)
  if (!entry) {
    const siblingFiles = (await readdir(path.dirname(location)).catch(() => [])).filter((name) =>
      SPREADSHEET_NAME_PATTERN.test(name),
    )
    const hint = didYouMean(path.basename(location), [
      ...siblingFiles,
      ...exampleTables.map(({ name }) => name),
    ])
    throw new LabError(
      'dataset',
      `there is no table ${quoteValue(location)}; expected ${TABLE_LOCATION_HELP}${hint}`,
    )
  }
  if (!entry.isDirectory()) return [location]
  const names = (await readdir(location))
    .filter((name) => SPREADSHEET_NAME_PATTERN.test(name) && !HIDDEN_NAME_PATTERN.test(name))
    .sort(compareNames)
  if (names.length === 0)
    throw new LabError('dataset', `${location} has no file that ends in .csv, .tsv or .xlsx`)
  return names.map((name) => path.join(location, name))
}

/** @throws LabError `dataset` */
export async function readTableFile(file: string, options: ReadOptions): Promise<Table> {
  const entry = await stat(file).catch(({ message }: Error) => {
    throw new LabError('dataset', `${file} cannot be read (${message})`)
  })
  if (!entry.isFile())
    throw new LabError('dataset', `${file} is no file; expected a CSV or Excel file`)
  if (entry.size > MAX_FILE_BYTES)
    throw new LabError(
      'dataset',
      `${file} has more than 2 GB, which is the most that is allowed. Use fewer rows or columns`,
    )
  return readTable(await openAsBlob(file), file, options)
}
