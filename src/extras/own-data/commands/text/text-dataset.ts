/*
 * Handles `--dataset texts:PATH`. Authors play the part of classes, and the examples are passages:
 * tokenized training sequences of fixed length, which `Examples` keeps in its field `images`.
 */

import type { RunStart } from '../../../../cli/extras.ts'
import { readGivenSettings } from '../../../../cli/flags/config-flags.ts'
import {
  ConfigError,
  compareNames,
  countEpochExamples,
  type Examples,
  formatNameList,
  joinNames,
  MIN_EXAMPLES,
  modalities,
  PASSAGE_BYTES,
  type RunConfig,
} from '../../../../engine/index.ts'
import type { ImageClass } from '../../images/image-folder.ts'
import type { ExamplePool } from '../../pipeline/partition-examples.ts'
import {
  CLASSES_FILE,
  type ClassOrder,
  formatClassesCsv,
  readClassOrder,
  sortClasses,
} from '../images/class-order.ts'
import { refuseOwnersFlag, type UserFiles } from '../images/folder-dataset.ts'
import { type Author, readAuthors, TEXT_LOCATION_HELP } from './authors.ts'

const TEXTS_PREFIX = modalities.text.userData.pathPrefix

/**
 * The error for `--dataset own-texts` without a path. In tabs people add their own texts, but
 * simulated workers need files.
 */
const missingTextsError = new ConfigError([
  { field: '--dataset', message: `expected texts:PATH, ${TEXT_LOCATION_HELP}` },
])

/**
 * Reads the texts that `--dataset texts:PATH` names. Returns null for other data sets. In a folder,
 * each file or subfolder is an author, whose texts stay on one worker unless the user chooses
 * another partition. A single file is split IID.
 * @param runStart the checkpoint or model from which the run starts
 * @throws LabError `dataset`, ConfigError
 */
export async function openTextDataset(
  flags: Record<string, unknown>,
  runStart: RunStart = {},
): Promise<UserFiles | null> {
  const { dataset } = flags
  if (dataset === 'own-texts') throw missingTextsError
  if (typeof dataset !== 'string' || !dataset.startsWith(TEXTS_PREFIX)) return null
  refuseOwnersFlag(flags)
  const { given: givenSettings, readNumber } = await readGivenSettings(
    flags,
    runStart.resumedRun?.checkpoint.config,
  )
  const location = dataset.slice(TEXTS_PREFIX.length)
  const listing = await readAuthors(location)
  const { notes } = listing
  const classOrder = await readClassOrder(givenSettings.classNames, runStart)
  const partition = givenSettings.partition ?? (listing.isOneFile ? 'iid' : 'owners')
  const keptAuthors =
    partition === 'owners'
      ? dropSmallAuthors(listing.authors, readNumber('workers'), classOrder, notes)
      : listing.authors
  // A resumed run of an old release keeps that release's order of the authors.
  const authors = classOrder.isLegacyRun
    ? keptAuthors
    : sortAuthors(location, keptAuthors, classOrder)
  const classes = toClasses(authors)
  const examples = concatPassages(authors)
  const workerCount =
    givenSettings.workers === undefined && !listing.isOneFile
      ? Math.min(authors.length, readNumber('workers'))
      : readNumber('workers')
  const classNames = authors.map(({ name }) => name)
  const load = (config: RunConfig): ExamplePool => {
    if (config.classNames.length !== authors.length) {
      const message = `got ${config.classNames.length} names for ${authors.length} authors: ${joinNames(authors.map(({ name }) => name))}`
      throw new ConfigError([{ field: '--class-names', message }])
    }
    const authorsNote = `Authors: ${formatNameList(authors.map(({ name }, i) => (name === config.classNames[i] ? name : `${config.classNames[i]} (${name})`)))}`
    if (!notes.includes(authorsNote)) notes.unshift(authorsNote)
    return { parts: [examples], areShards: false, owners: Uint32Array.from(examples.labels) }
  }
  return {
    derivedSettings: {
      classNames,
      partition,
      workers: workerCount,
      trainImages: countEpochExamples(examples.labels.length, workerCount, readNumber('batchSize')),
    },
    buildRunFiles: ({ classNames }) => ({ [CLASSES_FILE]: formatClassesCsv(classes, classNames) }),
    source: {
      modality: 'text',
      classNames,
      count: examples.labels.length,
      ownerCount: 0,
      notes,
      load,
    },
  }
}

/** Presents authors as classes. Only the length of `positions` is used: the number of passages. */
const toClasses = (authors: readonly Author[]): ImageClass[] =>
  authors.map(({ name, bytes }) => ({
    name,
    folder: name,
    positions: new Array(bytes / PASSAGE_BYTES),
  }))

/**
 * Sorts authors in natural order, or in that of the resumed run.
 * @throws LabError `dataset` if that run had other authors
 */
function sortAuthors(
  location: string,
  authors: readonly Author[],
  classOrder: ClassOrder,
): Author[] {
  const sortedClasses = toClasses(authors).sort((a, b) => compareNames(a.name, b.name))
  const indexByName = new Map(
    sortClasses(location, sortedClasses, classOrder).map(({ folder }, i) => [folder, i]),
  )
  return authors.toSorted((a, b) => (indexByName.get(a.name) ?? 0) - (indexByName.get(b.name) ?? 0))
}

/** If each author has a worker of their own, leaves out those who have too little text for one. */
function dropSmallAuthors(
  authors: Author[],
  workers: number,
  { preferredOrders: [givenNames] }: ClassOrder,
  notes: string[],
): Author[] {
  const largeAuthors = authors.filter(({ bytes }) => bytes >= MIN_EXAMPLES * PASSAGE_BYTES)
  // A run that repeats an earlier one names only the authors who were kept, and has a worker for
  // each of them.
  const isRepeated = givenNames[0] !== '' && givenNames.length === largeAuthors.length
  if (
    (authors.length > workers && !isRepeated) ||
    largeAuthors.length === 0 ||
    largeAuthors.length === authors.length
  )
    return authors
  const droppedNames = authors.flatMap((author) =>
    largeAuthors.includes(author) ? [] : [author.name],
  )
  notes.push(
    `Left out ${droppedNames.join(', ')}, who ${droppedNames.length === 1 ? 'has' : 'have'} less than ${MIN_EXAMPLES} passages, about a page of text. Each worker needs so many`,
  )
  return largeAuthors
}

/**
 * Concatenates all passages, with their authors as labels. It empties the authors' own arrays,
 * because there may be gigabytes.
 */
function concatPassages(authors: readonly Author[]): Examples {
  const images = new Uint8Array(authors.reduce((sum, { bytes }) => sum + bytes, 0))
  const labels = new Uint8Array(images.length / PASSAGE_BYTES)
  let writtenBytes = 0
  for (const [label, { passages, bytes }] of authors.entries()) {
    labels.fill(label, writtenBytes / PASSAGE_BYTES, (writtenBytes + bytes) / PASSAGE_BYTES)
    for (const chunk of passages.splice(0)) {
      images.set(chunk, writtenBytes)
      writtenBytes += chunk.length
    }
  }
  return { images, labels }
}
