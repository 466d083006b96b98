import { createTar } from 'nanotar'
import { imageBytes } from '../dataset.ts'
import { recordBytesOf } from './cifar.ts'
import { type CifarFormat, cifarFormats } from './cifar-formats.ts'

export const IMAGE_BYTES = imageBytes(cifarFormats.cifar10.imageShape)

/**
 * Returns the bytes of an official file with these classes. Pixel k in plane p of record r is (7 r
 * + 31 p + k) mod 256.
 */
export function officialBytes(format: CifarFormat, labels: number[]): Uint8Array<ArrayBuffer> {
  const recordBytes = recordBytesOf(format)
  const bytes = new Uint8Array(labels.length * recordBytes)
  for (const [record, label] of labels.entries()) {
    const start = record * recordBytes
    bytes[start + format.labelOffset] = label
    for (let k = 0; k < IMAGE_BYTES; k++)
      bytes[start + format.labelBytes + k] = officialPixel(record, Math.floor(k / 1024), k % 1024)
  }
  return bytes
}

export const officialPixel = (record: number, plane: number, pixel: number) =>
  (7 * record + 31 * plane + pixel) % 256

/** Returns all files of a small data set in the official layout, with `perFile` records in each. */
export function officialFiles(
  format: CifarFormat,
  perFile: number,
): { name: string; bytes: Uint8Array<ArrayBuffer> }[] {
  const classes = format.classNames.length
  return [...format.trainFiles, ...format.testFiles].map((name, file) => ({
    name,
    bytes: officialBytes(
      format,
      Array.from({ length: perFile }, (_, record) => (record * 3 + file) % classes),
    ),
  }))
}

/** Packs files into a `.tar.gz` like the official one. */
export async function officialArchive(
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

const ascii = (text: string) => Array.from(text, (character) => character.charCodeAt(0))
const string = (text: string) => [...ascii('U'), text.length, ...ascii(text)]
const int = (value: number) => [...ascii('J'), ...new Uint8Array(Int32Array.of(value).buffer)]

/**
 * Turns a file of the binary version into one of the Python version, with the opcodes that Python 2
 * writes.
 */
export function pickled(format: CifarFormat, { name, bytes }: { name: string; bytes: Uint8Array }) {
  const recordBytes = recordBytesOf(format)
  const starts = Array.from(
    { length: bytes.length / recordBytes },
    (_, record) => record * recordBytes,
  )
  const keys = format.labelBytes === 1 ? ['labels'] : ['coarse_labels', 'fine_labels']
  const head = [
    ascii('\x80\x02}q\x01('),
    ...keys.map((key, index) => [
      ...string(key),
      ...ascii(']('),
      ...starts.flatMap((start) => int(bytes[start + index])),
      ...ascii('e'),
    ]),
    string('data'),
    ascii('cnumpy.core.multiarray\n_reconstruct\ncnumpy\nndarray\nK\x00\x85U\x01b\x87R(K\x01'),
    int(starts.length),
    int(IMAGE_BYTES),
    ascii(
      '\x86cnumpy\ndtype\nU\x02u1K\x00K\x01\x87R(K\x03U\x01|NNNJ\xff\xff\xff\xffJ\xff\xff\xff\xffK\x00tb\x89T',
    ),
    int(starts.length * IMAGE_BYTES).slice(1),
  ].flat()
  const file = new Uint8Array(head.length + starts.length * IMAGE_BYTES + 4)
  file.set(head)
  for (const [record, start] of starts.entries())
    file.set(
      bytes.subarray(start + format.labelBytes, start + recordBytes),
      head.length + record * IMAGE_BYTES,
    )
  file.set(ascii('tbu.'), file.length - 4)
  return { name: name.replace('.bin', ''), bytes: file }
}
