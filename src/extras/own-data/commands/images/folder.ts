import { rmSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { openRangeReader, readTextFile } from '../../../../cli/system/read-files.ts'
import {
  LabError,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  MAX_WORKERS,
  unpackZip,
} from '../../../../engine/index.ts'
import {
  alikeNames,
  classesOfOwners,
  type FolderOfClasses,
  isSplit,
  type LeftOut,
  type PictureClass,
} from '../../images/image-folder.ts'
import { findClasses, mayNameClasses, type SideFile } from '../../images/image-labels.ts'
import { isPacked } from '../../images/packed/index.ts'
import { type ClassOrder, inOrder } from './class-order.ts'
import { listFiles } from './list-files.ts'
import { listPacked } from './list-packed.ts'
import { joinedOwners, type Owner, readOwners } from './owners.ts'
import { areImages, type Picture } from './read-images.ts'

/** A folder with one subfolder of pictures for each class. */
export interface PictureFolder {
  /** the path that the user gave */
  folder: string
  /** the subfolder that contains the classes; empty if the folder contains them itself */
  base: string
  /** in the order of their numbers */
  classes: PictureClass[]
  /** whether folders are the classes, and not what a table or the names of the files say */
  hasFolders: boolean
  /** relative to the base, with / between names, sorted by class */
  files: string[]
  /** where each of these is read from */
  pictures: Picture[]
  labels: Uint8Array
  /** the part of a divided data set that each file is in, such as train; null if it is in none */
  splits: (string | null)[]
  /** null if the pictures have no owners */
  owners: Owner[] | null
  /** whether its files hold many images each; these are then in the order of the files */
  isPacked?: true
  leftOut: LeftOut[]
  /** sentences that tell the user how the folder was understood */
  notes: string[]
}

const OWNERS = 'owners.csv'
const SAY_CLASSES =
  'put each into a folder of its own, or add a table labels.csv with the columns file and label'
const EXPECTED =
  'expected a folder or ZIP file with one subfolder of images for each class, or images as .npz, Parquet, .mat or the JSON of LEAF'
/** The words of ImageNet have 3 MB. */
const MAX_TABLE_BYTES = 100_000_000
/** Files with these names count as images until they are read. */
const IMAGE_NAME = /\.(?:jpe?g|jfif|png|webp|gif|avif|tiff?|svg|bmp|hei[cf])$/i

interface OwnersChoice {
  /**
   * the table that says who owns which picture, if it is not in the folder; or the column of files
   * with many images
   */
  table?: string
  /**
   * Whether owners are dealt to the workers. If there is no table, each owner has a folder.
   * Otherwise each owner is a worker.
   */
  areDealt: boolean
  /**
   * Whether indices say who gets which image. Owners are then not needed, but may still have a
   * folder each.
   */
  isIndexed: boolean
}

/**
 * Finds classes, pictures and owners in a folder or ZIP file, without reading the pictures.
 * @throws LabError `dataset`
 */
export async function listFolder(
  folder: string,
  { table: given, areDealt, isIndexed }: OwnersChoice,
  order: ClassOrder,
): Promise<PictureFolder> {
  const cannotBeRead = (error: Error) => {
    throw error instanceof LabError
      ? error
      : new LabError('dataset', `${folder} cannot be read (${error.message}); ${EXPECTED}`)
  }
  const isFile = (await stat(folder).catch(cannotBeRead)).isFile()
  const opened = async (place: string, file: string) => ({
    path: file,
    content: await openRangeReader(path.join(place, file)),
  })
  const isPackedIn = (place: string, file: string) =>
    opened(place, file).then(isPacked).catch(cannotBeRead)
  const ofPacked = async (place: string, packed: string[], leftOut: LeftOut[]) => {
    const files = await Promise.all(packed.map((file) => opened(place, file)))
    return {
      ...(await listPacked(
        folder,
        files,
        { ownersColumn: given, areFilesOwners: areDealt },
        order,
      )),
      leftOut,
    }
  }
  const [around, name] = [path.dirname(folder), path.basename(folder)]
  if (isFile && (await isPackedIn(around, name))) return ofPacked(around, [name], [])
  const place = isFile ? await unpacked(folder).catch(cannotBeRead) : folder
  const listed = await listFiles(place).catch(cannotBeRead)
  const { images, others } = await sorted(place, listed.files)
  const haveFolders =
    areDealt && given === undefined && !others.some((file) => path.posix.basename(file) === OWNERS)
  const finding = haveFolders
    ? Promise.resolve(classesOfOwners(images))
    : findClasses(images, await sideFiles(folder, place, others)).catch(
        (error) => (isIndexed && classesOfOwners(images)) || Promise.reject(error),
      )
  // Files with many images count only if the single ones are no data set, as the figures of a
  // README are not.
  if (((await finding.catch(() => null))?.classes.length ?? 0) < 2) {
    const packed = new Set<string>()
    for (const file of others) if (await isPackedIn(place, file)) packed.add(file)
    const unused = [
      ...others
        .filter((file) => !packed.has(file))
        .map((file): LeftOut => ({ file, why: 'no image' })),
      ...images.map((file): LeftOut => ({ file, why: 'no label' })),
    ]
    if (packed.size > 0) return ofPacked(place, [...packed], [...listed.leftOut, ...unused])
  }
  const found = await finding
  if (!found)
    throw new LabError(
      'dataset',
      `${folder} does not say who owns which image; expected a folder for each owner, with one subfolder for each class, or the table ${OWNERS}`,
    )
  const { base, hasFolders, outside, used = [] } = found
  const classes = inOrder(folder, found.classes, order)
  const classNames = classes.map(({ name }) => name)
  refuseClasses(folder, classNames, images)

  const within = (file: string) => (base === '' ? file : file.slice(base.length + 1))
  const files = classes.flatMap(({ pictures }) =>
    pictures.map((position) => within(images[position])),
  )
  const table =
    given ??
    [base, ''].map((part) => path.posix.join(part, OWNERS)).find((file) => others.includes(file))
  const most = areDealt || isIndexed ? files.length : MAX_WORKERS
  const listedOwners = haveFolders
    ? ownersOfFolders(files)
    : table
      ? await readOwners(given ?? path.join(place, table), files, most)
      : null
  const alike = alikeNames(classNames)
  // A run from before owners were joined must go on with the workers that it has.
  const areKept = alikeNames(
    order.isOld ? (listedOwners?.map(({ name }) => name) ?? []) : [],
    'owners',
  )
  const { owners, notes } =
    listedOwners && !order.isOld ? joinedOwners(listedOwners) : { owners: listedOwners, notes: [] }
  return {
    folder,
    base,
    classes,
    hasFolders,
    files,
    pictures: files.map((file) => path.join(place, base, file)),
    labels: Uint8Array.from(classes.flatMap(({ pictures }, label) => pictures.map(() => label))),
    splits: classes.flatMap(({ pictures }) =>
      pictures.map((position) => splitOf(images[position], position, found)),
    ),
    owners,
    leftOut: [
      ...listed.leftOut,
      ...others.flatMap((file): LeftOut[] =>
        file === table || used.includes(file) ? [] : [{ file, why: 'no image' }],
      ),
      ...outside.map(
        (position): LeftOut => ({
          file: images[position],
          why: hasFolders ? 'no class' : 'no label',
        }),
      ),
    ],
    notes: [
      ...(found.notes ?? []),
      ...(alike === null ? [] : [`${alike}; they stay two classes`]),
      ...notes,
      ...(areKept === null ? [] : [`${areKept}; this run began with two, and keeps them`]),
    ],
  }
}

function splitOf(
  file: string,
  position: number,
  { hasFolders, splits, listedSplits }: FolderOfClasses,
): string | null {
  // A class may be called like a split.
  const folder = hasFolders
    ? splits.find((split) => file.startsWith(`${split}/`))
    : path.posix.dirname(file)
  return listedSplits?.get(position) ?? folder?.split('/').findLast(isSplit) ?? null
}

/**
 * Returns the files that may say the classes: in the folder or ZIP file, and beside it, as when
 * `train` lies beside `train.csv`.
 */
async function sideFiles(
  folder: string,
  place: string,
  others: readonly string[],
): Promise<SideFile[]> {
  const around = path.dirname(path.resolve(folder))
  const beside = (await readdir(around).catch(() => [])).sort()
  const sideFile = (file: string, source: string) => ({
    file,
    text: () => readTextFile(source, MAX_TABLE_BYTES),
  })
  return [
    ...others.map((file) => sideFile(file, path.join(place, file))),
    ...beside.map((file) => sideFile(`../${file}`, path.join(around, file))),
  ].filter(({ file }) => mayNameClasses(file))
}

/** Takes the outermost folder of each file for its owner. Owners are sorted by name. */
function ownersOfFolders(files: readonly string[]): Owner[] {
  const owners = new Map<string, Owner>()
  for (const [position, file] of files.entries()) {
    const name = file.slice(0, file.indexOf('/'))
    const owner = owners.get(name) ?? { name, pictures: [] }
    owner.pictures.push(position)
    owners.set(name, owner)
  }
  return [...owners.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Unpacks a ZIP file into a folder that is there until this process ends. */
async function unpacked(zip: string): Promise<string> {
  const root = await mkdtemp(path.join(tmpdir(), 'tabswarm-zip-'))
  process.once('exit', () => rmSync(root, { recursive: true, force: true }))
  exitOnInterrupt()
  for await (const file of unpackZip(zip, await openRangeReader(zip))) {
    const target = path.join(root, file.path)
    await mkdir(path.dirname(target), { recursive: true })
    await writeFile(target, await file.read())
  }
  return root
}

/**
 * Without a listener, Ctrl-C would end the process at once, without the event that removes the
 * unpacked files.
 */
function exitOnInterrupt(): void {
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const)
    process.on(signal, () => {
      // During a run there is another listener, which first saves the run.
      if (process.listenerCount(signal) === 1) process.exit(code)
    })
}

/**
 * Separates images from other files. A file without an image's name is opened, because it may still
 * be one.
 */
async function sorted(
  folder: string,
  files: string[],
): Promise<{ images: string[]; others: string[] }> {
  const unclear = files.filter((file) => !IMAGE_NAME.test(file))
  const are = await areImages(unclear.map((file) => path.join(folder, file)))
  const others = new Set(unclear.filter((_, i) => !are[i]))
  return { images: files.filter((file) => !others.has(file)), others: [...others].sort() }
}

/** @throws LabError `dataset` if no model can learn these classes */
function refuseClasses(folder: string, names: readonly string[], images: readonly string[]): void {
  const complain = (what: string) => new LabError('dataset', `${folder} ${what}`)
  if (names.length === 0)
    throw complain(
      `has no ${images.length > 0 ? 'subfolders with images' : 'images'}; ${EXPECTED}${images.length > 0 ? `. Or ${SAY_CLASSES}` : ''}`,
    )
  if (names.length === 1)
    throw complain(
      `has images of one class only, ${names[0]}; a model needs two to tell apart. If there are several, ${SAY_CLASSES}`,
    )
  if (names.length > MAX_CLASSES)
    throw complain(
      `has ${names.length} subfolders with images; a model can learn ${MAX_CLASSES} classes at most`,
    )
  const long = names.find(({ length }) => length > MAX_CLASS_NAME_LENGTH)
  if (long)
    throw complain(
      `has the subfolder "${long}", whose name has ${long.length} characters; ${MAX_CLASS_NAME_LENGTH} are the most for a class`,
    )
}
