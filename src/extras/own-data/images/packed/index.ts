/*
 * Data sets whose files hold many images each: .npz, Parquet, SVHN's .mat and LEAF's JSON. A reader
 * for each format, which is loaded when it is needed, lists their labels and owners. From there on,
 * they are like the images of a folder.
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
import { isSplit } from '../image-folder.ts'
import { rangeOf } from './pixel-range.ts'
import {
  bytesOf,
  newReserve,
  PACKED_LIMITS,
  type PackedFile,
  type PackedImages,
  type Reader,
} from './reader.ts'

const readers: Record<string, () => Promise<Reader>> = {
  '.npz': async () => (await import('./npz.ts')).readNpz,
  '.parquet': async () => (await import('./parquet.ts')).readParquet,
  '.mat': async () => (await import('./svhn.ts')).readSvhn,
  '.json': async () => (await import('./leaf.ts')).readLeaf,
}
const formatOf = (file: string) => file.slice(file.lastIndexOf('.')).toLowerCase()

/** Whether a reader should get this file. Most JSON files beside data are something else. */
export async function isPacked(file: PackedFile): Promise<boolean> {
  if (formatOf(file.path) !== '.json') return formatOf(file.path) in readers
  return /^\s*\{\s*"(?:users|num_samples|user_data|hierarchies)"/.test(
    new TextDecoder().decode(await bytesOf(file, 100)),
  )
}

/**
 * The part of a data set that a path names, as `train` in `train/0.json` and in
 * `train-00000-of-00002.parquet`.
 */
const splitIn = (file: string): string | undefined => file.split(/[^a-z]+/i).findLast(isSplit)

type Part = PackedImages & { file: string }

export interface PackedOptions {
  /** the column or array that names the owners */
  ownersColumn?: string
  /** whether each file is an owner's, unless its content names them */
  areFilesOwners?: boolean
  limits?: typeof PACKED_LIMITS
}

/** @param folder how messages name all files together @throws LabError `dataset` */
export async function readPacked(
  folder: string,
  packed: readonly PackedFile[],
  options: PackedOptions,
) {
  const { parts, notes } = await readParts(folder, packed, options)
  const seen = new Set(parts.flatMap(({ labels }) => labels).filter((label) => label !== null))
  const names = [
    ...new Set([
      ...parts.flatMap(({ classNames = [] }) => classNames),
      ...[...seen].sort(compareNames),
    ]),
  ].filter((name) => seen.has(name))
  if (names.length < 2 || names.length > MAX_CLASSES)
    throw new LabError(
      'dataset',
      `${folder} has ${names.length} classes (${formatNameList(names) || 'no labeled images'}); allowed: 2 to ${MAX_CLASSES}`,
    )
  const long = names.find(({ length }) => length > MAX_CLASS_NAME_LENGTH)
  if (long)
    throw new LabError(
      'dataset',
      `${folder} has the class ${quoteValue(long)}; allowed: names of up to ${MAX_CLASS_NAME_LENGTH} characters`,
    )
  const extents = parts.flatMap(({ extent }) => extent ?? [])
  const { range, note } = rangeOf(extents)
  return { parts, names, range, notes: extents.length > 0 ? [...notes, note] : notes }
}

/** Hugging Face cuts a split into numbered pieces, and ends their names with hashes. */
const PIECE = /-\d{5}-of-\d{5}/

/** `train/7.npz` and `test/7.npz` have the same. */
const ownerOf = (file: string) => file.replace(/[a-z]+/gi, (word) => (isSplit(word) ? '' : word))

async function readParts(
  folder: string,
  packed: readonly PackedFile[],
  options: PackedOptions,
): Promise<{ parts: Part[]; notes: string[] }> {
  const { ownersColumn, limits = PACKED_LIMITS } = options
  // SVHN has extra_32x32.mat beside its splits, and LEAF the files from which they were drawn.
  const ofSplits = packed.filter(({ path }) => splitIn(path))
  const chosen = (ofSplits.length > 0 ? ofSplits : packed).toSorted((a, b) =>
    compareNames(a.path, b.path),
  )
  const files = chosen.map(({ path }) => path)
  const format = formatOf(files[0])
  if (ownersColumn !== undefined && !['.parquet', '.npz'].includes(format))
    throw new LabError(
      'dataset',
      `owners: got ${quoteValue(ownersColumn)}; allowed: a column of Parquet or an array of .npz, and ${files[0]} is neither`,
    )
  const mayBeOwners = options.areFilesOwners && ownersColumn === undefined && format !== '.json'
  const areOwners =
    mayBeOwners &&
    new Set(files.map(ownerOf)).size > 1 &&
    files.every((file) => formatOf(file) === format && !PIECE.test(file))
  if (!areOwners) refuseSeveral(folder, files)
  const [read, reserve] = [await readers[format](), newReserve(limits)]
  const parts: Part[] = []
  for (const source of chosen) {
    const file = source.path
    const own = await read(source, reserve, ownersColumn).catch((cause: unknown) => {
      if (cause instanceof LabError && cause.message.includes(file)) throw cause
      throw new LabError(
        'dataset',
        `${file} ${cause instanceof TextError ? cause.message : `cannot be read (${getErrorMessage(cause)})`}`,
        {
          cause,
        },
      )
    })
    for (const part of own) {
      const owners = areOwners ? new Array(part.labels.length).fill(ownerOf(file)) : part.owners
      parts.push({ ...part, owners, file, split: part.split ?? splitIn(file) })
    }
  }
  if (!areOwners && files.length > 1 && parts.length > files.length)
    refuseSeveral(folder, files, true)
  const isLabeled = ({ labels }: Part) => labels.some((label) => label !== null)
  const leftOut = (some: readonly string[], why: string) =>
    some.length > 0 ? [`Left out ${formatNameList(some)}, ${why}`] : []
  const used = new Set(files)
  const notes = [
    ...parts.flatMap((part) => part.notes),
    ...(areOwners ? ['Each file has the images of one owner'] : []),
    ...leftOut(
      packed.flatMap(({ path }) => (used.has(path) ? [] : [path])),
      'whose name says neither train nor test',
    ),
    ...leftOut(
      parts.filter((part) => !isLabeled(part)).map(({ file }) => file),
      'which has no labels',
    ),
  ]
  return { parts: parts.filter(isLabeled), notes: [...new Set(notes)] }
}

/** The files of one data set have one format, and their paths differ only in numbers and splits. */
function refuseSeveral(folder: string, files: readonly string[], areSeveral = false): void {
  const kindOf = (file: string) => {
    const [words] = file.split(PIECE)
    return `${words.split(/[^a-z]+/i).filter((word) => word && !isSplit(word))} ${formatOf(file)}`
  }
  const other = areSeveral ? files[1] : files.find((file) => kindOf(file) !== kindOf(files[0]))
  if (other)
    throw new LabError(
      'dataset',
      `${folder} has ${files[0]} and ${other}, which seem to be different data sets. Name the file or folder of one, or choose the partition owners if each is a client’s`,
    )
}
