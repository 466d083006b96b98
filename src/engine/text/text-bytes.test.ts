import { expect, it } from 'vitest'
import { createTextStream, decodeText } from './text-bytes.ts'

const text = 'Zoë: 中文\n{"a": 1}\n'
const utf8 = Buffer.from(text)
const utf16 = Buffer.from(text, 'utf16le')
const swapped = Buffer.from(utf16).swap16()

/** Reads a file in pieces of `size` bytes. */
async function streamed(bytes: Uint8Array, size: number): Promise<string> {
  const pieces = new ReadableStream<Uint8Array<ArrayBuffer>>({
    start(controller) {
      for (let from = 0; from < bytes.length; from += size)
        controller.enqueue(Uint8Array.from(bytes.subarray(from, from + size)))
      controller.close()
    },
  })
  let read = ''
  for await (const piece of pieces.pipeThrough(createTextStream())) read += piece
  return read
}

const saved: [string, (Buffer | number[])[]][] = [
  ['UTF-8', [utf8]],
  ['UTF-8 with a byte-order mark', [[0xef, 0xbb, 0xbf], utf8]],
  ['UTF-16 of Windows', [[0xff, 0xfe], utf16]],
  ['big-endian UTF-16', [[0xfe, 0xff], swapped]],
  ['Windows line ends', [Buffer.from(text.replaceAll('\n', '\r\n'))]],
  ['old Mac line ends', [Buffer.from(text.replaceAll('\n', '\r'))]],
]

it.each(saved)('reads %s, whole and in pieces', async (_, parts) => {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)))
  expect(decodeText(bytes)).toBe(text)
  for (let size = 2; size <= bytes.length; size++) expect(await streamed(bytes, size)).toBe(text)
})

it('refuses UTF-16 without a byte order mark in every script, and NULs', () => {
  for (const text of ['Борис пишет\n', 'Ā un Ē\n', 'היום יום יפה\n', '今天天气很好。\n', 'a\0b'])
    for (const bytes of [Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
      expect(() => decodeText(bytes)).toThrow(/not in UTF-8.*Save it again with the encoding UTF-8/)
  expect(() => decodeText(Buffer.from('letters\0'))).toThrow('has NUL characters')
})

it('keeps a replacement character that the file really has', () => {
  expect(decodeText(Buffer.from('a\ufffd'))).toBe('a\ufffd')
})

it('reads an empty file', () => {
  expect(decodeText(new Uint8Array())).toBe('')
})

it('tolerates a character that is cut off at the end', async () => {
  expect(await streamed(utf8.subarray(0, 3), 2)).toBe('Zo\ufffd')
  expect(await streamed(Buffer.from([0xc3]), 1)).toBe('\ufffd')
})

it('names the first line that has another encoding', async () => {
  await expect(streamed(Buffer.from('file;owner\r\n1.png;Zoë;', 'latin1'), 12)).rejects.toThrow(
    '(line 2: “1.png;Zo\ufffd;”)',
  )
  expect(() => decodeText(Buffer.from('file;owner\r\n1.png;Zoë', 'latin1'))).toThrow(
    /^is not in UTF-8 \(line 2: “1.png;Zo\ufffd”\). Save it again/,
  )
})

it('names the line of a wrong byte that ends a piece of the file', async () => {
  const bytes = Buffer.from(`${'a'.repeat(4_090)}\n\nCafé crowd\n`, 'latin1')
  await expect(streamed(bytes, 4_096)).rejects.toThrow(/is not in UTF-8 \(line 3:/)
})
