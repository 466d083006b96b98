import { describe, expect, it, vi } from 'vitest'
import { findClasses, isPossibleLabelFile } from './image-labels.ts'

const sideFiles = (files: Record<string, string>) =>
  Object.entries(files).map(([file, text]) => ({
    file,
    bytes: text.length,
    text: async () => text,
  }))

/** Returns the images of each class, and what the user is told. */
async function classesOf(pictures: string[], files: Record<string, string> = {}) {
  const { classes, unclassifiedPositions, notes } = await findClasses(pictures, sideFiles(files))
  return {
    classes: Object.fromEntries(
      classes.map(({ name, positions }) => [
        name,
        positions.map((position) => pictures[position]).join(),
      ]),
    ),
    outside: unclassifiedPositions.map((position) => pictures[position]),
    notes,
  }
}

const flat = ['train/a1.jpg', 'train/b2.JPG', 'train/c3.jpg', 'test/d4.jpg']
const classes = { cat: 'train/a1.jpg,train/c3.jpg', dog: 'train/b2.JPG' }

it('does not read a large table beside folders of classes', async () => {
  const text = vi.fn()
  const found = await findClasses(
    ['cat/1.png', 'dog/1.png'],
    [{ file: '../sales.csv', bytes: 9e7, text }],
  )
  expect(found.classes).toHaveLength(2)
  expect(text).not.toHaveBeenCalled()
})

describe('a table of labels', () => {
  it.each([
    ['with endings', 'id,label\na1.jpg,cat\nb2.jpg,dog\nc3.jpg,cat'],
    [
      'without endings, with semicolons and a title',
      'Pets, 2026;\n\nimage_id;breed\na1;cat\nb2;dog\nc3;cat\n;\n',
    ],
    [
      'with folders, other columns and names that are not there',
      'class,width,filename\ndog,3,x9.jpg\ncat,3,pets\\train\\a1.jpg\ndog,3,train/b2.JPG\ncat,4,train/c3.jpg',
    ],
    ['as pandas writes it', ',Image,Id\n0,a1.jpg,cat\n1,b2.JPG,dog\n2,c3.jpg,cat'],
    ['without a header', 'a1,cat\nb2,dog\nc3,cat'],
  ])('gives the classes of the images in one folder: %s', async (_, table) => {
    const found = await classesOf(flat, { 'train.csv': table })
    expect(found).toMatchObject({ classes, outside: ['test/d4.jpg'] })
    expect(found.notes).toEqual([
      expect.stringMatching(/^The column .* of train\.csv says the class of each image$/),
    ])
  })

  it('refers to the images in the folder of its own name, and matches numbers without their leading zeros', async () => {
    const pictures = ['test/001.png', 'test/002.png', 'train/001.png', 'train/002.png']
    const table = 'id,label\n1,cat\n2,dog'
    expect((await classesOf(pictures, { 'train.csv': table })).classes).toEqual({
      cat: 'train/001.png',
      dog: 'train/002.png',
    })
    await expect(classesOf(pictures, { 'labels.csv': table })).rejects.toThrow(
      'labels.csv names 1 in line 2, which could be test/001.png or train/001.png. Write the folder too',
    )
  })

  it.each([
    [
      'id,healthy,rust\na1,0,0.9\nb2,0.9,0',
      'train.csv has the columns id, healthy, rust, and it is not clear which one says the class',
    ],
    ['id,label\na1,cat\na1,dog', 'train.csv names two classes of a1: cat, and in line 3 dog'],
    ['id,label\n"a1,cat', 'train.csv is no table'],
  ])('is refused if it is unclear', async (table, message) => {
    await expect(classesOf(flat, { 'train.csv': table })).rejects.toThrow(message)
  })

  it('may be one-hot encoded', async () => {
    const table = 'id,healthy,rust\na1,0,1\nb2,1,0'
    expect(await classesOf(flat, { 'train.csv': table })).toMatchObject({
      classes: { healthy: 'train/b2.JPG', rust: 'train/a1.jpg' },
    })
    await expect(classesOf(flat, { 'train.csv': `${table}\nc3,1,1` })).rejects.toThrow(
      'marks healthy and rust in line 4',
    )
  })

  it('must agree with others, and is not taken from beside the folder if it is about something else', async () => {
    const table = 'id,label\na1,cat\nb2,dog\nc3,cat'
    const two = { 'train.csv': table, 'more.csv': table.replace('b2,dog', 'b2,cat') }
    await expect(classesOf(flat, two)).rejects.toThrow(
      'train.csv and more.csv disagree on train/b2.JPG',
    )
    expect((await classesOf(flat, { '../train.csv': table })).classes).toEqual(classes)
    await expect(
      classesOf(flat, { '../dates.csv': 'id,taken\na1,Monday\nb2,Tuesday' }),
    ).rejects.toThrow('have no subfolders')
    expect(
      ['train.csv', 'words.txt', 'notes.txt', 'owners.csv', 'sample_submission.csv'].map(
        isPossibleLabelFile,
      ),
    ).toEqual([true, true, false, false, false])
  })

  it('may write a class in two ways', async () => {
    const found = await classesOf(flat, { 'train.csv': 'id,label\na1,cat\nb2,dog\nc3,Cat\nd4,cat' })
    expect(found.classes).toEqual({
      cat: 'train/a1.jpg,train/c3.jpg,test/d4.jpg',
      dog: 'train/b2.JPG',
    })
    expect(found.notes?.[1]).toBe('Took cat and Cat for one class')
  })

  it('does not override class folders, and a note says so', async () => {
    const pictures = ['part 1/a.png', 'part 1/b.png', 'part 2/c.png']
    const found = await classesOf(pictures, { 'labels.csv': 'file,label\na,cat\nb,dog\nc,cat' })
    expect(Object.keys(found.classes)).toEqual(['part 1', 'part 2'])
    expect(found.notes).toEqual([
      expect.stringContaining(
        'The folders are the classes, and not what the column label of labels.csv says',
      ),
    ])
    expect(
      (await classesOf(pictures, { 'labels.csv': 'file,label\na,x\nb,x\nc,y' })).notes,
    ).toBeUndefined()
  })
})

it('finds classes in the prefixes of file names, except those that cameras write', async () => {
  const kaggle = [
    'train/cat.0.jpg',
    'train/cat.1.jpg',
    'train/dog.0.jpg',
    'train/dog.1.jpg',
    'test1/1.jpg',
    'test1/2.jpg',
  ]
  expect(await classesOf(kaggle)).toEqual({
    classes: { cat: 'train/cat.0.jpg,train/cat.1.jpg', dog: 'train/dog.0.jpg,train/dog.1.jpg' },
    outside: ['test1/1.jpg', 'test1/2.jpg'],
    notes: ['The names of the files begin with their classes'],
  })
  const pets = [
    'american_bulldog_10.jpg',
    'american_bulldog_2.jpg',
    'Ragdoll_1.jpg',
    'Ragdoll_2.jpg',
  ]
  expect(Object.keys((await classesOf(pets)).classes)).toEqual(['american_bulldog', 'Ragdoll'])
  const photos = ['IMG_0001.jpg', 'IMG_0002.jpg', 'DSC_1.jpg', 'DSC_2.jpg']
  expect((await classesOf(photos)).classes).toEqual({})
  expect((await classesOf([...pets, 'logo.png'])).classes).toEqual({})
})

it('Tiny ImageNet has its classes in folders within folders, and their names in words.txt', async () => {
  const pictures = ['n01/a', 'n02/b', 'n03/c'].flatMap((place) => {
    const number = place.slice(0, 3).replace('n', 'n012345')
    return [`train/${number}/images/${number}_0.JPEG`, `train/${number}/images/${number}_1.JPEG`]
  })
  const words =
    'n00001740\tentity\nn01234501\tgoldfish, Carassius auratus\nn01234502\tcrane, bird\nn01234503\tcrane, machine\n'
  const found = await classesOf([...pictures, 'val/images/val_0.JPEG', 'test/images/test_0.JPEG'], {
    'words.txt': words,
  })
  expect(Object.keys(found.classes)).toEqual(['crane, bird', 'crane, machine', 'goldfish'])
  expect(found.classes.goldfish).toBe(pictures.slice(0, 2).join())
  expect(found.outside).toEqual(['val/images/val_0.JPEG', 'test/images/test_0.JPEG'])
  const alone = pictures.map((picture) => picture.replace('train/', ''))
  expect(Object.keys((await classesOf(alone, { '../words.txt': words })).classes)).toHaveLength(3)
  expect(Object.keys((await classesOf(alone)).classes)).toEqual([
    'n01234501',
    'n01234502',
    'n01234503',
  ])
  // ImageNet calls both cranes the same, and nothing else.
  const cranes = words.replace('crane, bird', 'crane').replace('crane, machine', 'crane')
  const named = await classesOf(alone, { 'words.txt': cranes })
  expect(Object.keys(named.classes)).toEqual(['crane (n01234502)', 'crane (n01234503)', 'goldfish'])
})
