/*
 * Describes MNIST and Fashion-MNIST, and reads IDX files (http://yann.lecun.com/exdb/mnist/). An
 * IDX file has two zero bytes, the type of its numbers (8 for unsigned bytes), the number of
 * dimensions, the length of each dimension as a big-endian uint32, and then the numbers.
 */

import { LabError } from '../../base/errors.ts'
import { randomStream, shuffle } from '../../base/random.ts'
import {
  countImageBytes,
  type ImageRecords,
  type NamedBytes,
  type PublishedDataset,
} from '../dataset.ts'
import { type FileFormat, getBaseName, readSeparateFiles, type Split } from './file-format.ts'

/**
 * What is needed to recognize and read a data set in IDX files: one of images and one of labels,
 * for training and again for testing.
 */
export interface IdxFormat extends PublishedDataset {
  /** The number of images in the official files. */
  imageCounts: { train: number; test: number }
  /**
   * How many images of each class the official files have. This tells data sets apart whose files
   * share their names and sizes.
   */
  classCounts?: { train: number[]; test: number[] }
  /** The label of the first class. Default: 0. */
  firstLabel?: number
  /** Whether the files store the pixels of an image column by column. */
  isTransposed?: boolean
}

const mnistFileLayout = {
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
    ...mnistFileLayout,
    classCounts: {
      train: [5_923, 6_742, 5_958, 6_131, 5_842, 5_421, 5_918, 6_265, 5_851, 5_949],
      test: [980, 1_135, 1_032, 1_010, 982, 892, 958, 1_028, 974, 1_009],
    },
    folders: ['mnist', 'MNIST/raw'],
    // TensorFlow Datasets gets them from here, and lists these sizes and SHA-256
    // (url_checksums/mnist.txt).
    downloads: [
      describeMnistFile(
        'train-images-idx3-ubyte.gz',
        9_912_422,
        '440fcabf73cc546fa21475e81ea370265605f56be210a4024d2ca8f203523609',
      ),
      describeMnistFile(
        'train-labels-idx1-ubyte.gz',
        28_881,
        '3552534a0a558bbed6aed32b30c495cca23d567ec52cac8be1a0730e8010255c',
      ),
      describeMnistFile(
        't10k-images-idx3-ubyte.gz',
        1_648_877,
        '8d422c7b0a1c1c79245a5bcf07fe86e33eeafee792b84584aec276f5a2dbc4e6',
      ),
      describeMnistFile(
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
    ...mnistFileLayout,
    classCounts: { train: new Array(10).fill(6_000), test: new Array(10).fill(1_000) },
    folders: ['fashion-mnist', 'FashionMNIST/raw'],
    downloads: [
      describeFashionFile(
        'train-images-idx3-ubyte.gz',
        26_421_880,
        '3aede38d61863908ad78613f6a32ed271626dd12800ba2636569512369268a84',
      ),
      describeFashionFile(
        'train-labels-idx1-ubyte.gz',
        29_515,
        'a04f17134ac03560a47e3764e11b92fc97de4d1bfaf8ba1a3aa29af54cc90845',
      ),
      describeFashionFile(
        't10k-images-idx3-ubyte.gz',
        4_422_102,
        '346e55b948d973a97e58d2351dde16a484bd415d4595297633bb08f03db6a073',
      ),
      describeFashionFile(
        't10k-labels-idx1-ubyte.gz',
        5_148,
        '67da17c76eaffca5446c3361aaab5c3cd6d1c2608764d35dfb1850b086bf8dd5',
      ),
    ],
  },
}

function describeMnistFile(fileName: string, bytes: number, sha256: string) {
  return {
    fileName,
    url: `https://storage.googleapis.com/cvdf-datasets/mnist/${fileName}`,
    sha256,
    bytes,
  }
}

function describeFashionFile(fileName: string, bytes: number, sha256: string) {
  return {
    fileName,
    url: `http://fashion-mnist.s3-website.eu-central-1.amazonaws.com/${fileName}`,
    sha256,
    bytes,
  }
}

export const idxFileFormat: FileFormat<IdxFormat> = {
  sets: mnistFormats,
  async recognize(files) {
    if (!idxFileFormat.findOfficialName(files[0].name)) return
    const { train } = await readSeparateFiles(
      idxFileFormat,
      { ...mnistFormats.mnist, trainFiles: [TRAIN_LABELS_FILE], testFiles: [] },
      files,
    )
    // Only the labels tell the two data sets apart. Without them, MNIST is assumed, so that the
    // caller can report which files are missing.
    if (train.length === 0) return mnistFormats.mnist
    const dataset = recognizeByLabels(train[0].bytes)
    if (dataset) return dataset
    const titles = Object.values(mnistFormats).map(({ title }) => title)
    throw new LabError(
      'dataset',
      `${train[0].name}: these are not the labels of ${titles.join(' or ')}. Get the official file again.`,
    )
  },
  read: (dataset, files) => readSeparateFiles(idxFileFormat, dataset, files),
  readRecords: (dataset, { train, test }, acceptsAnyCount) => ({
    train: [readIdxRecords(dataset, 'train', train, acceptsAnyCount)],
    test: [readIdxRecords(dataset, 'test', test, acceptsAnyCount)],
  }),
  findOfficialName: (file) => findOfficialIdxName(mnistFormats, file),
  mayLackTrainFiles: false,
  async isOtherDataset(dataset, files) {
    const { train } = await readSeparateFiles(
      idxFileFormat,
      { ...dataset, trainFiles: [TRAIN_LABELS_FILE], testFiles: [] },
      files,
    )
    if (train.length === 0) return false
    const recognizedDataset = recognizeByLabels(train[0].bytes)
    return recognizedDataset !== undefined && recognizedDataset.name !== dataset.name
  },
  describeExpectedFiles: (dataset) => describeIdxFiles(dataset),
}

/** The file of training labels, by which MNIST and Fashion-MNIST are told apart. */
const TRAIN_LABELS_FILE = mnistFileLayout.trainFiles[1]

export const describeIdxFiles = ({ trainFiles, testFiles, folders }: IdxFormat) =>
  `${[...trainFiles, ...testFiles].join(', ')}, with or without .gz, or a folder ${folders[0]} with them`

/**
 * Returns the official name of a file of these data sets, also if a browser or an unpacker has
 * changed it. Null for files with other names.
 */
export function findOfficialIdxName(
  datasets: Record<string, IdxFormat>,
  file: string,
): string | null {
  const name = normalizeFileName(getBaseName(file))
  const isOfficial = Object.values(datasets).some(({ trainFiles, testFiles }) =>
    [...trainFiles, ...testFiles].includes(name),
  )
  return isOfficial ? name : null
}

/**
 * Restores the official name from variants such as `train-images.idx3-ubyte` and
 * `train-images-idx3-ubyte (1).gz`.
 */
const normalizeFileName = (fileName: string) =>
  fileName
    .toLowerCase()
    .replace(/\.gz$/, '')
    .replace(/ ?\(\d+\)/, '')
    .replace('.idx', '-idx')

type IdxContent = 'images' | 'labels'

const dimensionCounts = { images: 3, labels: 1 }
/** The header is the magic number and the length of each dimension, four bytes each. */
const countHeaderBytes = (content: IdxContent) => 4 + 4 * dimensionCounts[content]
const splitNames = { train: 'training', test: 'test' }
/**
 * The tolerance for comparing a file's mean pixel, from 0 to 1, with the known mean of its data
 * set. The splits of one data set differ by less than this, and different data sets by much more.
 */
const MEAN_TOLERANCE = 0.02

/**
 * Reads a file of images and the file of their labels.
 * @param acceptsAnyCount accepts any number of images above zero
 * @throws LabError `dataset` that names the file and, for a file of another data set, which
 * data set that seems to be
 */
export function readIdxRecords(
  dataset: IdxFormat,
  split: Split,
  [imagesFile, labelsFile]: NamedBytes[],
  acceptsAnyCount: boolean,
): ImageRecords {
  const { title, imageShape } = dataset
  const [height, width] = imageShape
  const [sizes, pixels] = readIdx(imagesFile, 'images')
  const [count, fileHeight, fileWidth] = sizes
  if (fileHeight !== height || fileWidth !== width)
    throw new LabError(
      'dataset',
      `${imagesFile.name}: has images of ${fileHeight} x ${fileWidth} pixels; those of ${title} have ${height} x ${width}.`,
    )
  const [[labelCount], labelBytes] = readIdx(labelsFile, 'labels')
  if (count !== labelCount)
    throw new LabError(
      'dataset',
      `${imagesFile.name} has ${count} images, but ${labelsFile.name} has ${labelCount} labels. One of them is from another data set, or training and test files are mixed up.`,
    )
  const imageBytes = countImageBytes(imageShape)
  const getPixels = (image: number) => pixels.subarray(image * imageBytes, (image + 1) * imageBytes)
  const rawImages = {
    count,
    imagesFileName: imagesFile.name,
    labels: { name: labelsFile.name, values: labelBytes },
    getPixels,
  }
  const records = toImageRecords(dataset, split, rawImages, acceptsAnyCount)
  if (!acceptsAnyCount)
    checkDatasetIdentity(dataset, split, {
      images: imagesFile,
      pixels,
      labels: labelsFile,
      labelValues: labelBytes,
    })
  return records
}

/** The images and labels of one split, as an IDX file or a MATLAB file stores them. */
interface RawImages {
  count: number
  /** The name of the file with the images. */
  imagesFileName: string
  labels: { name: string; values: Uint8Array }
  getPixels(image: number): Uint8Array
  getOwner?(image: number): number
}

/**
 * Validates images and their labels, transposes the images if needed, and numbers the classes from
 * 0.
 * @throws LabError `dataset`
 */
export function toImageRecords(
  dataset: IdxFormat,
  split: Split,
  rawImages: RawImages,
  acceptsAnyCount: boolean,
): ImageRecords {
  const { title, classNames, imageShape, firstLabel = 0, isTransposed = false } = dataset
  const { count, imagesFileName, labels, getPixels, getOwner } = rawImages
  const { values: labelValues } = labels
  if (count === 0) throw new LabError('dataset', `${imagesFileName}: has no images.`)
  const lastLabel = firstLabel + classNames.length - 1
  const invalidIndex = labelValues.findIndex((label) => label < firstLabel || label > lastLabel)
  if (invalidIndex >= 0)
    throw new LabError(
      'dataset',
      `${labels.name}: label ${labelValues[invalidIndex]} of image ${invalidIndex} is out of range; ${title} has ${firstLabel} to ${lastLabel}. The file is damaged or not of ${title}.`,
    )
  if (!acceptsAnyCount) checkImageCount(dataset, split, imagesFileName, count)
  const order = shuffleIfSorted(labelValues, split)
  const toFileIndex = (record: number) => (order ? order[record] : record)
  const copyPixels = isTransposed ? copyTransposed : copyRows
  return {
    count,
    getLabel: (record) => labelValues[toFileIndex(record)] - firstLabel,
    getOwner: getOwner && ((record) => getOwner(toFileIndex(record))),
    copyImage: (record, target, offset) =>
      copyPixels(getPixels(toFileIndex(record)), target, offset, imageShape[1]),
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
  for (let row = 0, index = offset; row < height; row++)
    for (let column = 0; column < width; column++) target[index++] = image[column * height + row]
}

/**
 * Returns a fixed shuffled order for images that are sorted by class, and null for others. The test
 * images of EMNIST Letters are sorted, so that the first 500 would all be of the letter A.
 */
function shuffleIfSorted(labels: Uint8Array, split: Split): Uint32Array | null {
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
  content: IdxContent,
): [sizes: number[], numbers: Uint8Array] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const headerBytes = countHeaderBytes(content)
  // The magic number is two zero bytes, 8 for unsigned bytes, and the number of dimensions.
  const hasMagicNumber = (candidate: IdxContent) =>
    bytes.length >= 4 && view.getUint32(0) === 0x0800 + dimensionCounts[candidate]
  const otherContent = content === 'images' ? 'labels' : 'images'
  if (hasMagicNumber(otherContent))
    throw new LabError(
      'dataset',
      `${name}: has ${otherContent}, expected ${content}. Two files seem to have swapped names.`,
    )
  if (!hasMagicNumber(content))
    throw new LabError(
      'dataset',
      `${name}: begins with the bytes ${formatHex(bytes.subarray(0, 4)) || '(none)'}, expected ${formatHex(Uint8Array.of(0, 0, 8, dimensionCounts[content]))}. This is no IDX file of ${content}.`,
    )
  if (bytes.length < headerBytes)
    throw new LabError(
      'dataset',
      `${name}: cut short at byte ${bytes.length}, within its header. Get it again.`,
    )
  const sizes = Array.from({ length: dimensionCounts[content] }, (_, i) =>
    view.getUint32(4 + 4 * i),
  )
  const expectedBytes = headerBytes + sizes.reduce((a, b) => a * b)
  if (bytes.length !== expectedBytes)
    throw new LabError(
      'dataset',
      `${name}: ${bytes.length} bytes, but for ${sizes[0]} ${content} it must have ${expectedBytes}: ${bytes.length < expectedBytes ? `cut short at byte ${bytes.length}` : `more follows at byte ${expectedBytes}`}. Get it again.`,
    )
  return [sizes, bytes.subarray(headerBytes)]
}

const formatHex = (bytes: Uint8Array) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')

function checkImageCount(
  { title, imageCounts }: IdxFormat,
  split: Split,
  name: string,
  count: number,
): void {
  const expectedCount = imageCounts[split]
  const otherSplit = split === 'train' ? 'test' : 'train'
  if (count === expectedCount) return
  const advice =
    count === imageCounts[otherSplit]
      ? `These are the ${splitNames[otherSplit]} images.`
      : `Get the official file, or pass --part if a part of ${title} is meant.`
  throw new LabError(
    'dataset',
    `${name}: has ${count} images, but ${title} has ${expectedCount} ${splitNames[split]} images. ${advice}`,
  )
}

interface ParsedIdxFiles {
  images: NamedBytes
  pixels: Uint8Array
  labels: NamedBytes
  labelValues: Uint8Array
}

/**
 * Throws if the labels or the images belong to another data set whose files have the same names.
 */
function checkDatasetIdentity(
  dataset: IdxFormat,
  split: Split,
  { images, pixels, labels, labelValues }: ParsedIdxFiles,
): void {
  if (!dataset.classCounts) return
  const sameNamedDatasets = Object.values<IdxFormat>(mnistFormats)
  const counts = String(countLabels(labelValues, dataset))
  if (counts !== String(dataset.classCounts?.[split])) {
    const actualDataset = sameNamedDatasets.find(
      ({ classCounts }) => String(classCounts?.[split]) === counts,
    )
    throw new LabError(
      'dataset',
      `${labels.name}: these are not the labels of ${dataset.title}. ${formatAdvice(dataset, actualDataset)}`,
    )
  }
  const mean = sum(pixels) / pixels.length / 255
  const matchesMean = ({ mean: [expectedMean] }: IdxFormat) =>
    Math.abs(mean - expectedMean) < MEAN_TOLERANCE
  if (matchesMean(dataset)) return
  const meanMismatch = `with a mean pixel of ${mean.toFixed(2)} instead of ${dataset.mean[0].toFixed(2)}`
  throw new LabError(
    'dataset',
    `${images.name}: these are not the images of ${dataset.title}, ${meanMismatch}. ${formatAdvice(dataset, sameNamedDatasets.find(matchesMean))}`,
  )
}

const formatAdvice = ({ title }: IdxFormat, actualDataset: IdxFormat | undefined) =>
  actualDataset
    ? `They belong to ${actualDataset.title}, whose files have the same names. Keep each data set in a folder of its own.`
    : `Get the official file, or pass --part if another data set in the format of ${title} is meant.`

/**
 * Recognizes MNIST and Fashion-MNIST, whose files have the same names, by the labels of their
 * training images.
 */
function recognizeByLabels(labelsFile: Uint8Array): IdxFormat | undefined {
  const labelValues = labelsFile.subarray(countHeaderBytes('labels'))
  return Object.values(mnistFormats).find(
    (dataset) => String(countLabels(labelValues, dataset)) === String(dataset.classCounts.train),
  )
}

function countLabels(labels: Uint8Array, { classNames }: IdxFormat): number[] {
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
