/*
 * EMNIST: six data sets in one ZIP file, each in IDX files, or in a file for MATLAB that also says
 * who wrote what.
 */

import { LabError } from '../../base/errors.ts'
import type { OfficialFiles } from '../dataset.ts'
import { unpackFile } from '../decompress.ts'
import { unpackZip } from '../zip.ts'
import { baseName, type FileFormat, readSeparate } from './file-format.ts'
import { expectedFiles, type IdxFormat, idxRecords, officialNameIn } from './idx.ts'
import { isMat, matRecords, unpackMat } from './mat.ts'

/**
 * The data sets that EMNIST consists of. The first is taken from its ZIP file if nobody has chosen
 * another.
 */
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
 * The size and SHA-256 are those that TensorFlow Datasets lists for it (url_checksums/emnist.txt),
 * where it had another address. https://github.com/tensorflow/datasets/pull/5401 says that it is
 * the same file.
 */
const emnistArchive = {
  fileName: 'gzip.zip',
  url: 'https://biometrics.nist.gov/cs_links/EMNIST/gzip.zip',
  sha256: 'fb9bb67e33772a9cc0b895e4ecf36d2cf35be8b709693c3564cea2a019fcda8e',
  bytes: 561_753_746,
  hasOthers: true,
}

/** The class names of EMNIST, in the order of its labels, as its mapping files have them. */
const [digits, capitals] = ['0123456789', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ']
/** In these data sets, small letters that look like capitals belong to their class. */
const merged = [...digits, ...capitals, ...'abdefghnqrt']

/**
 * Described at https://www.nist.gov/itl/products-and-services/emnist-dataset and in Cohen et al.
 * 2017.
 */
export const emnistFormats: Record<EmnistName, IdxFormat> = {
  'emnist-balanced': described('balanced', 'Balanced', merged, [112_800, 18_800], [0.1751, 0.3332]),
  'emnist-letters': {
    ...described('letters', 'Letters', [...capitals], [124_800, 20_800], [0.1722, 0.3309]),
    firstLabel: 1,
  },
  'emnist-digits': described('digits', 'Digits', [...digits], [240_000, 40_000], [0.1733, 0.3316]),
  'emnist-mnist': described('mnist', 'MNIST', [...digits], [60_000, 10_000], [0.1733, 0.3317]),
  'emnist-byclass': described(
    'byclass',
    'ByClass',
    [...digits, ...capitals, ...capitals.toLowerCase()],
    [697_932, 116_323],
    [0.1736, 0.3316],
  ),
  'emnist-bymerge': described('bymerge', 'ByMerge', merged, [697_932, 116_323], [0.1736, 0.3316]),
}

function described(
  split: string,
  title: string,
  classNames: string[],
  [train, test]: [train: number, test: number],
  [mean, std]: [mean: number, std: number],
): IdxFormat {
  return {
    name: `emnist-${split}` as EmnistName,
    title: `EMNIST ${title}`,
    credit:
      'by Gregory Cohen, Saeed Afshar, Jonathan Tapson and André van Schaik, from NIST Special Database 19',
    classNames,
    imageShape: [28, 28, 1],
    mean: [mean],
    std: [std],
    canFlip: false,
    trainFiles: [
      `emnist-${split}-train-images-idx3-ubyte`,
      `emnist-${split}-train-labels-idx1-ubyte`,
    ],
    testFiles: [`emnist-${split}-test-images-idx3-ubyte`, `emnist-${split}-test-labels-idx1-ubyte`],
    imageCounts: { train, test },
    isTransposed: true,
    ownersFile: `emnist-${split}.mat`,
    folders: ['emnist', 'gzip', 'EMNIST/raw'],
    archive: emnistArchive,
    downloads: [emnistArchive],
  }
}

export const emnist: FileFormat<IdxFormat> = {
  sets: emnistFormats,
  async recognize([{ name, size }], chosen) {
    const official = emnist.officialName(name)
    return official
      ? Object.values(emnistFormats).find(({ trainFiles, testFiles }) =>
          [...trainFiles, ...testFiles].includes(official),
        )
      : emnistFormatOfArchive(name, size, chosen)
  },
  read: (format, files) =>
    emnist.officialName(files[0].name)
      ? readSeparate(emnist, format, files)
      : unpackEmnist(format, files[0].name, files[0]),
  recordsOf(format, { train, test }, partial) {
    // A single file is the one for MATLAB, which has everything.
    const read = train.length === 1 ? matRecordsOfFiles : idxRecords
    return {
      train: [read(format, 'train', train, partial)],
      test: [read(format, 'test', test, partial)],
    }
  },
  officialName: (file) => officialNameIn(emnistFormats, file),
  mayLackTrainFiles: false,
  isOther: async () => false,
  expected: (format) => `${expectedFiles(format)}, or ${emnistArchive.fileName}`,
}

const matRecordsOfFiles: typeof idxRecords = (format, split, [file], partial) =>
  matRecords(format, split, file, partial)

/**
 * Recognizes a file of EMNIST that has whole data sets: one for MATLAB by its name, and the ZIP
 * file by its exact size or its name.
 * @param chosen the data set to take from a ZIP file, if it is one of EMNIST
 */
function emnistFormatOfArchive(
  fileName: string,
  bytes: number,
  chosen?: string,
): IdxFormat | undefined {
  const formats = Object.values(emnistFormats)
  const [, set] = /^(.*?)(?: ?\(\d+\))?\.mat$/i.exec(fileName) ?? []
  if (set) return formats.find(({ name }) => name === set.toLowerCase())
  const isZip =
    bytes === emnistArchive.bytes || /^(?:.*emnist.*|gzip.*|matlab.*)\.zip$/i.test(fileName)
  return isZip
    ? (formats.find(({ name }) => name === chosen) ?? emnistFormats[emnistNames[0]])
    : undefined
}

/**
 * Unpacks one data set of EMNIST from a ZIP file, or from its file for MATLAB, which then stands
 * for all others.
 * @throws LabError `dataset` that names the archive, and the file that is missing
 */
export async function unpackEmnist(
  format: IdxFormat,
  archiveName: string,
  archive: Blob,
): Promise<OfficialFiles> {
  const all = async (file: Blob) => new Uint8Array(await file.arrayBuffer())
  if (isMat(await all(archive.slice(0, 10)))) return fromMat(archiveName, await all(archive))
  const wanted = [...format.trainFiles, ...format.testFiles, format.ownersFile]
  const nameOf = (path: string) => {
    return emnist.officialName(path) ?? baseName(path)
  }
  const found = new Map<string, Uint8Array>()
  for await (const { path, read } of unpackZip(archiveName, archive)) {
    const name = nameOf(path)
    if (wanted.includes(name)) found.set(name, await read())
  }
  const mat = found.get(format.ownersFile ?? '')
  if (mat) return fromMat(`${archiveName}/${format.ownersFile}`, mat)
  const open = (names: string[]) =>
    Promise.all(
      names.map((name) => {
        const bytes = found.get(name)
        if (!bytes)
          throw new LabError(
            'dataset',
            `${archiveName}: no ${name}.gz inside. The file with all data sets of EMNIST is needed.`,
          )
        return unpackFile({ name: `${archiveName}/${name}`, bytes })
      }),
    )
  return { train: await open(format.trainFiles), test: await open(format.testFiles) }
}

async function fromMat(name: string, bytes: Uint8Array): Promise<OfficialFiles> {
  const dataset = await unpackMat({ name, bytes })
  return { train: [dataset], test: [dataset] }
}
