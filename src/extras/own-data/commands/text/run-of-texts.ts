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
import type { PictureClass } from '../../images/image-folder.ts'
import type { Pool } from '../../pipeline/deal.ts'
import {
  CLASSES_FILE,
  type ClassOrder,
  classTable,
  inOrder,
  orderFor,
} from '../images/class-order.ts'
import { refuseOwners, type UserFiles } from '../images/run-of-folder.ts'
import { type Author, readAuthors, WHERE } from './authors.ts'

const TEXTS = modalities.text.user.prefix

/**
 * The error for `--dataset own-texts` without a place. In tabs people add their own texts, but
 * simulated workers need files.
 */
const withoutTexts = new ConfigError([
  { field: '--dataset', message: `expected texts:PATH, ${WHERE}` },
])

/**
 * Reads the texts that `--dataset texts:PATH` names; null for other data sets. In a folder, each
 * file or subfolder is an author, and nobody's texts are divided among workers unless the user
 * chooses another partition. A single file is divided.
 * @param earlier what the run continues
 * @throws LabError `dataset`, ConfigError
 */
export async function runOfTexts(
  flags: Record<string, unknown>,
  earlier: RunStart = {},
): Promise<UserFiles | null> {
  const { dataset } = flags
  if (dataset === 'own-texts') throw withoutTexts
  if (typeof dataset !== 'string' || !dataset.startsWith(TEXTS)) return null
  refuseOwners(flags)
  const { given, readNumber: numberOf } = await readGivenSettings(flags, earlier.run?.saved.config)
  const place = dataset.slice(TEXTS.length)
  const found = await readAuthors(place)
  const { notes } = found
  const order = await orderFor(given.classNames, earlier)
  const partition = given.partition ?? (found.isOneFile ? 'iid' : 'owners')
  const able =
    partition === 'owners'
      ? withEnough(found.authors, numberOf('workers'), order, notes)
      : found.authors
  const authors = order.isOld ? able : ordered(place, able, order)
  const classes = classesOf(authors)
  const all = passagesOf(authors)
  const workers =
    given.workers === undefined && !found.isOneFile
      ? Math.min(authors.length, numberOf('workers'))
      : numberOf('workers')
  const classNames = authors.map(({ name }) => name)
  const load = (config: RunConfig): Pool => {
    if (config.classNames.length !== authors.length) {
      const message = `got ${config.classNames.length} names for ${authors.length} authors: ${joinNames(authors.map(({ name }) => name))}`
      throw new ConfigError([{ field: '--class-names', message }])
    }
    const line = `Authors: ${formatNameList(authors.map(({ name }, i) => (name === config.classNames[i] ? name : `${config.classNames[i]} (${name})`)))}`
    if (!notes.includes(line)) notes.unshift(line)
    return { parts: [all], areShards: false, owners: Uint32Array.from(all.labels) }
  }
  return {
    found: {
      classNames,
      partition,
      workers,
      trainImages: countEpochExamples(all.labels.length, workers, numberOf('batchSize')),
    },
    filesOf: ({ classNames }) => ({ [CLASSES_FILE]: classTable(classes, classNames) }),
    source: { modality: 'text', classNames, count: all.labels.length, ownerCount: 0, notes, load },
  }
}

/** Authors as classes, whose pictures are passages. Only their number counts. */
const classesOf = (authors: readonly Author[]): PictureClass[] =>
  authors.map(({ name, bytes }) => ({
    name,
    folder: name,
    pictures: new Array(bytes / PASSAGE_BYTES),
  }))

/**
 * Sorts authors as people do, or as the run that continues had them.
 * @throws LabError `dataset` if that had others
 */
function ordered(place: string, authors: readonly Author[], order: ClassOrder): Author[] {
  const sorted = classesOf(authors).sort((a, b) => compareNames(a.name, b.name))
  const places = new Map(inOrder(place, sorted, order).map(({ folder }, i) => [folder, i]))
  return authors.toSorted((a, b) => (places.get(a.name) ?? 0) - (places.get(b.name) ?? 0))
}

/** If each author has a worker of their own, leaves out those who have too little text for one. */
function withEnough(
  authors: Author[],
  workers: number,
  { lists: [given] }: ClassOrder,
  notes: string[],
): Author[] {
  const enough = authors.filter(({ bytes }) => bytes >= MIN_EXAMPLES * PASSAGE_BYTES)
  // A run that is repeated has names for those who were not left out, and as many workers.
  const isRepeated = given[0] !== '' && given.length === enough.length
  if (
    (authors.length > workers && !isRepeated) ||
    enough.length === 0 ||
    enough.length === authors.length
  )
    return authors
  const names = authors.flatMap((author) => (enough.includes(author) ? [] : [author.name]))
  notes.push(
    `Left out ${names.join(', ')}, who ${names.length === 1 ? 'has' : 'have'} less than ${MIN_EXAMPLES} passages, about a page of text. Each worker needs so many`,
  )
  return enough
}

/**
 * All passages behind each other, with their authors as labels. The authors' own copies are given
 * up, because there may be gigabytes.
 */
function passagesOf(authors: readonly Author[]): Examples {
  const images = new Uint8Array(authors.reduce((sum, { bytes }) => sum + bytes, 0))
  const labels = new Uint8Array(images.length / PASSAGE_BYTES)
  let end = 0
  for (const [label, { passages, bytes }] of authors.entries()) {
    labels.fill(label, end / PASSAGE_BYTES, (end + bytes) / PASSAGE_BYTES)
    for (const piece of passages.splice(0)) {
      images.set(piece, end)
      end += piece.length
    }
  }
  return { images, labels }
}
