/*
 * Finds and reads the files that `--dataset table:PLACE` names: one, several with commas between
 * them, a folder of them, or an example.
 */

import { existsSync, openAsBlob } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import { resolveInputPath } from '../../../../cli/system/user-paths.ts'
import { compareNames, didYouMean, LabError, quoteValue } from '../../../../engine/index.ts'
import { type ExampleTable, exampleTables } from '../../tables/examples.ts'
import { type ReadOptions, readTable } from '../../tables/read/index.ts'
import type { Table } from '../../tables/table.ts'

export const WHERE = `a CSV or Excel file, several with commas between them, a folder of them, or an example: ${exampleTables.map(({ name }) => name).join(', ')}`

/** Node's `openAsBlob` reads the wrong bytes beyond this. */
const MAX_BYTES = 2 ** 31 - 1
/** Other spreadsheets count too, so that the user hears what to do with them. */
const SPREADSHEET = /\.(?:csv|tsv|xls[xmb]?|ods|numbers)$/i
/** Hidden files, and those by which Excel marks a file as open. */
const HIDDEN = /^(?:\.|~\$)/

/** A file of the same name takes precedence. */
export const exampleAt = (place: string): ExampleTable | undefined =>
  existsSync(place) ? undefined : exampleTables.find(({ name }) => name === place.toLowerCase())

/**
 * Reads the tables at a place, in the order in which they are named, or those of a folder by their
 * names.
 * @throws LabError `dataset`
 */
export async function readTables(place: string, options: ReadOptions): Promise<Table[]> {
  const example = exampleAt(place)
  if (example) return [await readTable(await example.loadFile(), example.name, options)]
  const places = existsSync(place)
    ? [place]
    : place.split(',').map((one) => resolveInputPath(one.trim()))
  const files = (await Promise.all(places.map(filesAt))).flat()
  const tables: Table[] = []
  for (const [i, file] of files.entries())
    tables.push(
      await readTableFile(file, {
        ...options,
        onProgress: (done) => options.onProgress?.((i + done) / files.length),
      }),
    )
  return tables
}

async function filesAt(place: string): Promise<string[]> {
  const entry = await stat(place).catch(() => null)
  if (!entry) {
    const beside = (await readdir(path.dirname(place)).catch(() => [])).filter((name) =>
      SPREADSHEET.test(name),
    )
    const hint = didYouMean(path.basename(place), [
      ...beside,
      ...exampleTables.map(({ name }) => name),
    ])
    throw new LabError(
      'dataset',
      `there is no table ${quoteValue(place)}; expected ${WHERE}${hint}`,
    )
  }
  if (!entry.isDirectory()) return [place]
  const names = (await readdir(place))
    .filter((name) => SPREADSHEET.test(name) && !HIDDEN.test(name))
    .sort(compareNames)
  if (names.length === 0)
    throw new LabError('dataset', `${place} has no file that ends in .csv, .tsv or .xlsx`)
  return names.map((name) => path.join(place, name))
}

/** @throws LabError `dataset` */
export async function readTableFile(file: string, options: ReadOptions): Promise<Table> {
  const entry = await stat(file).catch(({ message }: Error) => {
    throw new LabError('dataset', `${file} cannot be read (${message})`)
  })
  if (!entry.isFile())
    throw new LabError('dataset', `${file} is no file; expected a CSV or Excel file`)
  if (entry.size > MAX_BYTES)
    throw new LabError(
      'dataset',
      `${file} has more than 2 GB, which is the most that is allowed. Use fewer rows or columns`,
    )
  return readTable(await openAsBlob(file), file, options)
}
