/* People can bring pictures, texts or tables of their own to a run. Here these are checked, and divided into those to learn from and those to test with. */

import { LabError } from '../errors.ts'
import { randomStream, shuffle } from '../random.ts'
import type { RunConfig } from '../settings/index.ts'
import { imageBytes, recordsIn } from './dataset.ts'
import { type ImagesChoice, shownImagesOf } from './images-of-run.ts'
import { partitionByOwner } from './owners.ts'
import { partition } from './partition.ts'
import { imagesAt, type LabeledImages } from './shard.ts'

/** The smallest number of pictures that a worker must bring. */
export const MIN_PICTURES = 5
/** The smallest number of passages of text: about a page. */
export const MIN_PASSAGES = 5
/** Share of the pictures of each class that is only used to evaluate. */
const SET_ASIDE = 1 / 5

/** What a run expects of the data that workers bring. A passage of text is an image, as in passages.ts. */
function expectedOf(config: ImagesChoice) {
  const { classNames, kind, imageShape } = shownImagesOf(config)
  return {
    classes: classNames.length,
    hasText: kind === 'text',
    bytes: imageBytes(imageShape),
    fewest: kind === 'text' ? MIN_PASSAGES : MIN_PICTURES,
    things: recordsIn({ kind }),
  }
}

/** Counts the pictures of each class. */
export function classCountsOf(labels: Uint8Array, classes: number): number[] {
  const counts = new Array<number>(classes).fill(0)
  for (const label of labels) counts[label]++
  return counts
}

type SplitChoice = ImagesChoice & Pick<RunConfig, 'seed' | 'testImages' | 'workers'>

/** Returns the positions of what a worker only evaluates on. */
export function setAside(labels: Uint8Array, config: SplitChoice, rank: number): Set<number> {
  const { classes, hasText } = expectedOf(config)
  const { length } = labels
  const most = hasText ? config.testImages / config.workers : length
  const share = Math.min(SET_ASIDE, most / length)
  const counts = classCountsOf(labels, classes)
  const left = counts.map((count) => Math.round(count * share))
  // With only one or two pictures of every class, a fifth rounds to none.
  if (!left.some((count) => count > 0)) left[counts.indexOf(Math.max(...counts))] = 1
  // A table keeps the same rows aside in every place of a run, so that its owner can compare models on them.
  const order = shuffle([...labels.keys()], randomStream(config.seed, 'set aside', config.dataset === 'own-table' ? 0 : rank))
  return new Set(order.filter((position) => left[labels[position]]-- > 0))
}

/**
 * Splits a worker's own pictures or passages into those to learn from and those to evaluate on, which are a fifth of each class. Of passages, all workers
 * together set no more than `testImages` aside, because a long text would take longer to evaluate than to learn.
 * @throws LabError `dataset` if there are none, too few, or some of unknown classes
 */
export function splitOwnPictures(
  pictures: LabeledImages | undefined,
  config: SplitChoice,
  rank: number,
): { shard: LabeledImages; test: LabeledImages } {
  const { images, labels } = pictures ?? { images: new Uint8Array(), labels: new Uint8Array() }
  const { classes, bytes, fewest, things } = expectedOf(config)
  const { length } = labels
  if (length < fewest)
    throw new LabError('dataset', `there are ${length || 'no'} ${things} to learn from; each worker needs at least ${fewest} of its own`)
  const unknown = labels.find((label) => label >= classes)
  if (unknown !== undefined) throw new LabError('dataset', `there are ${things} of class ${unknown}; allowed: 0 to ${classes - 1}`)
  if (images.length !== length * bytes)
    throw new LabError('dataset', `there are ${images.length} bytes for ${length} ${things}; expected ${bytes} for each`)

  const isAside = setAside(labels, config, rank)
  const split = (aside: boolean) =>
    imagesAt(
      { ...pictures, images, labels },
      [...labels.keys()].filter((position) => isAside.has(position) === aside),
    )
  return { shard: split(false), test: split(true) }
}

/**
 * Divides own pictures or passages among simulated workers, as the configuration says. Only the remainder of an uneven division is left out.
 * @param owners the owner of each picture, if that is known
 * @throws LabError `dataset` if there are too few pictures, or `partition` if they should be divided by owners that nobody knows
 */
export const dealPictures = (pictures: LabeledImages, config: RunConfig, owners?: Uint32Array): LabeledImages[] =>
  dealtPositions(pictures.labels, config, owners).map((positions) => imagesAt(pictures, positions))

/** Returns the positions of what `dealPictures` gives each worker. */
export function dealtPositions(labels: Uint8Array, config: RunConfig, owners?: Uint32Array): number[][] {
  const { workers, partition: scheme, seed } = config
  const { classes, fewest, things } = expectedOf(config)
  const total = labels.length
  if (total < fewest * workers)
    throw new LabError(
      'dataset',
      `${total} ${things} are too few for ${workers} workers, of which each needs ${fewest}. Add ${things}, or take fewer workers`,
    )
  const ofClass = Array.from({ length: classes }, (_, label) => [...labels.keys()].filter((position) => labels[position] === label))
  const { pieces, counts } =
    scheme === 'owners'
      ? partitionByOwner(
          ofClass.map((own) => Uint32Array.from(own, (position) => ownerAt(position, owners))),
          { workers, seed, records: things },
        )
      : partition({ ...config, classCounts: ofClass.map(({ length }) => length), scheme, records: things })
  const dealt = pieces.map((own) => own.flatMap((piece) => ofClass[piece.class].slice(piece.start, piece.start + piece.count)))
  // All pictures of a rare class can be in the remainder, so one worker gets them.
  for (const [label, own] of ofClass.entries())
    if (own.length > 0 && counts.every((row) => row[label] === 0)) dealt[label % workers].push(...own)
  const least = Math.min(...dealt.map(({ length }) => length))
  if (least < fewest)
    throw new LabError(
      'dataset',
      `partition: with ${scheme}, a worker would get ${least} of the ${total} ${things}, and each needs ${fewest}. Take fewer workers, shards that differ less, or another seed`,
    )
  return dealt
}

function ownerAt(position: number, owners: Uint32Array | undefined): number {
  if (!owners) throw new LabError('partition', 'partition: got owners, but nothing says whose these images are; choose another')
  return owners[position]
}

/**
 * Returns a sentence about the classes of which no worker has pictures, or null if there are none. Of text, models learn no classes, so nothing is
 * missing there.
 */
export function missingClass(
  { dataset, classNames }: Pick<RunConfig, 'dataset' | 'classNames'>,
  shards: readonly number[][],
): string | null {
  if (dataset !== 'own') return null
  const missing = classNames.filter((_, label) => shards.every((counts) => counts[label] === 0))
  return missing.length === 0 ? null : `Nobody has images of ${missing.join(', ')}. Add some, or leave the class out.`
}
