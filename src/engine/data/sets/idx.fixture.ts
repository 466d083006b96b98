import { countImageBytes, type NamedBytes, type OfficialFiles } from '../dataset.ts'
import type { IdxFormat } from './idx.ts'

/** Returns an IDX file of bytes with these dimensions. */
export function buildIdxFile(sizes: number[], numbers: Uint8Array): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(4 + 4 * sizes.length + numbers.length)
  const view = new DataView(bytes.buffer)
  view.setUint32(0, 0x0800 + sizes.length)
  for (const [i, size] of sizes.entries()) view.setUint32(4 + 4 * i, size)
  bytes.set(numbers, 4 + 4 * sizes.length)
  return bytes
}

/**
 * Returns all files of a data set with so many images of each class, which take turns. The first
 * two pixels of an image are its number.
 */
export function buildIdxFiles(
  format: IdxFormat,
  classCounts = format.classCounts ?? computeEvenCounts(format),
): OfficialFiles {
  const { firstLabel = 0 } = format
  const buildSplitFiles = ([imageFile, labelFile]: string[], counts: number[]): NamedBytes[] => {
    const labels = Array.from({ length: Math.max(...counts) }, (_, turn) =>
      [...counts.keys()].filter((label) => turn < counts[label]),
    ).flat()
    const size = countImageBytes(format.imageShape)
    const pixels = new Uint8Array(labels.length * size).fill(Math.round(255 * format.mean[0]))
    for (let image = 0; image < labels.length; image++)
      pixels.set([image & 255, image >> 8], image * size)
    return [
      {
        name: imageFile,
        bytes: buildIdxFile([labels.length, ...format.imageShape.slice(0, 2)], pixels),
      },
      {
        name: labelFile,
        bytes: buildIdxFile(
          [labels.length],
          Uint8Array.from(labels, (label) => label + firstLabel),
        ),
      },
    ]
  }
  return {
    train: buildSplitFiles(format.trainFiles, classCounts.train),
    test: buildSplitFiles(format.testFiles, classCounts.test),
  }
}

function computeEvenCounts({ imageCounts: { train, test }, classNames: { length } }: IdxFormat) {
  const even = (count: number) =>
    Array.from({ length }, (_, label) => Math.floor((count + label) / length))
  return { train: even(train), test: even(test) }
}

export async function gzipBytes(bytes: Uint8Array): Promise<Uint8Array<ArrayBuffer>> {
  const zipped = new Blob([bytes as Uint8Array<ArrayBuffer>])
    .stream()
    .pipeThrough(new CompressionStream('gzip'))
  return new Uint8Array(await new Response(zipped).arrayBuffer())
}
