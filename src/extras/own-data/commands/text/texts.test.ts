import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { strToU8, zipSync } from 'fflate'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { detokenize, PASSAGE_BYTES } from '../../../../engine/index.ts'
import { prepareRunFromFlags } from '../user-data.fixture.ts'
import { openTextDataset } from './text-dataset.ts'

let root: string
beforeAll(() => {
  root = mkdtempSync(path.join(tmpdir(), 'tabswarm-texts-'))
})
afterAll(() => rmSync(root, { recursive: true }))

/** Creates a folder with these files. */
function folderOf(files: Record<string, string | Buffer>): string {
  const folder = mkdtempSync(path.join(root, 'texts-'))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true })
    writeFileSync(path.join(folder, name), content)
  }
  return folder
}

async function read(folder: string, flags: Record<string, string> = {}) {
  const { config, shards, source } = await prepareRunFromFlags({
    dataset: `texts:${folder}`,
    ...flags,
  })
  return { config, dealt: shards, lines: source.notes }
}

const long = (word: string, passages = 10) =>
  word.repeat((passages * PASSAGE_BYTES) / word.length + 1)

it('each file or subfolder is an author, whose texts stay with one worker', async () => {
  const folder = folderOf({
    'ada.txt': long('qqqq.'),
    'ben/one.md': long('zzzz.'),
    'ben/old/two.txt': Buffer.from(`\ufeff${long('ZZZZ.')}`, 'utf16le'),
    'eve.txt': long('jjjj.'),
    'short.txt': 'too short',
    'photo.jpg': Buffer.from([0xff, 0xd8, 0xff, 0xe0, 0, 16]),
    'carla.docx': Buffer.from('PK\x03\x04word/document.xml'),
    'oma.txt': long('Liebe Grüße aus Köln, bis bald. '),
    'opa.txt': Buffer.from(long('Liebe Grüße aus Köln, bis bald. '), 'latin1'),
  })
  const { config, dealt, lines } = await read(folder, { workers: '2' })
  expect(config).toMatchObject({
    dataset: 'own-texts',
    model: 'gpt-tiny',
    classNames: ['ada', 'ben', 'eve', 'oma'],
    partition: 'owners',
    workers: 2,
  })
  const authorsOf = dealt.map(({ labels }) => [...new Set(labels)])
  expect(authorsOf.flat().sort()).toEqual([0, 1, 2, 3])
  for (const { images, labels } of dealt) {
    expect(images.length).toBe(labels.length * PASSAGE_BYTES)
    const text = detokenize(images).toLowerCase()
    for (const [label, letter] of ['q', 'z', 'j'].entries())
      expect(text.includes(letter)).toBe(labels.includes(label))
  }
  expect(lines).toEqual([
    'Authors: ada, ben, eve, oma',
    'Left out carla.docx, which has formatting. Save it as plain text (.txt)',
    'Left out opa.txt, which is not in UTF-8. Save it again with the encoding UTF-8',
    'Left out photo.jpg, which is neither .txt nor .md',
    'Left out short, whose texts are shorter than a passage, which is about 500 characters',
    'So nothing is learned from carla, opa',
  ])

  expect((await read(folder)).config.workers).toBe(4)
  const mixed = await read(folder, { workers: '4', partition: 'iid' })
  expect(mixed.dealt.map(({ labels }) => labels.length)).toEqual([12, 12, 12, 12])
})

it('leaves out authors with too little text if each author has a worker', async () => {
  const folder = folderOf({
    'ada.txt': long('q.'),
    'ben.txt': long('z.'),
    'eve.txt': long('j.', 2),
  })
  const { config, lines } = await read(folder)
  expect(config).toMatchObject({ classNames: ['ada', 'ben'], workers: 2 })
  expect(lines).toEqual([
    'Authors: ada, ben',
    'Left out eve, who has less than 5 passages, about a page of text. Each worker needs so many',
  ])
  expect((await read(folder, { workers: '1' })).config.classNames).toEqual(['ada', 'ben', 'eve'])
  // A run that is repeated has the same authors again.
  expect((await read(folder, { workers: '2', classNames: 'ada,ben' })).dealt).toHaveLength(2)
})

it('workers share a single file', async () => {
  const { config, dealt, lines } = await read(
    path.join(folderOf({ 'novel.log': long('Call me Ishmael. ', 40) }), 'novel.log'),
  )
  expect(config).toMatchObject({ classNames: ['novel'], partition: 'iid', workers: 4 })
  expect(dealt.map(({ labels }) => labels.length)).toEqual([7, 7, 7, 7])
  expect(lines).toEqual(['Authors: novel'])
})

it('reads a ZIP file like the folder in it, and sorts authors in natural order', async () => {
  const file = path.join(folderOf({}), 'letters.zip')
  const texts = {
    'letters/10.txt': long('q.'),
    'letters/9.txt': long('z.'),
    'letters/old/1.txt': long('j.'),
    '__MACOSX/letters/._9.txt': 'x',
  }
  writeFileSync(
    file,
    zipSync(Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, strToU8(text)]))),
  )
  const { config, dealt, lines } = await read(file, { classNames: 'nine,ten,old', workers: '1' })
  expect(detokenize(dealt[0].images.subarray(0, 9))).toContain('z.')
  expect([config.classNames, lines]).toEqual([
    ['nine', 'ten', 'old'],
    ['Authors: nine (9), ten (10), old'],
  ])
  await expect(
    read(path.join(folderOf({ 'pets.tgz': Buffer.from('\x1f\x8b', 'latin1') }), 'pets.tgz')),
  ).rejects.toThrow('Unpack it first')
})

it('says what is wrong with a folder', async () => {
  await expect(read(path.join(root, 'nowhere'))).rejects.toThrow(
    /nowhere cannot be read .* expected a text file, or a folder/,
  )
  await expect(read(folderOf({ 'photo.jpg': '' }))).rejects.toThrow(
    'has no texts; expected a text file',
  )
  await expect(
    read(folderOf({ 'ada.txt': Buffer.from([0xc4, 0xe3, 0xba, 0xc3]) })),
  ).rejects.toThrow(
    /has no texts.* Left out ada\.txt, which is not in UTF-8\. Save it again with the encoding UTF-8/,
  )
  await expect(read(folderOf({ 'ada.txt': long('q.', 4) }))).rejects.toThrow(
    '4 passages are too few for 1 workers, of which each needs 5.',
  )
  await expect(openTextDataset({ dataset: 'own-texts' })).rejects.toThrow(
    '--dataset: expected texts:PATH, a text file, or a folder',
  )
  await expect(read(folderOf({ 'ada.txt': long('q.') }), { classNames: 'x,y' })).rejects.toThrow(
    '--class-names: got 2 names for 1 authors: ada',
  )
  await expect(read(root, { owners: 'owners.csv' })).rejects.toThrow(
    '--owners: got owners.csv; allowed only with --dataset folder:PATH',
  )
  expect(await openTextDataset({ dataset: 'speeches' })).toBeNull()
})
