import { expect, it } from 'vitest'
import { describeLeftOutTexts, openTextFile } from './text-files.ts'

async function read(file: Blob): Promise<string> {
  const opened = await openTextFile(file)
  if (typeof opened === 'string') return opened
  let text = ''
  for await (const piece of opened.readChunks()) text += piece
  return text
}

it('refuses another encoding, also behind much English, and UTF-16 without its mark', async () => {
  const english = 'Anna wrote on this day that the garden has tulips.\n'.repeat(2_000)
  expect(await read(new Blob([english, Buffer.from('Grüße\n', 'latin1')]))).toBe('encoding')
  expect(await read(new Blob([Buffer.from(english, 'utf16le')]))).toBe('encoding')
})

it('reads Unicode, and leaves out white space around the text', async () => {
  expect(await read(new Blob([' \n', 'a  \r\nb', ' '.repeat(100_000), 'c\n\n']))).toBe(
    `a  \nb${' '.repeat(100_000)}c\n`,
  )
  expect(await read(new Blob([Buffer.from('\ufeffБорис пишет каждый день', 'utf16le')]))).toBe(
    'Борис пишет каждый день\n',
  )
})

it('returns the reason why a file is unusable', async () => {
  const files: [string, BlobPart][] = [
    ['rich.txt', '{\\rtf1\\ansi Hello}'],
    ['page.txt', '\ufeff\n<!DOCTYPE html><p>Hello'],
    ['unicode-page.txt', Buffer.from('<html><p>Hello', 'utf16le')],
    ['paper.txt', '%PDF-1.7'],
    ['word.txt', 'PK\x03\x04............word/document.xml'],
    ['office.txt', 'PK\x03\x04............mimetypeapplication/vnd.oasis.opendocument.text'],
    ['chinese.txt', Uint8Array.of(0xc4, 0xe3, 0xba, 0xc3, 0xa3, 0xac, 0xca, 0xc0, 0xbd, 0xe7)],
    ['dos.txt', Buffer.from('Gr\x81\xe1e aus K\x94ln. Sch\x94ne \x8epfel f\x81r dich.', 'latin1')],
    ['photo.txt', Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 13, 10, 26, 10, 0, 0, 0, 13)],
    ['damaged.txt', 'Hello\0 and goodbye'],
    ['blank.txt', ' \n'],
  ]
  const leftOut = []
  for (const [file, content] of files) {
    const why = await openTextFile(new Blob([content]))
    if (typeof why !== 'string') throw new Error(`${file} was read`)
    leftOut.push({ file, reason: why })
  }
  expect(describeLeftOutTexts(leftOut)).toEqual([
    'Left out rich.txt, page.txt, unicode-page.txt, paper.txt, word.txt and 1 more, which have formatting. Save them as plain text (.txt)',
    'Left out chinese.txt, dos.txt, which are not in UTF-8. Save them again with the encoding UTF-8',
    'Left out photo.txt, damaged.txt, which are not text files',
    'Left out blank.txt, which is empty',
  ])
})
