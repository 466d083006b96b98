/*
 * Finds the classes of images where folders do not name them, as in data sets that people download:
 * - a table says what each image shows, as on Kaggle: `train.csv` with the columns id and label
 * - such a table has no header, as MedMNIST saves it: `TRAIN,train0_2.png,2`
 * - the names of files begin with the class: `cat.0.jpg`
 * - folders have the numbers of ImageNet, such as n01443537, whose names are in `words.txt`
 */

import {
  compareNames,
  foldName,
  LabError,
  formatNameList as listed,
  TextError,
  truncateText,
} from '../../../engine/index.ts'
import { classesIn, type FolderOfClasses, isSplit, type PictureClass } from './image-folder.ts'

/** A file among the images, or beside them, that may say what they show. */
export interface SideFile {
  /** its path, as the images have one */
  file: string
  /** @throws TextError if it is no text */
  text(): Promise<string>
}

const TABLE = /\.(?:csv|tsv)$/i
const WORDS = /(?:^|\/)words\.txt$/i
/** Tables that say something else: who owns an image, or how to hand in answers. */
const OTHER_TABLE = /(?:^|\/)owners\.csv$|submission/i
const ENDING = /\.(?:jpe?g|jfif|png|webp|gif|avif|tiff?|svg|bmp|hei[cf])$/i
/** Columns that say the class, in small letters and without what separates words. */
const LABELS =
  /^(?:(?:class|label|category)(?:name|label|id)?s?|categories|breed|species|target|diagnosis|tags?)$/
/** Columns that cannot be classes: numbers of lines, and whose the images are. */
const NO_LABELS = /^(?:|index|owner)$/i
const NUMBER_OF_WORDNET = /^n\d{8}$/
/** `cat.0`, `cat_0`, `cat-0`, `cat 0`, `cat (0)` and `cat0` */
const NUMBERED = /^(.*\p{L}.*?)[ ._-]*\(?\d+\)?$/u
/** Cameras and programs begin names with these, whatever is in the image. */
const OF_CAMERAS =
  /^(?:img|imag|image|dsc[nf]?|dcim|gopr|pxl|vid|mvi|p|pic|pict|image|photo|foto|bild|scan|frame|file|screen ?shot|whatsapp image|untitled)\b|_\d{8}/i

/** Whether `findClasses` should get this file. */
export const mayNameClasses = (file: string): boolean =>
  (TABLE.test(file) || WORDS.test(file)) && !OTHER_TABLE.test(file)

/**
 * Finds the classes of images: by their folders, or else by a table or the names of the files.
 * @param pictures paths with / between names
 * @throws LabError `dataset` if that is ambiguous; the message says what to do
 */
export async function findClasses(
  pictures: readonly string[],
  beside: readonly SideFile[],
): Promise<FolderOfClasses> {
  const tables = beside.filter(({ file }) => TABLE.test(file))
  let refusal: unknown
  try {
    const found = classesIn(pictures)
    if (found.classes.length > 1) {
      const contrary = await contraryTable(found, pictures, tables)
      return { ...(await withWords(found, beside)), ...(contrary && { notes: [contrary] }) }
    }
    refusal = found
  } catch (error) {
    refusal = error
  }
  const found = (await classesInTables(pictures, tables)) ?? classesInNames(pictures)
  if (found) return found
  if (refusal instanceof Error) throw refusal
  return refusal as FolderOfClasses
}

/** Calls the classes by the words that ImageNet has for their folders' numbers. */
async function withWords(
  found: FolderOfClasses,
  beside: readonly SideFile[],
): Promise<FolderOfClasses> {
  const side = beside.find(({ file }) => WORDS.test(file))
  if (!side || !found.classes.every(({ folder }) => NUMBER_OF_WORDNET.test(folder))) return found
  const lines = (await textOf(side)).split('\n').map((line) => line.split('\t'))
  const words = new Map(lines.map(([number, synonyms = '']) => [number, synonyms.trim()]))
  const wordsOf = ({ folder }: PictureClass) => words.get(folder) || folder
  const firstOf = (one: PictureClass) => wordsOf(one).split(',')[0]
  const isShared = (one: PictureClass, nameOf: typeof wordsOf) =>
    found.classes.some(
      (other) => other !== one && foldName(nameOf(other)) === foldName(nameOf(one)),
    )
  const classes = found.classes.map((one) => {
    // A crane is a bird and a machine. Such classes keep their synonyms, or get their number if
    // there are none that differ.
    const name = !isShared(one, firstOf)
      ? firstOf(one)
      : !isShared(one, wordsOf)
        ? wordsOf(one)
        : `${firstOf(one)} (${one.folder})`
    return { ...one, name }
  })
  return {
    ...found,
    classes: classes.sort((a, b) => compareNames(a.name, b.name)),
    used: [side.file],
  }
}

/** What a table says about the images. */
interface Labeled {
  file: string
  column: string
  /** whether the column is called like one with classes, and not only the last that is left */
  isCertain: boolean
  labels: Map<number, string>
  /** the part of the data set that each image is in, if a column says so */
  splits: Map<number, string>
}

async function classesInTables(
  pictures: readonly string[],
  tables: readonly SideFile[],
): Promise<FolderOfClasses | null> {
  const positionsOf = placesIn(pictures)
  const read: Labeled[] = []
  let unclear: unknown
  for (const table of tables)
    try {
      const labeled = await labelsIn(table, pictures, positionsOf)
      if (labeled && (labeled.isCertain || !isOutside(table))) read.push(labeled)
    } catch (error) {
      // Another table may say the classes, and this one something else.
      if (!isOutside(table)) unclear ??= error
    }
  const labels = new Map<number, string>()
  for (const table of read)
    for (const [position, label] of table.labels) {
      if ((labels.get(position) ?? label) !== label)
        throw new LabError(
          'dataset',
          `${read.map(({ file }) => file).join(' and ')} disagree on ${pictures[position]}. Remove one of them`,
        )
      labels.set(position, label)
    }
  if (labels.size === 0 && unclear) throw unclear
  if (labels.size === 0) return null
  const notes = read.map(
    ({ file, column }) =>
      `The column ${truncateText(column)} of ${file} says the class of each image`,
  )
  const listedSplits = new Map(read.flatMap(({ splits }) => [...splits]))
  return { ...grouped(pictures, labels, notes), listedSplits, used: read.map(({ file }) => file) }
}

async function labelsIn(
  table: SideFile,
  pictures: readonly string[],
  positionsOf: (named: string) => readonly number[],
): Promise<Labeled | null> {
  const lines = (await textOf(table)).split('\n')
  const first = lines.findIndex((line) =>
    roughCells(line).some((cell) => positionsOf(cell).length > 0),
  )
  if (first < 0) return null
  // The first images of a table may not be there, so a header is best known by its names.
  const named = lines.slice(0, first).findIndex((line) => roughCells(line).some(isLabel))
  const header =
    named >= 0 ? named : lines.findLastIndex((line, i) => i < first && line.trim() !== '')
  const { columns, rows } = await readCells(lines, header).catch((error: TextError) => {
    throw new LabError('dataset', `${table.file} ${error.message}`)
  })
  const matches = columns.map((_, column) =>
    rows.reduce((sum, { cells }) => sum + Number(positionsOf(cells[column] ?? '').length > 0), 0),
  )
  const fileColumn = matches.indexOf(Math.max(...matches))
  const rest = [...columns.keys()].filter(
    (column) => column !== fileColumn && !NO_LABELS.test(columns[column]),
  )
  const namesSplits = (column: number) =>
    !isLabel(columns[column]) && rows.every(({ cells }) => isSplit(cells[column] ?? ''))
  const splitColumn = rest.length > 1 ? rest.find(namesSplits) : undefined
  const others = rest.filter((column) => column !== splitColumn)
  const certain = others.filter((column) => isLabel(columns[column]))
  const [label, another] = certain.length > 0 ? certain : others
  if (label === undefined) return null
  const isOneHot =
    another !== undefined &&
    rows.every(({ cells }) =>
      others.every((column) => /^(?:[01](?:\.0+)?|true|false|)$/i.test(cells[column] ?? '')),
    )
  const classIn = (cells: string[], line: number) => {
    if (!isOneHot) return cells[label] ?? ''
    const names = others
      .filter((column) => /^[1t]/i.test(cells[column] ?? ''))
      .map((column) => columns[column])
    if (names.length > 1)
      throw new LabError(
        'dataset',
        `${table.file} marks ${truncateText(names.join(' and '))} in line ${line}; allowed: one class for each image`,
      )
    return names[0] ?? ''
  }
  if (another !== undefined && !isOneHot)
    throw new LabError(
      'dataset',
      `${table.file} has the columns ${truncateText(columns.join(', '))}, and it is not clear which one says the class. Call it label, and no other column class or label`,
    )
  const [labels, splits] = [new Map<number, string>(), new Map<number, string>()]
  for (const { cells, line } of rows) {
    const [file, name] = [cells[fileColumn] ?? '', classIn(cells, line)]
    const places = positionsOf(file)
    if (places.length === 0 || name === '') continue
    // train.csv means train/1.png, and not test/1.png.
    const stem = table.file.replace(/^.*\//, '').replace(/\..*$/, '').toLowerCase()
    const meant =
      places.length === 1
        ? places
        : places.filter((position) =>
            pictures[position]
              .toLowerCase()
              .replace(/[^/]*$/, '')
              .includes(stem),
          )
    if (meant.length !== 1)
      throw new LabError(
        'dataset',
        `${table.file} names ${truncateText(file)} in line ${line}, which could be ${places
          .slice(0, 2)
          .map((place) => pictures[place])
          .join(' or ')}. Write the folder too`,
      )
    const before = labels.get(meant[0])
    if (before !== undefined && before !== name)
      throw new LabError(
        'dataset',
        `${table.file} names two classes of ${truncateText(file)}: ${truncateText(before)}, and in line ${line} ${truncateText(name)}`,
      )
    labels.set(meant[0], name.normalize())
    if (splitColumn !== undefined) splits.set(meant[0], cells[splitColumn])
  }
  const isCertain = certain.length > 0 || (header < 0 && splitColumn !== undefined)
  return {
    file: table.file,
    column: isOneHot ? 'with a 1' : columns[label],
    isCertain,
    labels,
    splits,
  }
}

/** What lies beside the folder need not be about its images. */
const isOutside = ({ file }: SideFile) => file.startsWith('../')

const isLabel = (column: string) => LABELS.test(column.toLowerCase().replace(/[\s_-]/g, ''))

async function textOf({ file, text }: SideFile): Promise<string> {
  return text().catch((error) => {
    throw error instanceof TextError ? new LabError('dataset', `${file} ${error.message}`) : error
  })
}

/**
 * Returns a function that finds images by what a table may call them: with or without their
 * folders, ending and leading zeros.
 */
function placesIn(pictures: readonly string[]): (named: string) => readonly number[] {
  const places = new Map<string, Set<number>>()
  const plain = (name: string) =>
    name
      .normalize()
      .replace(ENDING, '')
      .replace(/(^|\/)0+(?=\d)/g, '$1')
  const tails = (path: string) => path.split('/').map((_, i, parts) => parts.slice(i).join('/'))
  for (const [position, picture] of pictures.entries())
    for (const tail of tails(plain(picture)))
      places.set(tail, (places.get(tail) ?? new Set()).add(position))
  return (named) => {
    const known = tails(plain(named.replaceAll('\\', '/'))).find(
      (tail) => tail !== '' && places.has(tail),
    )
    return known === undefined ? [] : [...(places.get(known) ?? [])]
  }
}

/**
 * Finds classes at the beginnings of names. Only folders count in which every image has such a
 * name, and each class several.
 */
function classesInNames(pictures: readonly string[]): FolderOfClasses | null {
  const folders = new Map<string, Map<number, string | undefined>>()
  for (const [position, picture] of pictures.entries()) {
    const [, folder, name] = /^(?:(.*)\/)?(.*)$/.exec(picture) ?? []
    const [, begin] = NUMBERED.exec(name.replace(ENDING, '')) ?? []
    folders.set(folder ?? '', (folders.get(folder ?? '') ?? new Map()).set(position, begin))
  }
  const able = [...folders].filter(([, names]) => {
    const counts = new Map<string | undefined, number>()
    for (const name of names.values()) counts.set(name, (counts.get(name) ?? 0) + 1)
    return (
      counts.size > 1 &&
      [...counts].every(
        ([name, count]) => name && count > 1 && !OF_CAMERAS.test(name) && !isSplit(name),
      )
    )
  })
  if (able.length === 0 || (able.length > 1 && !able.every(([folder]) => isSplit(folder))))
    return null
  const labels = new Map(
    able.flatMap(([, names]) =>
      [...names].map(([position, name]) => [position, name ?? ''] as const),
    ),
  )
  return grouped(pictures, labels, ['The names of the files begin with their classes'])
}

/**
 * Makes a class of each label. Labels that differ only in letter case are one, written as most of
 * them are.
 */
function grouped(
  pictures: readonly string[],
  labels: ReadonlyMap<number, string>,
  notes: readonly string[],
): FolderOfClasses {
  const classes = new Map<string, { pictures: number[]; spellings: Map<string, number> }>()
  for (const position of pictures.keys()) {
    const label = labels.get(position)
    if (label === undefined) continue
    const one = classes.get(foldName(label)) ?? {
      pictures: [] as number[],
      spellings: new Map<string, number>(),
    }
    one.pictures.push(position)
    one.spellings.set(label, (one.spellings.get(label) ?? 0) + 1)
    classes.set(foldName(label), one)
  }
  const joined = [...classes.values()]
    .filter(({ spellings }) => spellings.size > 1)
    .map(({ spellings }) => [...spellings.keys()].join(' and '))
  const named = [...classes.values()].map(({ pictures: own, spellings }) => {
    const [[name]] = [...spellings].sort(([, a], [, b]) => b - a)
    return { name, folder: name, pictures: own }
  })
  return {
    classes: named.sort((a, b) => compareNames(a.name, b.name)),
    hasFolders: false,
    base: '',
    outside: [...pictures.keys()].filter((position) => !labels.has(position)),
    splits: [],
    notes: [
      ...notes,
      ...(joined.length > 0
        ? [`Took ${listed(joined)} for one class${joined.length > 1 ? ' each' : ''}`]
        : []),
    ],
  }
}

/**
 * Returns a sentence about a table that divides the images into other classes than their folders
 * do.
 */
async function contraryTable(
  { classes }: FolderOfClasses,
  pictures: readonly string[],
  tables: readonly SideFile[],
): Promise<string | null> {
  const positionsOf = tables.length > 0 ? placesIn(pictures) : () => []
  for (const table of tables) {
    const { labels, column, isCertain } =
      (await labelsIn(table, pictures, positionsOf).catch(() => null)) ?? {}
    const isContrary = classes.some(
      (one) => new Set(one.pictures.flatMap((position) => labels?.get(position) ?? [])).size > 1,
    )
    if (isCertain && isContrary)
      return `The folders are the classes, and not what the column ${column} of ${table.file} says. To use the table, put all images into one folder`
  }
  return null
}

const SEPARATOR = /[,;\t|]/

export interface TableRow {
  cells: string[]
  /** its number in the file, from 1 */
  line: number
}

/** Splits a line of a table roughly, to recognize its header. */
export const roughCells = (line: string): string[] =>
  line.split(SEPARATOR).map((cell) => cell.replaceAll('"', '').trim())

/**
 * Reads a table as any spreadsheet saves it: with commas, semicolons, tabs or bars. Above its
 * header there may be a title, `sep=;` or empty lines.
 * @param header the position of the header in the lines; -1 if the table has none, and its columns
 * are only numbered
 * @throws TextError if it is no table
 */
export async function readCells(
  lines: readonly string[],
  header: number,
): Promise<{ columns: string[]; rows: TableRow[] }> {
  // Loaded here, because most pages never read a table. This build works in browsers and in Node.
  const { parse } = await import('csv-parse/browser/esm/sync')
  const start = Math.max(header, 0)
  const delimiter = SEPARATOR.exec(lines[start])?.[0]
  const options = {
    delimiter,
    info: true,
    relax_column_count: true,
    relax_quotes: true,
    skip_empty_lines: true,
    trim: true,
  }
  try {
    // The library's types do not follow the option `info`.
    const parsed = parse(lines.slice(start).join('\n'), options) as unknown as {
      record: string[]
      info: { lines: number }
    }[]
    const all = parsed.map(({ record, info }) => ({ cells: record, line: start + info.lines }))
    const columns =
      header < 0 ? (all[0]?.cells ?? []).map((_, i) => `number ${i + 1}`) : all[0].cells
    const rows = header < 0 ? all : all.slice(1)
    return { columns, rows: rows.filter(({ cells }) => cells.some((cell) => cell !== '')) }
  } catch (error) {
    throw new TextError(`is no table: ${truncateText((error as Error).message)}`)
  }
}
