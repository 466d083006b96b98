import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { LabError } from '../../base/errors.ts'
import { prepareImages } from '../prepare.ts'
import {
  buildOfficialArchive,
  buildOfficialBytes,
  buildOfficialFiles,
  toPickledFile,
} from './cifar.fixture.ts'
import { cifarFileFormat } from './cifar.ts'
import { checkArchive } from './cifar-archive.ts'
import { type CifarFormat, cifarFormats, selectCifarFiles } from './cifar-formats.ts'
import { convertPickleToBinary } from './cifar-python.ts'

const { cifar10, cifar100 } = cifarFormats
const expected = buildOfficialBytes(cifar10, [9, 0, 4])
/**
 * The same three images as real versions of Python and NumPy have pickled them; see
 * cifar-python.fixture.py.
 */
const fromPython = Object.entries<string>(
  JSON.parse(readFileSync(new URL('cifar-python.fixture.json', import.meta.url), 'utf8')),
).map(
  ([writer, packed]) =>
    [writer, new Uint8Array(gunzipSync(Buffer.from(packed, 'base64')))] as const,
)
const read = (bytes: Uint8Array, count: number | null = null, format = cifar10) =>
  convertPickleToBinary(format, { name: 'x/batch', bytes }, count).bytes
const latin1 = (text: string) => new Uint8Array(Buffer.from(text, 'latin1'))

it.each(fromPython)('reads what %s has written', (_writer, bytes) =>
  expect(read(bytes, 3)).toEqual(expected),
)

it.each([cifar10, cifar100])(
  'prepares the same $title from both versions, as files and as an archive',
  async (format: CifarFormat) => {
    const prepare = async (files: { name: string; bytes: Uint8Array<ArrayBuffer> }[]) => {
      const dropped = files.map(({ name, bytes }) => new File([bytes], name))
      expect(await cifarFileFormat.recognize(dropped)).toBe(format)
      return prepareImages(
        format,
        await cifarFileFormat.read(format, dropped, { skipChecksum: true }),
        {
          partial: true,
          source: 'test',
        },
      )
    }
    const binary = buildOfficialFiles(format, 5)
    const python = binary.map((file) => toPickledFile(format, file))
    const fromBinary = await prepare(binary)
    expect(await prepare(python)).toEqual(fromBinary)
    expect(
      await prepare([
        { name: format.python.archive.fileName, bytes: await buildOfficialArchive(format, python) },
      ]),
    ).toEqual(fromBinary)
  },
)

it('picks the files of one data set from a dropped folder', () => {
  const among = (...names: string[]) =>
    selectCifarFiles(names.map((name) => new File([], name))).map(({ name }) => name)
  expect(among('readme.html', 'data_batch_1', 'batches.meta', 'train', 'test_batch')).toEqual([
    'data_batch_1',
    'test_batch',
  ])
  expect(among('meta', 'test', 'train')).toEqual(['test', 'train'])
  expect(among('cifar-10-python.tar.gz')).toEqual([])
})

it('recognizes the archives of the Python version by their size, under any name', async () => {
  const { bytes, sha256 } = cifar100.python.archive
  expect(await cifarFileFormat.recognize([{ name: 'download', size: bytes } as File])).toBe(
    cifar100,
  )
  expect(() => checkArchive(cifar100, 'download', bytes, sha256)).not.toThrow()
  expect(() => checkArchive(cifar100, 'download', bytes, 'ff')).toThrow(/is ff, expected 85cd44d0/)
  expect(() => checkArchive(cifar10, 'cifar-10-python.tar.gz', 5, '')).toThrow(
    /official cifar-10-python\.tar\.gz has 170498071: cut short/,
  )
})

it('refuses other functions by name, and opcodes that create objects', () => {
  expect(() => read(latin1('\x80\x02cbuiltins\nprint\n)R.'))).toThrow(
    /x\/batch: at byte 2: the pickle names "builtins.print"; allowed: numpy/,
  )
  expect(() => read(latin1('\x80\x04\x8c\x02os\x8c\x06getcwd\x93)R.'))).toThrow(/names "os.getcwd"/)
  expect(() => read(latin1('\x80\x02cnumpy\nndarray\n)\x81.'))).toThrow(/opcode 0x81/)
})

it('says what is wrong in a file', () => {
  const { bytes } = toPickledFile(cifar10, { name: '', bytes: expected })
  const changed = (from: string, to: string) =>
    latin1(Buffer.from(bytes).toString('latin1').replace(from, to))
  expect(() => read(expected)).toThrow(/at byte 0: expected a pickle of protocol 2 to 5/)
  expect(() => read(bytes.subarray(0, 5_000))).toThrow(/cut short at byte 5000/)
  expect(() => read(bytes, 10_000)).toThrow(/3 images, expected 10000.*--part/)
  expect(() => read(bytes, 3, cifar100)).toThrow(/no "coarse_labels", so it is not CIFAR-100/)
  expect(() => read(changed('u1', 'i1'))).toThrow(/3 x 3072 values of type i1/)
  expect(() => read(changed('J\x09\0\0\0', 'J\x09\x01\0\0'))).toThrow(
    /labels\[0\] is 265; CIFAR-10 has 0 to 9/,
  )
  expect(() => read(changed('J\x09\0\0\0', 'J\xff\xff\xff\xff'))).toThrow(/labels\[0\] is -1/)
  expect(() => read(changed('J\x09\0\0\0', ''))).toThrow(/"labels" is not a list of 3 labels/)
})

it('reports any damage with a message for the user', async () => {
  const damage = fc.array(fc.tuple(fc.integer({ min: -150, max: 250 }), fc.nat(255)), {
    minLength: 1,
    maxLength: 3,
  })
  await fc.assert(
    fc.property(fc.constantFrom(...fromPython), damage, ([, original], changes) => {
      const bytes = original.slice()
      for (const [offset, value] of changes) bytes[(offset + bytes.length) % bytes.length] = value
      try {
        expect(read(bytes, 3)).toHaveLength(expected.length)
      } catch (error) {
        expect(error).toBeInstanceOf(LabError)
      }
    }),
    { numRuns: 500 },
  )
})
