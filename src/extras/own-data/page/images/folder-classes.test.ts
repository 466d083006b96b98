import { expect, it } from 'vitest'
import { matchFolderClasses } from './folder-classes.ts'

const read = (...paths: string[]) => ({
  pictures: paths.map((path, i) => ({ path, bytes: Uint8Array.of(i) })),
  leftOut: [],
  sideFiles: [],
})
const known = [{ key: 'Kitty', name: 'Cat' }]

it('each subfolder of a dropped folder is a class, under its whole name', async () => {
  const long = 'Holiday pictures of class 7b, '
  const result = await matchFolderClasses(
    known,
    read(
      `pets/${long}dogs/1.png`,
      `pets/${long}cats/1.png`,
      'pets/cat/1.png',
      'pets/cat/2.png',
      'pets/all.png',
    ),
  )
  expect(result).toEqual({
    classes: [
      { key: 'Kitty', name: 'cat', folder: 'cat', pictures: [Uint8Array.of(2), Uint8Array.of(3)] },
      { key: null, name: `${long}cats`, folder: `${long}cats`, pictures: [Uint8Array.of(1)] },
      { key: null, name: `${long}dogs`, folder: `${long}dogs`, pictures: [Uint8Array.of(0)] },
    ],
    testPictures: [],
    leftOut: [{ file: 'pets/all.png', reason: 'no class' }],
    notes: [],
  })
})

it('keeps the test set of a dropped folder, and leaves its validation set out', async () => {
  const paths = ['train', 'test', 'val'].flatMap((split) =>
    ['cat', 'dog'].map((name) => `pets/${split}/${name}/1.png`),
  )
  expect(await matchFolderClasses([], read(...paths))).toMatchObject({
    classes: [{ pictures: { length: 2 } }, { pictures: { length: 2 } }],
    testPictures: [Uint8Array.of(2), Uint8Array.of(3)],
    notes: [expect.stringContaining('2 images of test to test; 2 images of val are not used')],
  })
})

it('imports nothing from a folder that cannot be imported completely', async () => {
  const many = Array.from({ length: 64 }, (_, i) => `pets/${i}/1.png`)
  expect(await matchFolderClasses(known, read(...many))).toBe(
    'With this folder there would be 65 classes, and a model can learn 64 at most.',
  )
  expect(await matchFolderClasses([], read('pets/Dog/1.png', 'pets/dog/1.png'))).toContain(
    'Dog and dog differ only in letter case. Rename one folder',
  )
  expect(await matchFolderClasses([], read('pets/cat/a/1.png', 'pets/dog/a/1.png'))).toContain(
    'pets/cat/a and pets/dog/a have the same name.',
  )
  expect(
    await matchFolderClasses([], read(`pets/${'x'.repeat(101)}/1.png`, 'pets/dog/1.png')),
  ).toContain('at most 100 characters; this one has 101')
  expect(await matchFolderClasses([], read('1.png'))).toContain('not in subfolders')
  expect(await matchFolderClasses([], read())).toContain('no pictures')
})

it('reads the classes from a table among the images', async () => {
  const beside = [{ file: 'pets/train.csv', text: async () => 'id;label\n1;cat\n2;dog\n3;' }]
  const result = await matchFolderClasses([], {
    ...read('pets/train/1.png', 'pets/train/2.png', 'pets/train/3.png'),
    sideFiles: beside,
  })
  expect(result).toMatchObject({
    classes: [{ name: 'cat' }, { name: 'dog' }],
    leftOut: [{ file: 'pets/train/3.png', reason: 'no label' }],
    notes: ['The column label of pets/train.csv says the class of each image'],
  })
})
