/*
 * Finds the classes of images where folders do not name them, as in many downloaded data sets:
 * - a table has the label of each image, as on Kaggle: `train.csv` with the columns id and label
 * - such a table has no header, as MedMNIST saves it: `TRAIN,train0_2.png,2`
 * - the names of the files begin with the class: `cat.0.jpg`
 * - folders have the WordNet ids of ImageNet, such as n01443537, whose names are in `words.txt`
 * A "position" is an index into the list of image paths.
 */

import {
  compareNames,
  formatNameList,
  LabError,
  TextError,
  toComparableName,
  truncateText,
} from '../../../engine/index.ts'
import {
  type FolderOfClasses,
  findClassesInFolders,
  type ImageClass,
  isSplitName,
} from './image-folder.ts'

/** A file among the images, or next to their folder, that may hold their labels. */
export interface SideFile {
  /** its path, in the same form as those of the images */
  file: string
  bytes: number
  /** @throws TextError if it is no text */
  text(): Promise<string>
}

const TABLE_FILE_PATTERN = /\.(?:csv|tsv)$/i
const WORDNET_FILE_PATTERN = /(?:^|\/)words\.txt$/i
/**
 * Tables that hold no labels: the one that says who owns each image, or a sample submission for
 * Kaggle.
 */
const UNRELATED_TABLE_PATTERN = /(?:^|\/)owners\.csv$|submission/i
const IMAGE_EXTENSION_PATTERN = /\.(?:jpe?g|jfif|png|webp|gif|avif|tiff?|svg|bmp|hei[cf])$/i
/** The names of label columns, in lower case and without separators. */
const LABEL_COLUMN_PATTERN =
  /^(?:(?:class|label|category)(?:name|label|id)?s?|categories|breed|species|target|diagnosis|tags?)$/
/** The names of columns that cannot hold labels: row numbers and owners. */
const NON_LABEL_COLUMN_PATTERN = /^(?:|index|owner)$/i
const WORDNET_ID_PATTERN = /^n\d{8}$/
/** `cat.0`, `cat_0`, `cat-0`, `cat 0`, `cat (0)` and `cat0` */
const NUMBERED_NAME_PATTERN = /^(.*\p{L}.*?)[ ._-]*\(?\d+\)?$/u
/** Cameras and programs begin file names with these words, which are therefore no classes. */
const CAMERA_PREFIX_PATTERN =
  /^(?:img|imag|image|dsc[nf]?|dcim|gopr|pxl|vid|mvi|p|pic|pict|image|photo|foto|bild|scan|frame|file|screen ?shot|whatsapp image|untitled)\b|_\d{8}/i

/** Returns whether a file may hold labels, so that it should be passed to `findClasses`. */
export const isPossibleLabelFile = (file: string): boolean =>
  (TABLE_FILE_PATTERN.test(file) || WORDNET_FILE_PATTERN.test(file)) &&
  !UNRELATED_TABLE_PATTERN.test(file)

/**
 * Finds the classes of images: by their folders, or else by a table or the names of the files.
 * @param imagePaths paths with / between names
 * @throws LabError `dataset` if that is ambiguous; the message says what to do
 */
export async function findClasses(
  imagePaths: readonly string[],
  sideFiles: readonly SideFile[],
): Promise<FolderOfClasses> {
  const tables = sideFiles.filter(({ file }) => TABLE_FILE_PATTERN.test(file))
  // The folders alone may give a single class or an error. That result is used if neither a table
  // nor the file names have labels.
  let folderResultOrError: unknown
  try {
    const foundClasses = findClassesInFolders(imagePaths)
    if (foundClasses.classes.length > 1) {
      const warning = await describeContradictingTable(foundClasses, imagePaths, tables)
      return {
        ...(await applyWordnetNames(foundClasses, sideFiles)),
        ...(warning && { notes: [warning] }),
      }
    }
    folderResultOrError = foundClasses
  } catch (error) {
    folderResultOrError = error
  }
  const foundClasses =
    (await findClassesInTables(imagePaths, tables)) ?? findClassesInFileNames(imagePaths)
  if (foundClasses) return foundClasses
  if (folderResultOrError instanceof Error) throw folderResultOrError
  return folderResultOrError as FolderOfClasses
}

/** Renames classes from their WordNet ids to the words in `words.txt`. */
async function applyWordnetNames(
  foundClasses: FolderOfClasses,
  sideFiles: readonly SideFile[],
): Promise<FolderOfClasses> {
  const wordsFile = sideFiles.find(({ file }) => WORDNET_FILE_PATTERN.test(file))
  if (!wordsFile || !foundClasses.classes.every(({ folder }) => WORDNET_ID_PATTERN.test(folder)))
    return foundClasses
  const lines = (await readSideFile(wordsFile)).split('\n').map((line) => line.split('\t'))
  const synonymsById = new Map(
    lines.map(([wordnetId, synonyms = '']) => [wordnetId, synonyms.trim()]),
  )
  const getSynonyms = ({ folder }: ImageClass) => synonymsById.get(folder) || folder
  const getFirstSynonym = (imageClass: ImageClass) => getSynonyms(imageClass).split(',')[0]
  const isNameAmbiguous = (imageClass: ImageClass, getName: typeof getSynonyms) =>
    foundClasses.classes.some(
      (other) =>
        other !== imageClass &&
        toComparableName(getName(other)) === toComparableName(getName(imageClass)),
    )
  const classes = foundClasses.classes.map((imageClass) => {
    // Two classes may have the same first synonym: a crane is a bird and a machine. Such classes
    // are named by all their synonyms, or get their WordNet id if those are equal too.
    if (!isNameAmbiguous(imageClass, getFirstSynonym))
      return { ...imageClass, name: getFirstSynonym(imageClass) }
    if (!isNameAmbiguous(imageClass, getSynonyms))
      return { ...imageClass, name: getSynonyms(imageClass) }
    return { ...imageClass, name: `${getFirstSynonym(imageClass)} (${imageClass.folder})` }
  })
  return {
    ...foundClasses,
    classes: classes.sort((a, b) => compareNames(a.name, b.name)),
    labelFiles: [wordsFile.file],
  }
}

/** The labels that one table gives, by the positions of the images. */
interface TableLabels {
  file: string
  column: string
  /**
   * whether the column is named like a label column, and was not chosen merely as the only one left
   */
  isCertain: boolean
  labels: Map<number, string>
  /** the split of each image, such as train, if a column names it */
  splits: Map<number, string>
}

async function findClassesInTables(
  imagePaths: readonly string[],
  tables: readonly SideFile[],
): Promise<FolderOfClasses | null> {
  const findPositions = createImageLookup(imagePaths)
  const labelTables: TableLabels[] = []
  let firstError: unknown
  for (const table of tables)
    try {
      const tableLabels = await readTableLabels(table, imagePaths, findPositions)
      if (tableLabels && (tableLabels.isCertain || !isOutsideFolder(table)))
        labelTables.push(tableLabels)
    } catch (error) {
      // The error counts only if no other table has labels, because this one may be about something
      // else.
      if (!isOutsideFolder(table)) firstError ??= error
    }
  const labels = new Map<number, string>()
  for (const table of labelTables)
    for (const [position, label] of table.labels) {
      if ((labels.get(position) ?? label) !== label)
        throw new LabError(
          'dataset',
          `${labelTables.map(({ file }) => file).join(' and ')} disagree on ${imagePaths[position]}. Remove one of them`,
        )
      labels.set(position, label)
    }
  if (labels.size === 0 && firstError) throw firstError
  if (labels.size === 0) return null
  const notes = labelTables.map(
    ({ file, column }) =>
      `The column ${truncateText(column)} of ${file} says the class of each image`,
  )
  const listedSplits = new Map(labelTables.flatMap(({ splits }) => [...splits]))
  return {
    ...groupByLabel(imagePaths, labels, notes),
    listedSplits,
    labelFiles: labelTables.map(({ file }) => file),
  }
}

/**
 * Reads the labels from a table. Returns null if it names none of the images, or has no label
 * column.
 */
async function readTableLabels(
  table: SideFile,
  imagePaths: readonly string[],
  findPositions: (cell: string) => readonly number[],
): Promise<TableLabels | null> {
  const lines = (await readSideFile(table)).split('\n')
  const firstImageLineIndex = lines.findIndex((line) =>
    splitCellsRoughly(line).some((cell) => findPositions(cell).length > 0),
  )
  if (firstImageLineIndex < 0) return null
  // The header is searched for by its column names first, because the images in the first rows may
  // be missing.
  const labelHeaderIndex = lines
    .slice(0, firstImageLineIndex)
    .findIndex((line) => splitCellsRoughly(line).some(isLabelColumn))
  const headerIndex =
    labelHeaderIndex >= 0
      ? labelHeaderIndex
      : lines.findLastIndex((line, i) => i < firstImageLineIndex && line.trim() !== '')
  const { columns, rows } = await parseSmallTable(lines, headerIndex).catch((error: TextError) => {
    throw new LabError('dataset', `${table.file} ${error.message}`)
  })
  const imageCountByColumn = columns.map((_, column) =>
    rows.reduce((sum, { cells }) => sum + Number(findPositions(cells[column] ?? '').length > 0), 0),
  )
  const fileColumn = imageCountByColumn.indexOf(Math.max(...imageCountByColumn))
  const remainingColumns = [...columns.keys()].filter(
    (column) => column !== fileColumn && !NON_LABEL_COLUMN_PATTERN.test(columns[column]),
  )
  const isSplitColumn = (column: number) =>
    !isLabelColumn(columns[column]) && rows.every(({ cells }) => isSplitName(cells[column] ?? ''))
  const splitColumn = remainingColumns.length > 1 ? remainingColumns.find(isSplitColumn) : undefined
  const candidateColumns = remainingColumns.filter((column) => column !== splitColumn)
  const namedLabelColumns = candidateColumns.filter((column) => isLabelColumn(columns[column]))
  const [labelColumn, secondCandidate] =
    namedLabelColumns.length > 0 ? namedLabelColumns : candidateColumns
  if (labelColumn === undefined) return null
  const isOneHot =
    secondCandidate !== undefined &&
    rows.every(({ cells }) =>
      candidateColumns.every((column) =>
        /^(?:[01](?:\.0+)?|true|false|)$/i.test(cells[column] ?? ''),
      ),
    )
  const readLabel = (cells: string[], line: number) => {
    if (!isOneHot) return cells[labelColumn] ?? ''
    const names = candidateColumns
      .filter((column) => /^[1t]/i.test(cells[column] ?? ''))
      .map((column) => columns[column])
    if (names.length > 1)
      throw new LabError(
        'dataset',
        `${table.file} marks ${truncateText(names.join(' and '))} in line ${line}; allowed: one class for each image`,
      )
    return names[0] ?? ''
  }
  if (secondCandidate !== undefined && !isOneHot)
    throw new LabError(
      'dataset',
      `${table.file} has the columns ${truncateText(columns.join(', '))}, and it is not clear which one says the class. Call it label, and no other column class or label`,
    )
  const labels = new Map<number, string>()
  const splits = new Map<number, string>()
  for (const { cells, line } of rows) {
    const [file, name] = [cells[fileColumn] ?? '', readLabel(cells, line)]
    const matchingPositions = findPositions(file)
    if (matchingPositions.length === 0 || name === '') continue
    // If a name fits several images, the table's name decides: in train.csv, 1.png means
    // train/1.png, and not test/1.png.
    const tableStem = table.file.replace(/^.*\//, '').replace(/\..*$/, '').toLowerCase()
    const chosenPositions =
      matchingPositions.length === 1
        ? matchingPositions
        : matchingPositions.filter((position) =>
            imagePaths[position]
              .toLowerCase()
              .replace(/[^/]*$/, '')
              .includes(tableStem),
          )
    if (chosenPositions.length !== 1)
      throw new LabError(
        'dataset',
        `${table.file} names ${truncateText(file)} in line ${line}, which could be ${matchingPositions
          .slice(0, 2)
          .map((position) => imagePaths[position])
          .join(' or ')}. Write the folder too`,
      )
    const earlierLabel = labels.get(chosenPositions[0])
    if (earlierLabel !== undefined && earlierLabel !== name)
      throw new LabError(
        'dataset',
        `${table.file} names two classes of ${truncateText(file)}: ${truncateText(earlierLabel)}, and in line ${line} ${truncateText(name)}`,
      )
    labels.set(chosenPositions[0], name.normalize())
    if (splitColumn !== undefined) splits.set(chosenPositions[0], cells[splitColumn])
  }
  const isCertain = namedLabelColumns.length > 0 || (headerIndex < 0 && splitColumn !== undefined)
  return {
    file: table.file,
    column: isOneHot ? 'with a 1' : columns[labelColumn],
    isCertain,
    labels,
    splits,
  }
}

/** A table next to the folder, and not in it, may be about other images. */
const isOutsideFolder = ({ file }: SideFile) => file.startsWith('../')

const isLabelColumn = (column: string) =>
  LABEL_COLUMN_PATTERN.test(column.toLowerCase().replace(/[\s_-]/g, ''))

async function readSideFile({ file, text }: SideFile): Promise<string> {
  return text().catch((error) => {
    throw error instanceof TextError ? new LabError('dataset', `${file} ${error.message}`) : error
  })
}

/**
 * Returns a function that finds the positions of the images that a cell names, with or without
 * their folders, extension and leading zeros.
 */
function createImageLookup(imagePaths: readonly string[]): (cell: string) => readonly number[] {
  const positionsBySuffix = new Map<string, Set<number>>()
  const normalizePath = (name: string) =>
    name
      .normalize()
      .replace(IMAGE_EXTENSION_PATTERN, '')
      .replace(/(^|\/)0+(?=\d)/g, '$1')
  const listSuffixes = (path: string) =>
    path.split('/').map((_, i, parts) => parts.slice(i).join('/'))
  for (const [position, imagePath] of imagePaths.entries())
    for (const suffix of listSuffixes(normalizePath(imagePath)))
      positionsBySuffix.set(suffix, (positionsBySuffix.get(suffix) ?? new Set()).add(position))
  return (cell) => {
    const knownSuffix = listSuffixes(normalizePath(cell.replaceAll('\\', '/'))).find(
      (suffix) => suffix !== '' && positionsBySuffix.has(suffix),
    )
    return knownSuffix === undefined ? [] : [...(positionsBySuffix.get(knownSuffix) ?? [])]
  }
}

/**
 * Finds classes in the prefixes of file names. A folder counts only if all its images have such a
 * prefix, and each prefix occurs several times.
 */
function findClassesInFileNames(imagePaths: readonly string[]): FolderOfClasses | null {
  const prefixesByFolder = new Map<string, Map<number, string | undefined>>()
  for (const [position, imagePath] of imagePaths.entries()) {
    const [, folder, name] = /^(?:(.*)\/)?(.*)$/.exec(imagePath) ?? []
    const [, prefix] = NUMBERED_NAME_PATTERN.exec(name.replace(IMAGE_EXTENSION_PATTERN, '')) ?? []
    prefixesByFolder.set(
      folder ?? '',
      (prefixesByFolder.get(folder ?? '') ?? new Map()).set(position, prefix),
    )
  }
  const labeledFolders = [...prefixesByFolder].filter(([, prefixByPosition]) => {
    const counts = new Map<string | undefined, number>()
    for (const name of prefixByPosition.values()) counts.set(name, (counts.get(name) ?? 0) + 1)
    return (
      counts.size > 1 &&
      [...counts].every(
        ([name, count]) =>
          name && count > 1 && !CAMERA_PREFIX_PATTERN.test(name) && !isSplitName(name),
      )
    )
  })
  if (
    labeledFolders.length === 0 ||
    (labeledFolders.length > 1 && !labeledFolders.every(([folder]) => isSplitName(folder)))
  )
    return null
  const labels = new Map(
    labeledFolders.flatMap(([, prefixByPosition]) =>
      [...prefixByPosition].map(([position, name]) => [position, name ?? ''] as const),
    ),
  )
  return groupByLabel(imagePaths, labels, ['The names of the files begin with their classes'])
}

/**
 * Groups the images by label. Labels that differ only in letter case become one class, in the
 * commonest spelling.
 */
function groupByLabel(
  imagePaths: readonly string[],
  labels: ReadonlyMap<number, string>,
  notes: readonly string[],
): FolderOfClasses {
  const classes = new Map<string, { positions: number[]; spellings: Map<string, number> }>()
  for (const position of imagePaths.keys()) {
    const label = labels.get(position)
    if (label === undefined) continue
    const imageClass = classes.get(toComparableName(label)) ?? {
      positions: [] as number[],
      spellings: new Map<string, number>(),
    }
    imageClass.positions.push(position)
    imageClass.spellings.set(label, (imageClass.spellings.get(label) ?? 0) + 1)
    classes.set(toComparableName(label), imageClass)
  }
  const mergedSpellings = [...classes.values()]
    .filter(({ spellings }) => spellings.size > 1)
    .map(({ spellings }) => [...spellings.keys()].join(' and '))
  const imageClasses = [...classes.values()].map(({ positions, spellings }) => {
    const [[name]] = [...spellings].sort(([, a], [, b]) => b - a)
    return { name, folder: name, positions }
  })
  return {
    classes: imageClasses.sort((a, b) => compareNames(a.name, b.name)),
    hasFolders: false,
    base: '',
    unclassifiedPositions: [...imagePaths.keys()].filter((position) => !labels.has(position)),
    splits: [],
    notes: [
      ...notes,
      ...(mergedSpellings.length > 0
        ? [
            `Took ${formatNameList(mergedSpellings)} for one class${mergedSpellings.length > 1 ? ' each' : ''}`,
          ]
        : []),
    ],
  }
}

/** A table that is larger than this is mostly about something other than the images. */
const getMaxLabelTableBytes = (imageCount: number) => 100_000 + 500 * imageCount

/** Returns a warning if the labels in a table contradict the folders. */
async function describeContradictingTable(
  { classes }: FolderOfClasses,
  imagePaths: readonly string[],
  tables: readonly SideFile[],
): Promise<string | null> {
  const findPositions = tables.length > 0 ? createImageLookup(imagePaths) : () => []
  for (const table of tables) {
    if (table.bytes > getMaxLabelTableBytes(imagePaths.length)) continue
    const { labels, column, isCertain } =
      (await readTableLabels(table, imagePaths, findPositions).catch(() => null)) ?? {}
    const contradictsFolders = classes.some(
      (imageClass) =>
        new Set(imageClass.positions.flatMap((position) => labels?.get(position) ?? [])).size > 1,
    )
    if (isCertain && contradictsFolders)
      return `The folders are the classes, and not what the column ${column} of ${table.file} says. To use the table, put all images into one folder`
  }
  return null
}

const SEPARATOR_PATTERN = /[,;\t|]/

export interface TableRow {
  cells: string[]
  /** its number in the file, from 1 */
  line: number
}

/** Splits a line of a table roughly, to recognize its header. */
export const splitCellsRoughly = (line: string): string[] =>
  line.split(SEPARATOR_PATTERN).map((cell) => cell.replaceAll('"', '').trim())

/**
 * Reads a table as any spreadsheet saves it: with commas, semicolons, tabs or bars. Above its
 * header there may be a title, `sep=;` or empty lines.
 * @param headerIndex the position of the header in the lines; -1 if the table has none, and its columns
 * are only numbered
 * @throws TextError if it is no table
 */
export async function parseSmallTable(
  lines: readonly string[],
  headerIndex: number,
): Promise<{ columns: string[]; rows: TableRow[] }> {
  // Loaded here, because most pages never read a table. This build works in browsers and in Node.
  const { parse } = await import('csv-parse/browser/esm/sync')
  const start = Math.max(headerIndex, 0)
  const delimiter = SEPARATOR_PATTERN.exec(lines[start])?.[0]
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
    const records = parse(lines.slice(start).join('\n'), options) as unknown as {
      record: string[]
      info: { lines: number }
    }[]
    const allRows = records.map(({ record, info }) => ({ cells: record, line: start + info.lines }))
    const columns =
      headerIndex < 0
        ? (allRows[0]?.cells ?? []).map((_, i) => `number ${i + 1}`)
        : allRows[0].cells
    const rows = headerIndex < 0 ? allRows : allRows.slice(1)
    return { columns, rows: rows.filter(({ cells }) => cells.some((cell) => cell !== '')) }
  } catch (error) {
    throw new TextError(`is no table: ${truncateText((error as Error).message)}`)
  }
}
