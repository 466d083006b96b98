/*
 * Lists the images of `--dataset folder:PATH` with their classes and owners. PATH is a folder, a
 * ZIP file, or a "packed" file that holds many images, such as .npz. An owner is a federated
 * client: a person or site whose images stay together on one worker.
 */

import { rmSync, statSync } from 'node:fs'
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
  describeNameClash,
  findClassesInOwnerFolders,
  findSplit,
  type LeftOutFile,
} from '../../images/image-folder.ts'
import { findClasses, isPossibleLabelFile, type SideFile } from '../../images/image-labels.ts'
import { isPackedImageFile } from '../../images/packed/index.ts'
import { type ClassOrder, sortClasses } from './class-order.ts'
import type { ImageListing } from './image-listing.ts'
import { listFiles } from './list-files.ts'
import { listPackedImages } from './list-packed.ts'
import { mergeSimilarOwners, type Owner, readOwners } from './owners.ts'
import { detectImageFiles } from './read-images.ts'

const OWNERS_FILE = 'owners.csv'
const CLASSES_ADVICE =
  'put each into a folder of its own, or add a table labels.csv with the columns file and label'
const EXPECTED_INPUT =
  'expected a folder or ZIP file with one subfolder of images for each class, or images as .npz, Parquet, .mat or the JSON of LEAF'
/** A generous limit for files with labels. ImageNet's words.txt has 3 MB. */
const MAX_TABLE_BYTES = 100_000_000
/** Files with these names count as images until they are read. */
const IMAGE_NAME_PATTERN = /\.(?:jpe?g|jfif|png|webp|gif|avif|tiff?|svg|bmp|hei[cf])$/i

interface ListingOptions {
  /** A model needs two classes to learn, but can be tested on one. */
  minClasses: 1 | 2
  /**
   * the value of --owners: the path of a table of owners, or the name of a column in packed files
   */
  ownersFlag?: string
  /**
   * Whether the partition is `owners`, which distributes the owners over the workers. Then, without
   * a table, each owner has a folder. With other partitions, each owner is one worker.
   */
  isPartitionedByOwner: boolean
  /**
   * Whether the partition is `own-indices`, in which the user lists each worker's examples. Owners
   * are then not needed, but may still have a folder each.
   */
  hasOwnIndices: boolean
}

/**
 * Finds the classes, images and owners, without decoding the images.
 * @throws LabError `dataset`
 */
export async function listImageFolder(
  folder: string,
  { ownersFlag, isPartitionedByOwner, hasOwnIndices, minClasses }: ListingOptions,
  classOrder: ClassOrder,
): Promise<ImageListing> {
  const throwUnreadable = (error: Error) => {
    throw error instanceof LabError
      ? error
      : new LabError('dataset', `${folder} cannot be read (${error.message}); ${EXPECTED_INPUT}`)
  }
  const isFile = (await stat(folder).catch(throwUnreadable)).isFile()
  const openFile = async (directory: string, file: string) => ({
    path: file,
    content: await openRangeReader(path.join(directory, file)),
  })
  const isPackedFile = (directory: string, file: string) =>
    openFile(directory, file).then(isPackedImageFile).catch(throwUnreadable)
  const listPackedFiles = async (
    directory: string,
    packedFiles: string[],
    leftOut: LeftOutFile[],
  ) => {
    const files = await Promise.all(packedFiles.map((file) => openFile(directory, file)))
    return {
      ...(await listPackedImages(
        folder,
        files,
        { ownersColumn: ownersFlag, areFilesOwners: isPartitionedByOwner, minClasses },
        classOrder,
      )),
      leftOut,
    }
  }
  const parentDirectory = path.dirname(folder)
  const name = path.basename(folder)
  if (isFile && (await isPackedFile(parentDirectory, name)))
    return listPackedFiles(parentDirectory, [name], [])
  // `folder` is the path that the user has named, and `directory` is where its files can be read.
  const directory = isFile ? await unpackToTemporaryFolder(folder).catch(throwUnreadable) : folder
  const fileList = await listFiles(directory).catch(throwUnreadable)
  const { images: imagePaths, others: otherFiles } = await separateImages(directory, fileList.files)
  const hasOwnerFolders =
    isPartitionedByOwner &&
    ownersFlag === undefined &&
    !otherFiles.some((file) => path.posix.basename(file) === OWNERS_FILE)
  const classSearch = hasOwnerFolders
    ? Promise.resolve(findClassesInOwnerFolders(imagePaths))
    : findClasses(imagePaths, await listSideFiles(folder, directory, otherFiles)).catch(
        (error) =>
          (hasOwnIndices && findClassesInOwnerFolders(imagePaths)) || Promise.reject(error),
      )
  // Packed files are used only if the single images have fewer than two classes. Those images are
  // then no data set, but perhaps the figures of a README.
  if (((await classSearch.catch(() => null))?.classes.length ?? 0) < 2) {
    const packedFiles = new Set<string>()
    for (const file of otherFiles) if (await isPackedFile(directory, file)) packedFiles.add(file)
    const unusedFiles = [
      ...otherFiles
        .filter((file) => !packedFiles.has(file))
        .map((file): LeftOutFile => ({ file, reason: 'no image' })),
      ...imagePaths.map((file): LeftOutFile => ({ file, reason: 'no label' })),
    ]
    if (packedFiles.size > 0)
      return listPackedFiles(directory, [...packedFiles], [...fileList.leftOut, ...unusedFiles])
  }
  const foundClasses = await classSearch
  if (!foundClasses)
    throw new LabError(
      'dataset',
      `${folder} does not say who owns which image; expected a folder for each owner, with one subfolder for each class, or the table ${OWNERS_FILE}`,
    )
  const { base: baseFolder, hasFolders, unclassifiedPositions, labelFiles = [] } = foundClasses
  const classes = sortClasses(folder, foundClasses.classes, classOrder)
  const classNames = classes.map(({ name }) => name)
  checkClasses(folder, classNames, imagePaths, minClasses)

  const toRelativePath = (file: string) =>
    baseFolder === '' ? file : file.slice(baseFolder.length + 1)
  const files = classes.flatMap(({ positions }) =>
    positions.map((position) => toRelativePath(imagePaths[position])),
  )
  const ownersTable =
    ownersFlag ??
    [baseFolder, '']
      .map((part) => path.posix.join(part, OWNERS_FILE))
      .find((file) => otherFiles.includes(file))
  const maxOwners = isPartitionedByOwner || hasOwnIndices ? files.length : MAX_WORKERS
  let listedOwners: Owner[] | null = null
  if (hasOwnerFolders) listedOwners = findOwnersByFolder(files)
  else if (ownersTable)
    listedOwners = await readOwners(
      ownersFlag ?? path.join(directory, ownersTable),
      files,
      maxOwners,
    )
  const classNameClash = describeNameClash(classNames)
  // A resumed legacy run must keep its workers, so owners with similar names are not merged in it.
  const ownerNameClash = describeNameClash(
    classOrder.isLegacyRun ? (listedOwners?.map(({ name }) => name) ?? []) : [],
    'owners',
  )
  const { owners, notes: ownerMergeNotes } =
    listedOwners && !classOrder.isLegacyRun
      ? mergeSimilarOwners(listedOwners)
      : { owners: listedOwners, notes: [] }
  return {
    folder,
    base: baseFolder,
    classes,
    hasFolders,
    files,
    sources: files.map((file) => path.join(directory, baseFolder, file)),
    labels: Uint8Array.from(classes.flatMap(({ positions }, label) => positions.map(() => label))),
    splits: classes.flatMap(({ positions }) =>
      positions.map((position) => findSplit(imagePaths[position], position, foundClasses)),
    ),
    owners,
    leftOut: [
      ...fileList.leftOut,
      ...otherFiles.flatMap((file): LeftOutFile[] =>
        file === ownersTable || labelFiles.includes(file) ? [] : [{ file, reason: 'no image' }],
      ),
      ...unclassifiedPositions.map(
        (position): LeftOutFile => ({
          file: imagePaths[position],
          reason: hasFolders ? 'no class' : 'no label',
        }),
      ),
    ],
    notes: [
      ...(foundClasses.notes ?? []),
      ...(classNameClash === null ? [] : [`${classNameClash}; they stay two classes`]),
      ...ownerMergeNotes,
      ...(ownerNameClash === null
        ? []
        : [`${ownerNameClash}; this run began with two, and keeps them`]),
    ],
  }
}

/**
 * Returns the files that may hold labels: in the folder or ZIP file, and next to it, as `train.csv`
 * is next to `train`.
 */
async function listSideFiles(
  folder: string,
  directory: string,
  otherFiles: readonly string[],
): Promise<SideFile[]> {
  const parentDirectory = path.dirname(path.resolve(folder))
  const siblingFiles = (await readdir(parentDirectory).catch(() => [])).sort()
  const candidates = [
    ...otherFiles.map((file) => ({ file, source: path.join(directory, file) })),
    ...siblingFiles.map((file) => ({
      file: `../${file}`,
      source: path.join(parentDirectory, file),
    })),
  ]
  return candidates
    .filter(({ file }) => isPossibleLabelFile(file))
    .map(({ file, source }) => ({
      file,
      // A broken link has no size, and fails only if it is read.
      bytes: statSync(source, { throwIfNoEntry: false })?.size ?? 0,
      text: () => readTextFile(source, MAX_TABLE_BYTES),
    }))
}

/** Takes the outermost folder of each file for its owner. Owners are sorted by name. */
function findOwnersByFolder(files: readonly string[]): Owner[] {
  const owners = new Map<string, Owner>()
  for (const [position, file] of files.entries()) {
    const name = file.slice(0, file.indexOf('/'))
    const owner = owners.get(name) ?? { name, positions: [] }
    owner.positions.push(position)
    owners.set(name, owner)
  }
  return [...owners.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Unpacks a ZIP file into a folder that is there until this process ends. */
async function unpackToTemporaryFolder(zipPath: string): Promise<string> {
  const root = await mkdtemp(path.join(tmpdir(), 'tabswarm-zip-'))
  process.once('exit', () => rmSync(root, { recursive: true, force: true }))
  exitOnInterrupt()
  for await (const file of unpackZip(zipPath, await openRangeReader(zipPath))) {
    const target = path.join(root, file.path)
    await mkdir(path.dirname(target), { recursive: true })
    await writeFile(target, await file.read())
  }
  return root
}

/**
 * Makes Ctrl-C exit in the regular way. Without a listener, it would end the process without the
 * `exit` event, which removes the unpacked files.
 */
function exitOnInterrupt(): void {
  const exitCodes = { SIGINT: 130, SIGTERM: 143 }
  for (const [signal, code] of Object.entries(exitCodes))
    process.on(signal, () => {
      // During a run there is another listener, which first saves the run.
      if (process.listenerCount(signal) === 1) process.exit(code)
    })
}

/**
 * Separates images from other files. A file without an image's name is opened, because it may still
 * be one.
 */
export async function separateImages(
  folder: string,
  files: string[],
): Promise<{ images: string[]; others: string[] }> {
  const unclearFiles = files.filter((file) => !IMAGE_NAME_PATTERN.test(file))
  const isImage = await detectImageFiles(unclearFiles.map((file) => path.join(folder, file)))
  const otherFiles = new Set(unclearFiles.filter((_, i) => !isImage[i]))
  return { images: files.filter((file) => !otherFiles.has(file)), others: [...otherFiles].sort() }
}

/** @throws LabError `dataset` if no model can learn these classes */
function checkClasses(
  folder: string,
  names: readonly string[],
  images: readonly string[],
  minClasses: number,
): void {
  const createError = (problem: string) => new LabError('dataset', `${folder} ${problem}`)
  if (names.length === 0)
    throw createError(
      `has no ${images.length > 0 ? 'subfolders with images' : 'images'}; ${EXPECTED_INPUT}${images.length > 0 ? `. Or ${CLASSES_ADVICE}` : ''}`,
    )
  if (names.length < minClasses)
    throw createError(
      `has images of one class only, ${names[0]}; a model needs two to tell apart. If there are several, ${CLASSES_ADVICE}`,
    )
  if (names.length > MAX_CLASSES)
    throw createError(
      `has ${names.length} subfolders with images; a model can learn ${MAX_CLASSES} classes at most`,
    )
  const overlongName = names.find(({ length }) => length > MAX_CLASS_NAME_LENGTH)
  if (overlongName)
    throw createError(
      `has the subfolder "${overlongName}", whose name has ${overlongName.length} characters; ${MAX_CLASS_NAME_LENGTH} are the most for a class`,
    )
}
