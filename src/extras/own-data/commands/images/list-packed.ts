/* Lists the images in files with many, as if they were those of a folder. */

import { type PackedOptions, readPacked } from '../../images/packed/index.ts'
import type { PackedFile } from '../../images/packed/reader.ts'
import { type ClassOrder, inOrder } from './class-order.ts'
import type { PictureFolder } from './folder.ts'
import type { Owner } from './owners.ts'
import type { Picture } from './read-images.ts'

/** @param folder the path that the user gave @throws LabError `dataset` */
export async function listPacked(
  folder: string,
  packed: readonly PackedFile[],
  options: PackedOptions,
  order: ClassOrder,
): Promise<Omit<PictureFolder, 'leftOut'>> {
  const { parts, names, range, notes } = await readPacked(folder, packed, options)
  const classes = inOrder(
    folder,
    names.map((name) => ({ name, folder: name, pictures: [] })),
    order,
  )
  const labelOf = new Map<string | null, number>(classes.map(({ name }, label) => [name, label]))
  const rows = parts.flatMap((part) =>
    part.labels.map((name, row) => ({ part, row, label: labelOf.get(name) })),
  )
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
          label === undefined ? 'no label' : ((await part.imageAt(row, range)) ?? 'no image'),
    ),
    labels: Uint8Array.from(rows, ({ label = 0 }) => label),
    splits: rows.map(({ part }) => part.split ?? null),
    owners: owners.size > 0 ? [...owners.values()] : null,
    isPacked: true,
    notes,
  }
}
