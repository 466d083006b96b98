import { createTar } from 'nanotar'
import { countImageBytes } from '../dataset.ts'
import { countRecordBytes } from './cifar.ts'
import { type CifarFormat, cifarFormats } from './cifar-formats.ts'

export const IMAGE_BYTES = countImageBytes(cifarFormats.cifar10.imageShape)

/**
 * Returns the bytes of an official file with these classes. Pixel k in plane p of record r is (7 r
 * + 31 p + k) mod 256.
 */
export function buildOfficialBytes(format: CifarFormat, labels: number[]): Uint8Array<ArrayBuffer> {
  const recordBytes = countRecordBytes(format)
  const bytes = new Uint8Array(labels.length * recordBytes)
  for (const [record, label] of labels.entries()) {
    const start = record * recordBytes
    bytes[start + format.labelOffset] = label
    for (let k = 0; k < IMAGE_BYTES; k++)
      bytes[start + format.labelBytes + k] = computeOfficialPixel(
        record,
        Math.floor(k / 1024),
        k % 1024,
      )
  }
  return bytes
}

export const computeOfficialPixel = (record: number, plane: number, pixel: number) =>
  (7 * record + 31 * plane + pixel) % 256

/** Returns all files of a small data set in the official layout, with `perFile` records in each. */
export function buildOfficialFiles(
  format: CifarFormat,
  perFile: number,
): { name: string; bytes: Uint8Array<ArrayBuffer> }[] {
  const classes = format.classNames.length
  return [...format.trainFiles, ...format.testFiles].map((name, file) => ({
    name,
    bytes: buildOfficialBytes(
      format,
      Array.from({ length: perFile }, (_, record) => (record * 3 + file) % classes),
    ),
  }))
}

/** Packs files into a `.tar.gz` like the official one. */
export async function buildOfficialArchive(
  format: CifarFormat,
  files: { name: string; bytes: Uint8Array<ArrayBuffer> }[],
): Promise<Uint8Array<ArrayBuffer>> {
  const tar = createTar(
    files.map(({ name, bytes }) => ({ name: `${format.folders[0]}/${name}`, data: bytes })),
  )
  const zipped = new Blob([tar as Uint8Array<ArrayBuffer>])
    .stream()
    .pipeThrough(new CompressionStream('gzip'))
  return new Uint8Array(await new Response(zipped).arrayBuffer())
}

const encodeAscii = (text: string) => Array.from(text, (character) => character.charCodeAt(0))
const encodeString = (text: string) => [...encodeAscii('U'), text.length, ...encodeAscii(text)]
const encodeInt = (value: number) => [
  ...encodeAscii('J'),
  ...new Uint8Array(Int32Array.of(value).buffer),
]

/**
 * Turns a file of the binary version into one of the Python version, with the opcodes that Python 2
 * writes.
 */
export function toPickledFile(
  format: CifarFormat,
  { name, bytes }: { name: string; bytes: Uint8Array },
) {
  const recordBytes = countRecordBytes(format)
  const starts = Array.from(
    { length: bytes.length / recordBytes },
    (_, record) => record * recordBytes,
  )
  const keys = format.labelBytes === 1 ? ['labels'] : ['coarse_labels', 'fine_labels']
  const head = [
    encodeAscii('\x80\x02}q\x01('),
    ...keys.map((key, index) => [
      ...encodeString(key),
      ...encodeAscii(']('),
      ...starts.flatMap((start) => encodeInt(bytes[start + index])),
      ...encodeAscii('e'),
    ]),
    encodeString('data'),
    encodeAscii(
      'cnumpy.core.multiarray\n_reconstruct\ncnumpy\nndarray\nK\x00\x85U\x01b\x87R(K\x01',
    ),
    encodeInt(starts.length),
    encodeInt(IMAGE_BYTES),
    encodeAscii(
      '\x86cnumpy\ndtype\nU\x02u1K\x00K\x01\x87R(K\x03U\x01|NNNJ\xff\xff\xff\xffJ\xff\xff\xff\xffK\x00tb\x89T',
    ),
    encodeInt(starts.length * IMAGE_BYTES).slice(1),
  ].flat()
  const file = new Uint8Array(head.length + starts.length * IMAGE_BYTES + 4)
  file.set(head)
  for (const [record, start] of starts.entries())
    file.set(
      bytes.subarray(start + format.labelBytes, start + recordBytes),
      head.length + record * IMAGE_BYTES,
    )
  file.set(encodeAscii('tbu.'), file.length - 4)
  return { name: name.replace('.bin', ''), bytes: file }
}
