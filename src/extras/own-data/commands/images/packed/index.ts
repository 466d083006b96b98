/*
 * Data sets whose files hold many images each: .npz, Parquet, SVHN's .mat and LEAF's JSON. A reader for each format, which is loaded when it is needed,
 * lists their labels and owners. From there on, they are like the images of a folder.
 */

import { open } from 'node:fs/promises'
import path from 'node:path'
import { byName, LabError, MAX_CLASS_NAME_LENGTH, MAX_CLASSES, messageOf, named, shown, TextError } from '../../../../../engine/index.ts'
import { isSplit } from '../../../images/image-folder.ts'
import { type ClassOrder, inOrder } from '../class-order.ts'
import type { PictureFolder } from '../folder.ts'
import type { Owner } from '../owners.ts'
import type { Picture } from '../read-images.ts'
import { newReserve, type PackedImages, type Reader } from './reader.ts'

const readers: Record<string, () => Promise<Reader>> = {
  '.npz': async () => (await import('./npz.ts')).readNpz,
  '.parquet': async () => (await import('./parquet.ts')).readParquet,
  '.mat': async () => (await import('./svhn.ts')).readSvhn,
  '.json': async () => (await import('./leaf.ts')).readLeaf,
}
const formatOf = (file: string) => path.extname(file).toLowerCase()

/** Whether a reader should get this file. Most JSON files beside data are something else. */
export async function isPacked(file: string): Promise<boolean> {
  if (formatOf(file) !== '.json') return formatOf(file) in readers
  const handle = await open(file)
  const { buffer } = await handle.read(Buffer.alloc(100), 0, 100, 0).finally(() => handle.close())
  return /^\s*\{\s*"(?:users|num_samples|user_data|hierarchies)"/.test(buffer.toString())
}

/** The part of a data set that a path names, as `train` in `train/0.json` and in `train-00000-of-00002.parquet`. */
const splitIn = (file: string): string | undefined => file.split(/[^a-z]+/i).findLast(isSplit)

type Part = PackedImages & { file: string }

/**
 * @param folder the path that the user gave
 * @param place where the files are
 * @throws LabError `dataset`
 */
export async function listPacked(
  folder: string,
  place: string,
  packed: readonly string[],
  order: ClassOrder,
): Promise<Omit<PictureFolder, 'leftOut'>> {
  const { parts, notes } = await readParts(folder, place, packed)
  const seen = new Set(parts.flatMap(({ labels }) => labels).filter((label) => label !== null))
  const names = [...new Set([...parts.flatMap(({ classNames = [] }) => classNames), ...[...seen].sort(byName)])].filter((name) =>
    seen.has(name),
  )
  if (names.length < 2 || names.length > MAX_CLASSES)
    throw new LabError(
      'dataset',
      `${folder} has ${names.length} classes (${named(names) || 'no labeled images'}); allowed: 2 to ${MAX_CLASSES}`,
    )
  const long = names.find(({ length }) => length > MAX_CLASS_NAME_LENGTH)
  if (long)
    throw new LabError('dataset', `${folder} has the class ${shown(long)}; allowed: names of up to ${MAX_CLASS_NAME_LENGTH} characters`)

  const classes = inOrder(
    folder,
    names.map((name) => ({ name, folder: name, pictures: [] })),
    order,
  )
  const labelOf = new Map<string | null, number>(classes.map(({ name }, label) => [name, label]))
  const rows = parts.flatMap((part) => part.labels.map((name, row) => ({ part, row, label: labelOf.get(name) })))
  const owners = new Map<string, Owner>()
  for (const [position, { part, row, label }] of rows.entries()) {
    if (label !== undefined) classes[label].pictures.push(position)
    const name = part.owners?.[row]
    if (name === undefined) continue
    if (!owners.has(name)) owners.set(name, { name, pictures: [] })
    owners.get(name)?.pictures.push(position)
  }
  return {
    folder,
    base: '',
    classes,
    hasFolders: false,
    files: rows.map(({ part, row }) => `${part.file} row ${row}`),
    // An image without a class keeps its place, so that indices count as in the file.
    pictures: rows.map(
      ({ part, row, label }): Picture =>
        async () =>
          label === undefined ? 'no label' : ((await part.imageAt(row)) ?? 'no image'),
    ),
    labels: Uint8Array.from(rows, ({ label = 0 }) => label),
    splits: rows.map(({ part }) => part.split ?? null),
    owners: owners.size > 0 ? [...owners.values()] : null,
    isPacked: true,
    notes,
  }
}

async function readParts(folder: string, place: string, packed: readonly string[]): Promise<{ parts: Part[]; notes: string[] }> {
  // SVHN has extra_32x32.mat beside its splits, and LEAF the files from which they were drawn.
  const ofSplits = packed.filter((file) => splitIn(file))
  const files = (ofSplits.length > 0 ? ofSplits : packed).toSorted(byName)
  refuseSeveral(folder, files)
  const [read, reserve] = [await readers[formatOf(files[0])](), newReserve()]
  const parts: Part[] = []
  for (const file of files) {
    const source = path.join(place, file)
    const own = await read(source, reserve).catch((cause: unknown) => {
      if (cause instanceof LabError && cause.message.includes(source)) throw cause
      throw new LabError('dataset', `${file} ${cause instanceof TextError ? cause.message : `cannot be read (${messageOf(cause)})`}`, {
        cause,
      })
    })
    for (const part of own) parts.push({ ...part, file, split: part.split ?? splitIn(file) })
  }
  if (files.length > 1 && formatOf(files[0]) === '.npz' && parts.length > files.length) refuseSeveral(folder, files, true)
  const isLabeled = ({ labels }: Part) => labels.some((label) => label !== null)
  const leftOut = (some: readonly string[], why: string) => (some.length > 0 ? [`Left out ${named(some)}, ${why}`] : [])
  const used = new Set(files)
  const notes = [
    ...parts.flatMap((part) => part.notes),
    ...leftOut(
      packed.filter((file) => !used.has(file)),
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
    // Hugging Face ends the names of files with hashes.
    const [words] = file.split(/-\d{5}-of-\d{5}/)
    return `${words.split(/[^a-z]+/i).filter((word) => word && !isSplit(word))} ${formatOf(file)}`
  }
  const other = areSeveral ? files[1] : files.find((file) => kindOf(file) !== kindOf(files[0]))
  if (other)
    throw new LabError(
      'dataset',
      `${folder} has ${files[0]} and ${other}, which seem to be different data sets. Name the file or folder of one`,
    )
}
