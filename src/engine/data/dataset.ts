/*
 * The types that describe a data set, from its published files to the prepared form that workers
 * read. Examples of every modality are stored as images of bytes: a passage of text or a row of a
 * table is an image of height 1.
 */

export type ImageShape = [height: number, width: number, channels: number]

export const countImageBytes = ([height, width, channels]: ImageShape) => height * width * channels

/** The side lengths, in pixels, at which the app stores a user's own images. CIFAR-10 has 32. */
export const ownImageSizes = [32, 64] as const

/**
 * What models must know about images: their shape, and the mean and standard deviation of each
 * channel, with pixels scaled to [0, 1].
 */
export interface ImageFormat {
  /**
   * `text` for passages of text (passages.ts), `rows` for feature vectors (rows.ts). Absent for
   * images.
   */
  kind?: 'text' | 'rows'
  imageShape: ImageShape
  mean: number[]
  std: number[]
  /**
   * False if a horizontal flip may change an image's class, as with digits. Augmentation then never
   * flips.
   */
  canFlip?: boolean
}

/** The normalization with which most pretrained models were trained. */
export const imagenetNormalization = { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }

/**
 * The names of the data sets in which each worker has private local data: images, texts or a table.
 */
export const ownDatasets = ['own', 'own-texts', 'own-table'] as const

/** Returns the plural noun by which messages to the user call the examples of a data set. */
export const getExampleNoun = ({ kind }: Pick<ImageFormat, 'kind'>): string =>
  kind === 'text' ? 'passages' : (kind ?? 'images')

/** A file that can be downloaded, with its checksum and size. */
export interface PublishedFile {
  fileName: string
  url: string
  /** Other addresses of the same file, in the order in which they are tried. */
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
interface OfficialOrder {
  /** The hash of each training file's labels, one byte for each image. */
  labelsSha256: string[]
  /** The `orderChecksum` that a run reports for a complete copy in this order. */
  checksum: number
}

/** The description of a published data set, independent of its file format. */
export interface PublishedDataset extends ImageFormat {
  name: string
  title: string
  classNames: string[]
  /** The authors and the license, shown to everybody who sees the data set. */
  credit: string
  /** The official file names. */
  trainFiles: string[]
  testFiles: string[]
  /**
   * The usual names of the folder with these files. The suffix `-part` marks a subset of the data.
   */
  folders: string[]
  /**
   * The official file that also has each image's owner, such as its writer. Absent if there is
   * none.
   */
  ownersFile?: string
  /** The archive with all official files. */
  archive?: PublishedFile & { hasOtherDatasets?: boolean }
  python?: PythonVersion
  huggingFace?: HuggingFaceVersion
  /** Absent if no copies in another order are known. */
  officialOrder?: OfficialOrder
  /** The files to download. */
  downloads: PublishedFile[]
}

/** The content of an official file, and the name to show for it in messages. */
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
export interface ImageRecords {
  count: number
  getLabel(record: number): number
  /**
   * Returns any number that identifies the image's owner, such as its writer. Absent if unknown.
   */
  getOwner?(record: number): number
  /** Writes an image into `target` from `offset` on, in the order height, width, channel. */
  copyImage(record: number, target: Uint8Array, offset: number): void
}

/** The layout of a file that is stored in separately compressed blocks; see blocks.ts. */
export interface BlockLayout {
  /** The uncompressed length of a block. The last one may be shorter. */
  blockBytes: number
  /** The compressed length of each block. */
  stored: number[]
}

/** The contents of `manifest.json` in a prepared data set. */
export interface DatasetManifest extends ImageFormat {
  schema: 'tabswarm/dataset/1'
  name: string
  title: string
  classes: number
  classNames: string[]
  /** The number of images of each class in `train.bin`, which is sorted by class. */
  trainClassCounts: number[]
  testRecords: number
  /**
   * The number of people, such as writers, to whom the training images belong. Absent if unknown.
   */
  owners?: number
  /** The origin of the records, shown to the user. */
  source: string
  /** Longer files are stored in parts of this size. Absent: all files are in one piece. */
  partBytes?: number
  /** The files that are stored in compressed blocks, by name. */
  blocks?: Record<string, BlockLayout>
}

/**
 * A prepared data set. It is read in pieces, so that a worker fetches only its shard. Images are
 * rows of bytes in the order height, width, channel. Training images are sorted by class and,
 * within a class, by original record number; test images are in their original order.
 */
export interface Dataset {
  readonly manifest: DatasetManifest
  /** True if random access is about as fast as from memory. */
  readonly isOnDisk?: boolean
  /** Reads each training image's index in the official files. They ascend within each class. */
  trainRecords(): Promise<Uint32Array>
  /** Reads each training image's owner, from 0 to `manifest.owners` - 1. Absent if unknown. */
  trainOwners?(): Promise<Uint32Array>
  /** Reads images [start, start + count) of the training file, which is sorted by class. */
  trainImages(start: number, count: number): Promise<Uint8Array>
  /**
   * Reads images [start, start + count) of a second training file, which is sorted by owner (see
   * owners.ts). Absent if the owners are unknown, or if random access is cheap anyway.
   */
  trainImagesByOwner?(start: number, count: number): Promise<Uint8Array>
  testLabels(): Promise<Uint8Array>
  /** Reads the first `count` test images. */
  testImages(count: number): Promise<Uint8Array>
}

/** Opens data sets by name. Rejects with a message for the user if one is missing. */
export type OpenDataset = (name: string) => Promise<Dataset>
