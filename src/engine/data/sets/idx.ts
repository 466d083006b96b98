/*
 * MNIST and Fashion-MNIST, and how to read IDX files, as http://yann.lecun.com/exdb/mnist/
 * describes them: two zero bytes, the type of the numbers (8: unsigned bytes), how many dimensions
 * there are, the length of each as four bytes, most significant first, and then the numbers.
 */

import { LabError } from '../../base/errors.ts'
import { randomStream, shuffle } from '../../base/random.ts'
import { imageBytes, type NamedBytes, type PublishedSet, type Records } from '../dataset.ts'
import { baseName, type FileFormat, readSeparate, type Split } from './file-format.ts'

/**
 * What is needed to recognize and read a data set in IDX files: one of images and one of labels,
 * for training and again for testing.
 */
export interface IdxFormat extends PublishedSet {
  /** number of images in the official files */
  imageCounts: { train: number; test: number }
  /**
   * How many images of each class the official files have. This tells data sets apart whose files
   * share their names and sizes.
   */
  classCounts?: { train: number[]; test: number[] }
  /** the label of the first class; absent: 0 */
  firstLabel?: number
  /** whether the files have the pixels of an image column by column */
  isTransposed?: boolean
}

const files = {
  trainFiles: ['train-images-idx3-ubyte', 'train-labels-idx1-ubyte'],
  testFiles: ['t10k-images-idx3-ubyte', 't10k-labels-idx1-ubyte'],
  imageCounts: { train: 60_000, test: 10_000 },
}

export const mnistFormats: Record<
  'mnist' | 'fashion-mnist',
  IdxFormat & Required<Pick<IdxFormat, 'classCounts'>>
> = {
  mnist: {
    name: 'mnist',
    title: 'MNIST',
    credit: 'by Yann LeCun, Corinna Cortes and Christopher J.C. Burges, CC BY-SA 3.0',
    classNames: ['0', '1', '2', '3', '4', '5', '6', '7', '8', '9'],
    imageShape: [28, 28, 1],
    mean: [0.1307],
    std: [0.3081],
    canFlip: false,
    ...files,
    classCounts: {
      train: [5_923, 6_742, 5_958, 6_131, 5_842, 5_421, 5_918, 6_265, 5_851, 5_949],
      test: [980, 1_135, 1_032, 1_010, 982, 892, 958, 1_028, 974, 1_009],
    },
    folders: ['mnist', 'MNIST/raw'],
    // TensorFlow Datasets gets them from here, and lists these sizes and SHA-256
    // (url_checksums/mnist.txt).
    downloads: [
      mnistFile(
        'train-images-idx3-ubyte.gz',
        9_912_422,
        '440fcabf73cc546fa21475e81ea370265605f56be210a4024d2ca8f203523609',
      ),
      mnistFile(
        'train-labels-idx1-ubyte.gz',
        28_881,
        '3552534a0a558bbed6aed32b30c495cca23d567ec52cac8be1a0730e8010255c',
      ),
      mnistFile(
        't10k-images-idx3-ubyte.gz',
        1_648_877,
        '8d422c7b0a1c1c79245a5bcf07fe86e33eeafee792b84584aec276f5a2dbc4e6',
      ),
      mnistFile(
        't10k-labels-idx1-ubyte.gz',
        4_542,
        'f7ae60f92e00ec6debd23a6088c31dbd2371eca3ffa0defaefb259924204aec6',
      ),
    ],
  },
  // Described at https://github.com/zalandoresearch/fashion-mnist, with these addresses. The sizes
  // and SHA-256 are those that TensorFlow Datasets lists for them
  // (url_checksums/fashion_mnist.txt).
  'fashion-mnist': {
    name: 'fashion-mnist',
    title: 'Fashion-MNIST',
    credit: 'by Han Xiao, Kashif Rasul and Roland Vollgraf, © 2017 Zalando SE, MIT license',
    classNames: [
      'T-shirt/top',
      'Trouser',
      'Pullover',
      'Dress',
      'Coat',
      'Sandal',
      'Shirt',
      'Sneaker',
      'Bag',
      'Ankle boot',
    ],
    imageShape: [28, 28, 1],
    mean: [0.286],
    std: [0.353],
    ...files,
    classCounts: { train: new Array(10).fill(6_000), test: new Array(10).fill(1_000) },
    folders: ['fashion-mnist', 'FashionMNIST/raw'],
    downloads: [
      fashionFile(
        'train-images-idx3-ubyte.gz',
        26_421_880,
        '3aede38d61863908ad78613f6a32ed271626dd12800ba2636569512369268a84',
      ),
      fashionFile(
        'train-labels-idx1-ubyte.gz',
        29_515,
        'a04f17134ac03560a47e3764e11b92fc97de4d1bfaf8ba1a3aa29af54cc90845',
      ),
      fashionFile(
        't10k-images-idx3-ubyte.gz',
        4_422_102,
        '346e55b948d973a97e58d2351dde16a484bd415d4595297633bb08f03db6a073',
      ),
      fashionFile(
        't10k-labels-idx1-ubyte.gz',
        5_148,
        '67da17c76eaffca5446c3361aaab5c3cd6d1c2608764d35dfb1850b086bf8dd5',
      ),
    ],
  },
}

function mnistFile(fileName: string, bytes: number, sha256: string) {
  return {
    fileName,
    url: `https://storage.googleapis.com/cvdf-datasets/mnist/${fileName}`,
    sha256,
    bytes,
  }
}

function fashionFile(fileName: string, bytes: number, sha256: string) {
  return {
    fileName,
    url: `http://fashion-mnist.s3-website.eu-central-1.amazonaws.com/${fileName}`,
    sha256,
    bytes,
  }
}

export const idx: FileFormat<IdxFormat> = {
  sets: mnistFormats,
  async recognize(files) {
    if (!idx.officialName(files[0].name)) return
    const { train } = await readSeparate(
      idx,
      { ...mnistFormats.mnist, trainFiles: [LABELS], testFiles: [] },
      files,
    )
    // Without the labels, all that can be said is which files are missing.
    if (train.length === 0) return mnistFormats.mnist
    const format = formatOfLabels(train[0].bytes)
    if (format) return format
    const titles = Object.values(mnistFormats).map(({ title }) => title)
    throw new LabError(
      'dataset',
      `${train[0].name}: these are not the labels of ${titles.join(' or ')}. Get the official file again.`,
    )
  },
  read: (format, files) => readSeparate(idx, format, files),
  recordsOf: (format, { train, test }, partial) => ({
    train: [idxRecords(format, 'train', train, partial)],
    test: [idxRecords(format, 'test', test, partial)],
  }),
  officialName: (file) => officialNameIn(mnistFormats, file),
  mayLackTrainFiles: false,
  async isOther(format, files) {
    const { train } = await readSeparate(
      idx,
      { ...format, trainFiles: [LABELS], testFiles: [] },
      files,
    )
    return (
      train.length > 0 && ![undefined, format.name].includes(formatOfLabels(train[0].bytes)?.name)
    )
  },
  expected: (format) => expectedFiles(format),
}

/** The file by which data sets are told apart whose files have the same names. */
const LABELS = files.trainFiles[1]

export const expectedFiles = ({ trainFiles, testFiles, folders }: IdxFormat) =>
  `${[...trainFiles, ...testFiles].join(', ')}, with or without .gz, or a folder ${folders[0]} with them`

/**
 * Returns the official name of a file of these data sets, whatever programs have made of it. Null
 * for files with other names.
 */
export function officialNameIn(formats: Record<string, IdxFormat>, file: string): string | null {
  const name = plainName(baseName(file))
  return Object.values(formats).some(({ trainFiles, testFiles }) =>
    [...trainFiles, ...testFiles].includes(name),
  )
    ? name
    : null
}

/**
 * Undoes what programs do to names: `train-images.idx3-ubyte`, `train-images-idx3-ubyte (1).gz`.
 */
const plainName = (fileName: string) =>
  fileName
    .toLowerCase()
    .replace(/\.gz$/, '')
    .replace(/ ?\(\d+\)/, '')
    .replace('.idx', '-idx')

type Content = 'images' | 'labels'

const dimensions = { images: 3, labels: 1 }
const splitNames = { train: 'training', test: 'test' }
/**
 * The mean pixel of training and test images differs by less than this, and that of two data sets
 * by much more.
 */
const SAME_MEAN = 0.02

/**
 * Reads a file of images and the file of their labels.
 * @param partial accepts any number of images above zero
 * @throws LabError `dataset` that names the file, and says whose it seems to be if it is not the
 * right one
 */
export function idxRecords(
  format: IdxFormat,
  split: Split,
  [images, labels]: NamedBytes[],
  partial: boolean,
): Records {
  const { title, imageShape } = format
  const [height, width] = imageShape
  const [sizes, pixels] = readIdx(images, 'images')
  const [count] = sizes
  if (sizes[1] !== height || sizes[2] !== width)
    throw new LabError(
      'dataset',
      `${images.name}: has images of ${sizes[1]} x ${sizes[2]} pixels; those of ${title} have ${height} x ${width}.`,
    )
  const [[labelCount], labelBytes] = readIdx(labels, 'labels')
  if (count !== labelCount)
    throw new LabError(
      'dataset',
      `${images.name} has ${count} images, but ${labels.name} has ${labelCount} labels. One of them is from another data set, or training and test files are mixed up.`,
    )
  const size = imageBytes(imageShape)
  const pixelsOf = (image: number) => pixels.subarray(image * size, (image + 1) * size)
  const raw = {
    count,
    images: images.name,
    labels: { name: labels.name, classes: labelBytes },
    pixelsOf,
  }
  const records = recordsOfImages(format, split, raw, partial)
  if (!partial) refuseNamesake(format, split, { images, pixels, labels, classes: labelBytes })
  return records
}

/** Images as official files have them, wherever they stand there. */
interface RawImages {
  count: number
  /** name of their file */
  images: string
  labels: { name: string; classes: Uint8Array }
  pixelsOf(image: number): Uint8Array
  ownerOf?(image: number): number
}

/**
 * Checks images and their labels, turns the images upright, and numbers their classes from 0.
 * @throws LabError `dataset`
 */
export function recordsOfImages(
  format: IdxFormat,
  split: Split,
  raw: RawImages,
  partial: boolean,
): Records {
  const { title, classNames, imageShape, firstLabel = 0, isTransposed = false } = format
  const { count, images, labels, pixelsOf, ownerOf } = raw
  const { classes } = labels
  if (count === 0) throw new LabError('dataset', `${images}: has no images.`)
  const last = firstLabel + classNames.length - 1
  const bad = classes.findIndex((label) => label < firstLabel || label > last)
  if (bad >= 0)
    throw new LabError(
      'dataset',
      `${labels.name}: label ${classes[bad]} of image ${bad} is out of range; ${title} has ${firstLabel} to ${last}. The file is damaged or not of ${title}.`,
    )
  if (!partial) refuseOtherCount(format, split, images, count)
  const order = mixedOrder(classes, split)
  const placeOf = (record: number) => (order ? order[record] : record)
  const copy = isTransposed ? copyTransposed : copyRows
  return {
    count,
    labelOf: (record) => classes[placeOf(record)] - firstLabel,
    ownerOf: ownerOf && ((record) => ownerOf(placeOf(record))),
    copyImage: (record, target, offset) =>
      copy(pixelsOf(placeOf(record)), target, offset, imageShape[1]),
  }
}

const copyRows = (image: Uint8Array, target: Uint8Array, offset: number) =>
  target.set(image, offset)

function copyTransposed(
  image: Uint8Array,
  target: Uint8Array,
  offset: number,
  width: number,
): void {
  const height = image.length / width
  for (let row = 0, at = offset; row < height; row++)
    for (let column = 0; column < width; column++) target[at++] = image[column * height + row]
}

/**
 * The test images of EMNIST Letters are sorted by class, so that the first 500 would all be of the
 * letter A. Such images get another order, which is the same everywhere. Returns null for images
 * that are mixed already.
 */
function mixedOrder(labels: Uint8Array, split: Split): Uint32Array | null {
  const isSorted = labels.every((label, i) => i === 0 || labels[i - 1] <= label)
  if (!isSorted || labels[0] === labels[labels.length - 1]) return null
  return shuffle(
    Uint32Array.from(labels, (_, record) => record),
    randomStream(0, 'mixed', split),
  )
}

/** Returns the lengths of all dimensions, and the numbers. */
function readIdx(
  { name, bytes }: NamedBytes,
  content: Content,
): [sizes: number[], numbers: Uint8Array] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const start = 4 + 4 * dimensions[content]
  const begins = (what: Content) =>
    bytes.length >= 4 && view.getUint32(0) === 0x0800 + dimensions[what]
  const other = content === 'images' ? 'labels' : 'images'
  if (begins(other))
    throw new LabError(
      'dataset',
      `${name}: has ${other}, expected ${content}. Two files seem to have swapped names.`,
    )
  if (!begins(content))
    throw new LabError(
      'dataset',
      `${name}: begins with the bytes ${hex(bytes.subarray(0, 4)) || '(none)'}, expected ${hex(Uint8Array.of(0, 0, 8, dimensions[content]))}. This is no IDX file of ${content}.`,
    )
  if (bytes.length < start)
    throw new LabError(
      'dataset',
      `${name}: cut short at byte ${bytes.length}, within its header. Get it again.`,
    )
  const sizes = Array.from({ length: dimensions[content] }, (_, i) => view.getUint32(4 + 4 * i))
  const expected = start + sizes.reduce((a, b) => a * b)
  if (bytes.length !== expected)
    throw new LabError(
      'dataset',
      `${name}: ${bytes.length} bytes, but for ${sizes[0]} ${content} it must have ${expected}: ${bytes.length < expected ? `cut short at byte ${bytes.length}` : `more follows at byte ${expected}`}. Get it again.`,
    )
  return [sizes, bytes.subarray(start)]
}

const hex = (bytes: Uint8Array) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')

function refuseOtherCount(
  { title, imageCounts }: IdxFormat,
  split: Split,
  name: string,
  count: number,
): void {
  const [expected, others] = [imageCounts[split], imageCounts[split === 'train' ? 'test' : 'train']]
  if (count === expected) return
  const advice =
    count === others
      ? `These are the ${splitNames[split === 'train' ? 'test' : 'train']} images.`
      : `Get the official file, or pass --part if a part of ${title} is meant.`
  throw new LabError(
    'dataset',
    `${name}: has ${count} images, but ${title} has ${expected} ${splitNames[split]} images. ${advice}`,
  )
}

interface ReadFiles {
  images: NamedBytes
  pixels: Uint8Array
  labels: NamedBytes
  classes: Uint8Array
}

/** Refuses labels or images of another data set whose files have the same names. */
function refuseNamesake(
  format: IdxFormat,
  split: Split,
  { images, pixels, labels, classes }: ReadFiles,
): void {
  if (!format.classCounts) return
  const namesakes = Object.values<IdxFormat>(mnistFormats)
  const counts = String(countsOf(classes, format))
  if (counts !== String(format.classCounts?.[split])) {
    const owner = namesakes.find(({ classCounts }) => String(classCounts?.[split]) === counts)
    throw new LabError(
      'dataset',
      `${labels.name}: these are not the labels of ${format.title}. ${adviceFor(format, owner)}`,
    )
  }
  const mean = sum(pixels) / pixels.length / 255
  const isMeanOf = ({ mean: [expected] }: IdxFormat) => Math.abs(mean - expected) < SAME_MEAN
  if (isMeanOf(format)) return
  const found = `with a mean pixel of ${mean.toFixed(2)} instead of ${format.mean[0].toFixed(2)}`
  throw new LabError(
    'dataset',
    `${images.name}: these are not the images of ${format.title}, ${found}. ${adviceFor(format, namesakes.find(isMeanOf))}`,
  )
}

const adviceFor = ({ title }: IdxFormat, owner: IdxFormat | undefined) =>
  owner
    ? `They belong to ${owner.title}, whose files have the same names. Keep each data set in a folder of its own.`
    : `Get the official file, or pass --part if another data set in the format of ${title} is meant.`

/**
 * Recognizes MNIST and Fashion-MNIST, whose files have the same names, by the labels of their
 * training images.
 */
function formatOfLabels(labels: Uint8Array): IdxFormat | undefined {
  const classes = labels.subarray(4 + 4 * dimensions.labels)
  return Object.values(mnistFormats).find(
    (format) => String(countsOf(classes, format)) === String(format.classCounts.train),
  )
}

function countsOf(labels: Uint8Array, { classNames }: IdxFormat): number[] {
  const counts = new Array<number>(classNames.length).fill(0)
  for (const label of labels) counts[label]++
  return counts
}

/** Adds up with a loop, because `reduce` takes ten times as long for 47 million pixels. */
function sum(values: ArrayLike<number>): number {
  let total = 0
  for (let i = 0; i < values.length; i++) total += values[i]
  return total
}
