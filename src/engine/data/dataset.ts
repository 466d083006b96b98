/*
 * What a data set is: images with labels, and a description of their format. Whatever it was made
 * from, everything else sees only this.
 */

import type { Blocks } from './blocks.ts'

/** The number of pixels from top to bottom and from left to right, and the number of channels. */
export type ImageShape = [height: number, width: number, channels: number]

export const imageBytes = ([height, width, channels]: ImageShape) => height * width * channels

/** Widths and heights in which a page keeps own pictures. The first is that of CIFAR-10. */
export const pictureSizes = [32, 64] as const

/**
 * What models must know about images: their shape, and the mean and standard deviation of each
 * channel, with pixels scaled to [0, 1].
 */
export interface ImageFormat {
  /**
   * `text`: the records are passages of text, see passages.ts; `rows`: rows of numbers, see
   * rows.ts; absent: images
   */
  kind?: 'text' | 'rows'
  imageShape: ImageShape
  mean: number[]
  std: number[]
  /**
   * false if a mirrored image may no longer belong to its class, as with digits; such images are
   * never mirrored to learn from
   */
  canFlip?: boolean
}

/** The normalization with which most pretrained models have learned. */
export const imagenetColors = { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }

/**
 * Data sets that nobody prepares: each worker brings its own pictures, texts or table, and keeps
 * them to itself.
 */
export const ownDatasets = ['own', 'own-texts', 'own-table'] as const

/** What messages to the user call the records of a data set. */
export const recordsIn = ({ kind }: Pick<ImageFormat, 'kind'>): string =>
  kind === 'text' ? 'passages' : (kind ?? 'images')

/** A file that can be downloaded, with what proves that it came whole. */
export interface PublishedFile {
  fileName: string
  url: string
  /** other addresses of the same bytes, in the order in which they are tried */
  mirrors?: string[]
  sha256: string
  bytes: number
}

/**
 * The same data set as pickles, which is what torchvision and Keras download. The lab reads it, but
 * never downloads it.
 */
export interface PythonVersion {
  folder: string
  archive: Omit<PublishedFile, 'url'>
}

/**
 * The same images as Parquet files on Hugging Face. Their rows have another order than the official
 * records; see official-order.ts.
 */
export interface HuggingFaceVersion {
  repository: string
  train: PublishedFile
  test: PublishedFile
}

/** How to recognize the official order of the training images. */
export interface OfficialOrder {
  /** of each training file's labels, one byte for each image */
  labelsSha256: string[]
  /** the `orderChecksum` of a whole copy in this order */
  checksum: number
}

/** What is known of a data set that others have published, whatever its files look like. */
export interface PublishedSet extends ImageFormat {
  name: string
  title: string
  classNames: string[]
  /** who made it and how it may be used, for everybody who sees the data set */
  credit: string
  /** the official names of its files */
  trainFiles: string[]
  testFiles: string[]
  /**
   * usual names of the folder that has these files; `-part` after the name marks a part of the data
   */
  folders: string[]
  /** the name of the official file that also says whose each image is; absent if there is none */
  ownersFile?: string
  /** what all files are packed into; `hasOthers` if those of other data sets are in it too */
  archive?: PublishedFile & { hasOthers?: boolean }
  python?: PythonVersion
  huggingFace?: HuggingFaceVersion
  /** absent if no copies in another order are known */
  officialOrder?: OfficialOrder
  /** what to download */
  downloads: PublishedFile[]
}

/** An official file, with the name that messages to the user have for it. */
export interface NamedBytes {
  name: string
  bytes: Uint8Array
}

/** The official files of a data set, each list in the order of `trainFiles` and `testFiles`. */
export interface OfficialFiles {
  train: NamedBytes[]
  test: NamedBytes[]
}

/** Images with their labels, read from official files. */
export interface Records {
  count: number
  labelOf(record: number): number
  /** any number that stands for the person whose image it is; absent if nobody knows */
  ownerOf?(record: number): number
  /** Writes an image into `target` from `offset` on, in the order height, width, channel. */
  copyImage(record: number, target: Uint8Array, offset: number): void
}

/** The contents of `manifest.json` in a prepared data set. */
export interface DatasetManifest extends ImageFormat {
  schema: 'tabswarm/dataset/1'
  name: string
  title: string
  classes: number
  classNames: string[]
  /** number of images of each class in `train.bin`, which is sorted by class */
  trainClassCounts: number[]
  testRecords: number
  /** how many people the training images belong to; absent if nobody knows */
  owners?: number
  /** origin of the records, shown to the user */
  source: string
  /** Longer files are stored in parts of this size. Absent: all files are in one piece. */
  partBytes?: number
  /** files that are stored in compressed blocks, by name; see blocks.ts */
  blocks?: Record<string, Blocks>
}

/**
 * A prepared data set. It is read in pieces, so that a worker fetches only its shard. Images are
 * rows of bytes in the order height, width, channel. Training images are sorted by class and,
 * within a class, by original record number; test images are in their original order.
 */
export interface Dataset {
  readonly manifest: DatasetManifest
  /** whether a few images can be read at any time, about as quickly as from memory */
  readonly isOnDisk?: boolean
  /** original record number of each training image, ascending within each class */
  trainRecords(): Promise<Uint32Array>
  /** owner of each training image, from 0 to `manifest.owners` - 1; absent if nobody knows */
  trainOwners?(): Promise<Uint32Array>
  /** images [start, start + count) of the class-sorted training file */
  trainImages(start: number, count: number): Promise<Uint8Array>
  /**
   * Images [start, start + count) of another file, in which those of an owner follow each other;
   * see placesByOwner. Absent if the owners are unknown, and where single images can be had as
   * easily as many.
   */
  trainImagesByOwner?(start: number, count: number): Promise<Uint8Array>
  testLabels(): Promise<Uint8Array>
  /** the first `count` test images */
  testImages(count: number): Promise<Uint8Array>
}

/** Opens data sets by name. Rejects with a message for the user if one is missing. */
export type OpenDataset = (name: string) => Promise<Dataset>
