/*
 * Lists the images in "packed" files, which hold many each (such as .npz or Parquet), as if they
 * were the files of a folder.
 */

import { type PackedOptions, readPackedImages } from '../../images/packed/index.ts'
import type { PackedFile } from '../../images/packed/reader.ts'
import { type ClassOrder, sortClasses } from './class-order.ts'
import type { ImageListing } from './image-listing.ts'
import type { Owner } from './owners.ts'
import type { ImageSource } from './read-images.ts'

/**
 * @param folder the path that the user gave
 * @throws LabError `dataset`
 */
export async function listPackedImages(
  folder: string,
  packedFiles: readonly PackedFile[],
  options: PackedOptions,
  order: ClassOrder,
): Promise<Omit<ImageListing, 'leftOut'>> {
  const {
    parts,
    names: classNames,
    range: pixelRange,
    notes,
  } = await readPackedImages(folder, packedFiles, options)
  const classes = sortClasses(
    folder,
    classNames.map((name) => ({ name, folder: name, positions: [] })),
    order,
  )
  const labelByName = new Map<string | null, number>(
    classes.map(({ name }, label) => [name, label]),
  )
  const rows = parts.flatMap((part) =>
    part.labels.map((name, row) => ({ part, row, label: labelByName.get(name) })),
  )
  const owners = new Map<string, Owner>()
  for (const [position, { part, row, label }] of rows.entries()) {
    if (label !== undefined) classes[label].positions.push(position)
    const name = part.owners?.[row]
    if (name === undefined) continue
    if (!owners.has(name)) owners.set(name, { name, positions: [] })
    owners.get(name)?.positions.push(position)
  }
  return {
    folder,
    base: '',
    classes,
    hasFolders: false,
    files: rows.map(({ part, row }) => `${part.file} row ${row}`),
    // An unlabeled image keeps its position, so that the indices match those in the file.
    sources: rows.map(
      ({ part, row, label }): ImageSource =>
        async () =>
          label === undefined
            ? 'no label'
            : ((await part.readImage(row, pixelRange)) ?? 'no image'),
    ),
    labels: Uint8Array.from(rows, ({ label = 0 }) => label),
    splits: rows.map(({ part }) => part.split ?? null),
    owners: owners.size > 0 ? [...owners.values()] : null,
    isPacked: true,
    notes,
  }
}
