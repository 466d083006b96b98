import { describe, expect, it } from 'vitest'
import {
  describeLeftOutFiles,
  describeNameClash,
  findClassesInFolders,
  isHeic,
  isSystemFile,
} from './image-folder.ts'

/** Returns the paths of the pictures in each class. */
const classesOf = (pictures: string[]) =>
  Object.fromEntries(
    findClassesInFolders(pictures).classes.map(({ name, positions }) => [
      name,
      positions.map((position) => pictures[position]),
    ]),
  )

describe('the classes in a folder', () => {
  it('are its subfolders, with all that is in them', () => {
    const pictures = ['dog/1.png', 'cat/2.png', 'cat/1.png', 'cat/old/3.png', 'logo.png']
    expect(classesOf(pictures)).toEqual({
      cat: ['cat/1.png', 'cat/2.png', 'cat/old/3.png'],
      dog: ['dog/1.png'],
    })
    expect(findClassesInFolders(pictures)).toMatchObject({
      base: '',
      unclassifiedPositions: [4],
      splits: [],
    })
  })

  it('are found below the folders that an archive or a download puts around them', () => {
    const pictures = [
      'pets/cover.png',
      'pets/all/cat/1.png',
      'pets/all/cat/2.png',
      'pets/all/dog/1.png',
      'pets/all/dog/2.png',
    ]
    expect(Object.keys(classesOf(pictures))).toEqual(['cat', 'dog'])
    expect(findClassesInFolders(pictures)).toMatchObject({
      base: 'pets/all',
      unclassifiedPositions: [0],
    })
    // This is one class, with a few of its pictures in subfolders.
    expect(
      Object.keys(classesOf(['cat/1.png', 'cat/2.png', 'cat/3.png', 'cat/a/4.png', 'cat/b/5.png'])),
    ).toEqual(['cat'])
  })

  it('are merged across the splits of a data set', () => {
    const pictures = [
      'train/cat/1.png',
      'train/dog/1.png',
      'val/cat/1.png',
      'val/dog/9.png',
      'test/unknown.png',
    ]
    expect(classesOf(pictures)).toEqual({
      cat: ['train/cat/1.png', 'val/cat/1.png'],
      dog: ['train/dog/1.png', 'val/dog/9.png'],
    })
    expect(findClassesInFolders(pictures)).toMatchObject({
      unclassifiedPositions: [4],
      splits: ['train', 'val'],
    })
    expect(
      Object.keys(
        classesOf(['set/seg_train/sea/1.png', 'set/seg_test/sea/2.png', 'set/seg_test/ice/2.png']),
      ),
    ).toEqual(['ice', 'sea'])
    expect(() => findClassesInFolders(['train/cat.1.png', 'test/2.png'])).toThrow(
      'train, test have no subfolders; expected one for each class',
    )
  })

  it('are refused if two folders have the same name', () => {
    expect(() => findClassesInFolders(['cat/2023/1.png', 'dog/2023/1.png'])).toThrow(
      'cat/2023 and dog/2023 have the same name.',
    )
    expect(() =>
      findClassesInFolders(['train/a/cat/1.png', 'train/b/cat/1.png', 'val/a/cat/1.png']),
    ).toThrow('have the same name')
  })

  it('may be many', { tags: 'long' }, () => {
    const pictures = Array.from({ length: 200_000 }, (_, i) => `part/${i % 5_000}/${i}.png`)
    expect(findClassesInFolders(pictures).classes).toHaveLength(5_000)
  })
})

it('reports names that differ only in letter case or Unicode normalization', () => {
  expect(describeNameClash(['Cat', 'cap', 'cat'])).toBe(
    'The classes Cat and cat differ only in letter case',
  )
  expect(describeNameClash(['crème'.normalize('NFC'), 'crème'.normalize('NFD')])).toContain(
    'differ only in how their accents are stored',
  )
  expect(describeNameClash(['creme', 'crème'])).toBeNull()
})

it('one line says how many files were left out, and which', () => {
  const strays = [
    'cat/desktop.ini',
    '__MACOSX/cat/._1.png',
    '__MACOSX/cat/._2.png',
    'cat/Icon\r',
    'cat/notes.txt',
  ]
  expect(strays.map(isSystemFile)).toEqual([true, true, true, true, false])
  expect(describeLeftOutFiles(strays.map((file) => ({ file, reason: 'no image' })))).toEqual([
    'Left out 4 files that cannot be read as images: __MACOSX, cat/Icon, cat/desktop.ini, cat/notes.txt',
  ])
  const many = Array.from({ length: 1_000 }, (_, i) => ({
    file: `${i}.HEIC`,
    reason: 'heic' as const,
  }))
  expect(describeLeftOutFiles(many)).toEqual([
    '1000 HEIC photos, which the lab cannot read; convert them to JPEG: 0.HEIC, 1.HEIC, 10.HEIC, 100.HEIC, 101.HEIC and 995 more',
  ])
  expect(describeLeftOutFiles(many.slice(0, 1))).toEqual([
    '0.HEIC is a HEIC photo, which the lab cannot read; convert it to JPEG',
  ])
})

it('recognizes HEIC files by their first bytes, and does not mistake AVIF for them', () => {
  const start = (brands: string) => new TextEncoder().encode(`\0\0\0\x1cftyp${brands}`)
  expect(
    ['heic\0\0\0\0mif1heic', 'mif1\0\0\0\0mif1heix', 'mif1\0\0\0\0avifmif1', 'isom'].map((brands) =>
      isHeic(start(brands)),
    ),
  ).toEqual([true, true, false, false])
})
