/*
 * EMNIST: six data sets in one ZIP file. Each comes as IDX files (idx.ts), or as one MATLAB file
 * (mat.ts) that also has the writer of each image.
 */

import { LabError } from '../../base/errors.ts'
import type { OfficialFiles } from '../dataset.ts'
import { gunzipIfCompressed } from '../decompress.ts'
import { unpackZip } from '../zip.ts'
import { type FileFormat, getBaseName, readSeparateFiles } from './file-format.ts'
import { describeIdxFiles, findOfficialIdxName, type IdxFormat, readIdxRecords } from './idx.ts'
import { isMatFile, readMatRecords, unpackMat } from './mat.ts'

/** The data sets that EMNIST consists of. The first is the default. */
export const emnistNames = [
  'emnist-balanced',
  'emnist-letters',
  'emnist-digits',
  'emnist-mnist',
  'emnist-byclass',
  'emnist-bymerge',
] as const

type EmnistName = (typeof emnistNames)[number]

/**
 * The ZIP file with all of EMNIST. Its size and SHA-256 come from TensorFlow Datasets
 * (url_checksums/emnist.txt), which lists the file under another URL. According to
 * https://github.com/tensorflow/datasets/pull/5401, both URLs serve the same file.
 */
const emnistArchive = {
  fileName: 'gzip.zip',
  url: 'https://biometrics.nist.gov/cs_links/EMNIST/gzip.zip',
  sha256: 'fb9bb67e33772a9cc0b895e4ecf36d2cf35be8b709693c3564cea2a019fcda8e',
  bytes: 561_753_746,
  hasOtherDatasets: true,
}

/** The classes are in the order of EMNIST's labels, as its mapping files have them. */
const digits = '0123456789'
const capitals = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'
/**
 * The classes of Balanced and ByMerge, where lowercase letters that look like capitals are merged
 * with them.
 */
const mergedClasses = [...digits, ...capitals, ...'abdefghnqrt']

/**
 * Described at https://www.nist.gov/itl/products-and-services/emnist-dataset and in Cohen et al.
 * 2017.
 */
export const emnistFormats: Record<EmnistName, IdxFormat> = {
  'emnist-balanced': describeEmnistSet(
    'balanced',
    'Balanced',
    mergedClasses,
    { train: 112_800, test: 18_800 },
    { mean: 0.1751, std: 0.3332 },
  ),
  'emnist-letters': {
    ...describeEmnistSet(
      'letters',
      'Letters',
      [...capitals],
      { train: 124_800, test: 20_800 },
      { mean: 0.1722, std: 0.3309 },
    ),
    firstLabel: 1,
  },
  'emnist-digits': describeEmnistSet(
    'digits',
    'Digits',
    [...digits],
    { train: 240_000, test: 40_000 },
    { mean: 0.1733, std: 0.3316 },
  ),
  'emnist-mnist': describeEmnistSet(
    'mnist',
    'MNIST',
    [...digits],
    { train: 60_000, test: 10_000 },
    { mean: 0.1733, std: 0.3317 },
  ),
  'emnist-byclass': describeEmnistSet(
    'byclass',
    'ByClass',
    [...digits, ...capitals, ...capitals.toLowerCase()],
    { train: 697_932, test: 116_323 },
    { mean: 0.1736, std: 0.3316 },
  ),
  'emnist-bymerge': describeEmnistSet(
    'bymerge',
    'ByMerge',
    mergedClasses,
    { train: 697_932, test: 116_323 },
    { mean: 0.1736, std: 0.3316 },
  ),
}

function describeEmnistSet(
  setName: string,
  title: string,
  classNames: string[],
  imageCounts: { train: number; test: number },
  { mean, std }: { mean: number; std: number },
): IdxFormat {
  return {
    name: `emnist-${setName}` as EmnistName,
    title: `EMNIST ${title}`,
    credit:
      'by Gregory Cohen, Saeed Afshar, Jonathan Tapson and André van Schaik, from NIST Special Database 19',
    classNames,
    imageShape: [28, 28, 1],
    mean: [mean],
    std: [std],
    canFlip: false,
    trainFiles: [
      `emnist-${setName}-train-images-idx3-ubyte`,
      `emnist-${setName}-train-labels-idx1-ubyte`,
    ],
    testFiles: [
      `emnist-${setName}-test-images-idx3-ubyte`,
      `emnist-${setName}-test-labels-idx1-ubyte`,
    ],
    imageCounts,
    isTransposed: true,
    /** The MATLAB file, which names the owner (writer) of each image. */
    ownersFile: `emnist-${setName}.mat`,
    folders: ['emnist', 'gzip', 'EMNIST/raw'],
    archive: emnistArchive,
    downloads: [emnistArchive],
  }
}

export const emnistFileFormat: FileFormat<IdxFormat> = {
  sets: emnistFormats,
  async recognize([{ name, size }], preferredName) {
    const officialName = emnistFileFormat.findOfficialName(name)
    return officialName
      ? Object.values(emnistFormats).find(({ trainFiles, testFiles }) =>
          [...trainFiles, ...testFiles].includes(officialName),
        )
      : recognizeEmnistArchive(name, size, preferredName)
  },
  read: (dataset, files) =>
    emnistFileFormat.findOfficialName(files[0].name)
      ? readSeparateFiles(emnistFileFormat, dataset, files)
      : unpackEmnist(dataset, files[0].name, files[0]),
  readRecords(dataset, { train, test }, isPartialDataset) {
    // A single file is the MATLAB file, which has images and labels of both splits.
    const readRecords = train.length === 1 ? readMatRecordsFromFiles : readIdxRecords
    return {
      train: [readRecords(dataset, 'train', train, isPartialDataset)],
      test: [readRecords(dataset, 'test', test, isPartialDataset)],
    }
  },
  findOfficialName: (file) => findOfficialIdxName(emnistFormats, file),
  mayLackTrainFiles: false,
  isOtherDataset: async () => false,
  describeExpectedFiles: (dataset) => `${describeIdxFiles(dataset)}, or ${emnistArchive.fileName}`,
}

const readMatRecordsFromFiles: typeof readIdxRecords = (dataset, split, [file], isPartialDataset) =>
  readMatRecords(dataset, split, file, isPartialDataset)

/**
 * Recognizes a file with whole data sets of EMNIST: a MATLAB file by its name, and the ZIP file by
 * its exact size or its name.
 * @param preferredName the data set to take from a ZIP file, if it is one of EMNIST
 */
function recognizeEmnistArchive(
  fileName: string,
  fileBytes: number,
  preferredName?: string,
): IdxFormat | undefined {
  const formats = Object.values(emnistFormats)
  // Browsers add " (1)" to the name of a repeated download.
  const matName = /^(.*?)(?: ?\(\d+\))?\.mat$/i.exec(fileName)?.[1]
  if (matName) return formats.find(({ name }) => name === matName.toLowerCase())
  const isZip =
    fileBytes === emnistArchive.bytes || /^(?:.*emnist.*|gzip.*|matlab.*)\.zip$/i.test(fileName)
  return isZip
    ? (formats.find(({ name }) => name === preferredName) ?? emnistFormats[emnistNames[0]])
    : undefined
}

/**
 * Unpacks one data set of EMNIST from a ZIP file or from its MATLAB file. If the ZIP file has both
 * forms, the MATLAB file is taken.
 * @throws LabError `dataset` that names the archive, and the file that is missing
 */
export async function unpackEmnist(
  dataset: IdxFormat,
  archiveName: string,
  archive: Blob,
): Promise<OfficialFiles> {
  const readBytes = async (file: Blob) => new Uint8Array(await file.arrayBuffer())
  const signature = await readBytes(archive.slice(0, 10))
  if (isMatFile(signature)) return readMatFile(archiveName, await readBytes(archive))
  const neededFiles = [...dataset.trainFiles, ...dataset.testFiles, dataset.ownersFile]

  const bytesByName = new Map<string, Uint8Array>()
  for await (const { path, read } of unpackZip(archiveName, archive)) {
    const name = emnistFileFormat.findOfficialName(path) ?? getBaseName(path)
    if (neededFiles.includes(name)) bytesByName.set(name, await read())
  }
  const matBytes = bytesByName.get(dataset.ownersFile ?? '')
  if (matBytes) return readMatFile(`${archiveName}/${dataset.ownersFile}`, matBytes)
  const unpackFiles = (names: string[]) =>
    Promise.all(
      names.map((name) => {
        const bytes = bytesByName.get(name)
        if (!bytes)
          throw new LabError(
            'dataset',
            `${archiveName}: no ${name}.gz inside. The file with all data sets of EMNIST is needed.`,
          )
        return gunzipIfCompressed({ name: `${archiveName}/${name}`, bytes })
      }),
    )
  return {
    train: await unpackFiles(dataset.trainFiles),
    test: await unpackFiles(dataset.testFiles),
  }
}

async function readMatFile(name: string, bytes: Uint8Array): Promise<OfficialFiles> {
  const unpackedFile = await unpackMat({ name, bytes })
  return { train: [unpackedFile], test: [unpackedFile] }
}
