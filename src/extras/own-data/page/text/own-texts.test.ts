import { strToU8, zipSync } from 'fflate'
import { beforeEach, expect, it } from 'vitest'
import { detokenize, PASSAGE_BYTES, splitIntoPassages } from '../../../../engine/index.ts'
import {
  addTextFiles,
  buildOwnTextExamples,
  countPassages,
  MAX_CHARACTERS,
  mergeTexts,
  removeTextFile,
  removeTexts,
  setTypedText,
  useOwnTexts,
} from './own-texts.ts'

beforeEach(removeTexts)

const fileOf = (name: string, ...content: BlobPart[]) => new File(content, name)
const words = (count: number, word = 'ship') =>
  Array.from({ length: count }, (_, i) => `${word} ${i}`).join(' ')

it('cuts typed text and files into passages together', async () => {
  expect(setTypedText(`  ${words(400)}  `)).toBeNull()
  expect(
    await addTextFiles([fileOf('a.txt', words(400, 'Möwe')), fileOf('b.md', words(3, 'brief'))]),
  ).toEqual([])
  const { images, labels } = buildOwnTextExamples()
  expect(labels.length).toBe(countPassages(useOwnTexts.getState()))
  expect(images.length).toBe(labels.length * PASSAGE_BYTES)
  expect(new Set(labels)).toEqual(new Set([0]))
  const text = detokenize(images)
  expect(text).toMatch(/^ship 0 ship 1 /)
  // One text ends with its line, and the next one follows.
  expect(text).toContain('ship 399\nMöwe 0 Möwe 1')

  // A line that is there twice stays there twice, and an empty one stays empty.
  setTypedText('one\n\none')
  expect(buildOwnTextExamples().images).toEqual(
    splitIntoPassages(`one\n\none\n${words(400, 'Möwe')}\n${words(3, 'brief')}\n`),
  )

  const before = buildOwnTextExamples().labels.length
  removeTextFile(useOwnTexts.getState().files.filter(({ name }) => name === 'a.txt')[0])
  expect(buildOwnTextExamples().labels.length).toBeLessThan(before)
})

it('keeps two files with the same name, and notices a file that is there already', async () => {
  expect(await addTextFiles([fileOf('notes.txt', 'Monday')])).toEqual([])
  expect(
    await addTextFiles([fileOf('notes.txt', 'Tuesday'), fileOf('notes.txt', 'Wednesday')]),
  ).toEqual([])
  expect(await addTextFiles([fileOf('copy.txt', 'Monday\n')])).toEqual([
    'Left out copy.txt, whose text is there already.',
  ])
  expect(useOwnTexts.getState().files).toEqual([
    { name: 'notes.txt', text: 'Monday\n' },
    { name: 'notes (2).txt', text: 'Tuesday\n' },
    { name: 'notes (3).txt', text: 'Wednesday\n' },
  ])
})

it('takes the texts of a folder, and names the other files in it', async () => {
  const inFolder = (path: string, content: BlobPart) =>
    Object.assign(fileOf(path.split('/').at(-1) ?? '', content), { path })
  const problems = await addTextFiles([
    inFolder('/diary/may.txt', 'May'),
    inFolder('/diary/old/june.md', 'June'),
    inFolder('/diary/.DS_Store', 'x'),
    inFolder('/diary/beach.jpg', Uint8Array.of(0xff, 0xd8, 0xff, 0xe0, 0, 16)),
    inFolder('/diary/july.rtf', '{\\rtf1 July}'),
  ])
  expect(useOwnTexts.getState().files.map(({ name }) => name)).toEqual([
    'diary/may.txt',
    'diary/old/june.md',
  ])
  const packed = zipSync({
    'old/august.txt': strToU8('August'),
    'old/sea.png': Uint8Array.of(0x89, 0x50, 0),
  })
  expect(
    await addTextFiles([
      fileOf('year.zip', packed as BlobPart),
      fileOf('broken.zip', 'PK\x03\x04'),
    ]),
  ).toEqual([
    expect.stringContaining('broken.zip: damaged'),
    'Left out old/sea.png, which is neither .txt nor .md.',
  ])
  expect(useOwnTexts.getState().files.at(-1)).toEqual({ name: 'old/august.txt', text: 'August\n' })
  expect(problems).toEqual([
    'Left out diary/july.rtf, which has formatting. Save it as plain text (.txt).',
    'Left out diary/beach.jpg, which is neither .txt nor .md.',
  ])
})

it('refuses files that are not text, and more text than the limit', async () => {
  const long = 'x'.repeat(MAX_CHARACTERS)
  expect(
    await addTextFiles([
      fileOf('photo.txt', Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0, 0, 0, 13)),
      fileOf('blank.md', ' \n'),
      fileOf('novel.txt', long, 'x'),
      fileOf('library.txt', long, long, long, long, 'x'),
      fileOf('short.txt', 'x'),
    ]),
  ).toEqual([
    'Left out photo.txt, which is not a text file.',
    'Left out blank.md, which is empty.',
    'Left out library.txt, novel.txt, because a tab can have 1,000,000 characters of text.',
  ])
  expect(useOwnTexts.getState().files.map(({ name }) => name)).toEqual(['short.txt'])
  removeTexts()
  expect(setTypedText('kept')).toBeNull()
  expect(setTypedText(`${long}x`)).toContain('1,000,001 characters')
  expect(useOwnTexts.getState()).toEqual({ typed: 'kept', files: [] })
})

it('puts restored texts before those that the user has added in the meantime', () => {
  const notes = { name: 'notes.txt', text: 'old' }
  const added = { typed: 'two', files: [{ ...notes, text: 'new' }] }
  expect(mergeTexts({ typed: 'one', files: [notes] }, added)).toEqual({
    typed: 'one\ntwo',
    files: [notes, { name: 'notes (2).txt', text: 'new' }],
  })
})
