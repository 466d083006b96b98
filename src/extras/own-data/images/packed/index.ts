/*
 * Reads "packed" data sets, whose files hold many images each: .npz, Parquet, SVHN's .mat and
 * LEAF's JSON. The reader of each format is loaded on demand, and lists the labels and owners
 * (federated clients) of the images. From there on, they are treated like the images of a folder.
 */

import {
  compareNames,
  formatNameList,
  getErrorMessage,
  LabError,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  quoteValue,
  TextError,
} from '../../../../engine/index.ts'
import { isSplitName } from '../image-folder.ts'
import { inferPixelRange } from './pixel-range.ts'
import {
  createMemoryBudget,
  PACKED_LIMITS,
  type PackedFile,
  type PackedImages,
  type PackedReader,
  readPackedBytes,
} from './reader.ts'

const readerLoaders: Record<string, () => Promise<PackedReader>> = {
  '.npz': async () => (await import('./npz.ts')).readNpz,
  '.parquet': async () => (await import('./parquet.ts')).readParquet,
  '.mat': async () => (await import('./svhn.ts')).readSvhn,
  '.json': async () => (await import('./leaf.ts')).readLeaf,
}
const getExtension = (file: string) => file.slice(file.lastIndexOf('.')).toLowerCase()

/**
 * Returns whether a file holds packed images. JSON is checked by its content, because most JSON
 * files in a data set are something else.
 */
export async function isPackedImageFile(file: PackedFile): Promise<boolean> {
  if (getExtension(file.path) !== '.json') return getExtension(file.path) in readerLoaders
  return /^\s*\{\s*"(?:users|num_samples|user_data|hierarchies)"/.test(
    new TextDecoder().decode(await readPackedBytes(file, 100)),
  )
}

/**
 * Returns the split that a path names, such as `train` in `train/0.json` and in
 * `train-00000-of-00002.parquet`.
 */
const findSplitInPath = (file: string): string | undefined =>
  file.split(/[^a-z]+/i).findLast(isSplitName)

/** The images of one split in one file. */
type Part = PackedImages & { file: string }

export interface PackedOptions {
  /** 2 by default, which training needs */
  minClasses?: number
  /** the column or array that names the owners */
  ownersColumn?: string
  /** whether each file belongs to one owner, unless its content names the owners */
  areFilesOwners?: boolean
  limits?: typeof PACKED_LIMITS
}

/**
 * Reads the files, and returns their images with the class names, the pixel range and notes for the
 * user.
 * @param folder how messages name all files together
 * @throws LabError `dataset`
 */
export async function readPackedImages(
  folder: string,
  packedFiles: readonly PackedFile[],
  options: PackedOptions,
) {
  const { minClasses = 2 } = options
  const { parts, notes } = await readParts(folder, packedFiles, options)
  const usedLabels = new Set(
    parts.flatMap(({ labels }) => labels).filter((label) => label !== null),
  )
  const usedClassNames = [
    ...new Set([
      ...parts.flatMap(({ classNames = [] }) => classNames),
      ...[...usedLabels].sort(compareNames),
    ]),
  ].filter((name) => usedLabels.has(name))
  if (usedClassNames.length < minClasses || usedClassNames.length > MAX_CLASSES)
    throw new LabError(
      'dataset',
      `${folder} has ${usedClassNames.length} classes (${formatNameList(usedClassNames) || 'no labeled images'}); allowed: ${minClasses} to ${MAX_CLASSES}`,
    )
  const overlongName = usedClassNames.find(({ length }) => length > MAX_CLASS_NAME_LENGTH)
  if (overlongName)
    throw new LabError(
      'dataset',
      `${folder} has the class ${quoteValue(overlongName)}; allowed: names of up to ${MAX_CLASS_NAME_LENGTH} characters`,
    )
  // An extent holds the smallest and largest values that occur in one array of pixels. From all of
  // them follows the pixel range: the two values that mean black and white.
  const extents = parts.flatMap(({ extent }) => extent ?? [])
  const { range, note } = inferPixelRange(extents)
  return {
    parts,
    names: usedClassNames,
    range,
    notes: extents.length > 0 ? [...notes, note] : notes,
  }
}

/** Hugging Face stores a split in numbered files, whose names may end with a hash. */
const NUMBERED_FILE_PATTERN = /-\d{5}-of-\d{5}/

/**
 * Returns the path without its split, so that `train/7.npz` and `test/7.npz` have the same owner.
 */
const toOwnerName = (file: string) =>
  file.replace(/[a-z]+/gi, (word) => (isSplitName(word) ? '' : word))

async function readParts(
  folder: string,
  packedFiles: readonly PackedFile[],
  options: PackedOptions,
): Promise<{ parts: Part[]; notes: string[] }> {
  const { ownersColumn, limits = PACKED_LIMITS } = options
  // Files that name a split are preferred: SVHN also has extra_32x32.mat, and LEAF the files from
  // which its splits were drawn.
  const splitFiles = packedFiles.filter(({ path }) => findSplitInPath(path))
  const chosenFiles = (splitFiles.length > 0 ? splitFiles : packedFiles).toSorted((a, b) =>
    compareNames(a.path, b.path),
  )
  const chosenPaths = chosenFiles.map(({ path }) => path)
  const extension = getExtension(chosenPaths[0])
  if (ownersColumn !== undefined && !['.parquet', '.npz'].includes(extension))
    throw new LabError(
      'dataset',
      `owners: got ${quoteValue(ownersColumn)}; allowed: a column of Parquet or an array of .npz, and ${chosenPaths[0]} is neither`,
    )
  const mayHaveFilePerOwner =
    options.areFilesOwners && ownersColumn === undefined && extension !== '.json'
  const hasFilePerOwner =
    mayHaveFilePerOwner &&
    new Set(chosenPaths.map(toOwnerName)).size > 1 &&
    chosenPaths.every(
      (file) => getExtension(file) === extension && !NUMBERED_FILE_PATTERN.test(file),
    )
  if (!hasFilePerOwner) refuseMixedDatasets(folder, chosenPaths)
  const readFile = await readerLoaders[extension]()
  const reserveMemory = createMemoryBudget(limits)
  const parts: Part[] = []
  for (const source of chosenFiles) {
    const file = source.path
    const fileParts = await readFile(source, reserveMemory, ownersColumn).catch(
      (cause: unknown) => {
        if (cause instanceof LabError && cause.message.includes(file)) throw cause
        throw new LabError(
          'dataset',
          `${file} ${cause instanceof TextError ? cause.message : `cannot be read (${getErrorMessage(cause)})`}`,
          {
            cause,
          },
        )
      },
    )
    for (const part of fileParts) {
      const owners = hasFilePerOwner
        ? new Array(part.labels.length).fill(toOwnerName(file))
        : part.owners
      parts.push({ ...part, owners, file, split: part.split ?? findSplitInPath(file) })
    }
  }
  // A file with several splits is a whole data set, so any other file must belong to another one.
  if (!hasFilePerOwner && chosenPaths.length > 1 && parts.length > chosenPaths.length)
    throw createMixedDatasetsError(folder, chosenPaths[0], chosenPaths[1])
  const isLabeled = ({ labels }: Part) => labels.some((label) => label !== null)
  const describeLeftOut = (paths: readonly string[], reason: string) =>
    paths.length > 0 ? [`Left out ${formatNameList(paths)}, ${reason}`] : []
  const usedPaths = new Set(chosenPaths)
  const notes = [
    ...parts.flatMap((part) => part.notes),
    ...(hasFilePerOwner ? ['Each file has the images of one owner'] : []),
    ...describeLeftOut(
      packedFiles.flatMap(({ path }) => (usedPaths.has(path) ? [] : [path])),
      'whose name says neither train nor test',
    ),
    ...describeLeftOut(
      parts.filter((part) => !isLabeled(part)).map(({ file }) => file),
      'which has no labels',
    ),
  ]
  return { parts: parts.filter(isLabeled), notes: [...new Set(notes)] }
}

/**
 * Throws if the files seem to be from different data sets. The files of one data set have one
 * format, and their paths differ only in numbers and splits.
 */
function refuseMixedDatasets(folder: string, files: readonly string[]): void {
  const toNamePattern = (file: string) => {
    const [words] = file.split(NUMBERED_FILE_PATTERN)
    return `${words.split(/[^a-z]+/i).filter((word) => word && !isSplitName(word))} ${getExtension(file)}`
  }
  const foreignFile = files.find((file) => toNamePattern(file) !== toNamePattern(files[0]))
  if (foreignFile) throw createMixedDatasetsError(folder, files[0], foreignFile)
}

const createMixedDatasetsError = (folder: string, firstFile: string, foreignFile: string) =>
  new LabError(
    'dataset',
    `${folder} has ${firstFile} and ${foreignFile}, which seem to be different data sets. Name the file or folder of one, or choose the partition owners if each is a client’s`,
  )
