// @module-tag long

import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { encode } from 'bmp-ts'
import { zipSync } from 'fflate'
import sharp from 'sharp'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import type { OpenedCheckpoint } from '../../../../cluster/index.ts'
import type { TrainedModel } from '../../../../engine/index.ts'
import { prepareRunFromFlags } from '../user-data.fixture.ts'
import type { openFolderDataset } from './folder-dataset.ts'

/** Pictures of a single color each, wider than high, in several formats. */
const colors = { blue: ['#0000ff', '#0000fe'], red: ['#ff0000', '#fe0000', '#fd0000'] }
let folder: string
beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-pictures-'))
  for (const [name, shades] of Object.entries(colors)) {
    mkdirSync(path.join(folder, name))
    for (const [i, background] of shades.entries())
      await sharp({ create: { width: 90, height: 60, channels: 3, background } }).toFile(
        path.join(folder, name, `${i}.${['png', 'webp', 'tiff'][i]}`),
      )
  }
  writeFileSync(path.join(folder, 'red', '.DS_Store'), '')
})
afterEach(() => vi.unstubAllEnvs())
afterAll(() => rmSync(folder, { recursive: true }))

const read = async (
  flags: Record<string, string>,
  earlier?: Parameters<typeof openFolderDataset>[1],
) => {
  const { config, shards, source, buildRunFiles } = await prepareRunFromFlags(
    { dataset: `folder:${folder}`, ...flags },
    earlier,
  )
  return {
    config,
    pictures: shards,
    lines: source.notes.filter((note) => !note.startsWith('Cropped')),
    notes: source.notes,
    files: buildRunFiles?.(config),
  }
}

/** Creates a folder for one test, with copies of these pictures: `{ 'a/cat': 'red' }` */
function arranged(places: Record<string, keyof typeof colors>): string {
  const root = mkdtempSync(path.join(folder, '.arranged-'))
  for (const [place, color] of Object.entries(places))
    cpSync(path.join(folder, color), path.join(root, place), { recursive: true })
  return root
}

it('says that an image is too large, and not that it is none', async () => {
  const root = arranged({ blue: 'blue', red: 'red' })
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" width="24000" height="24000"/>'
  writeFileSync(path.join(root, 'red', 'huge.svg'), svg)
  const { lines } = await read({ dataset: `folder:${root}`, workers: '1' })
  expect(lines).toContain('Left out 1 file with more than 16,383 x 16,383 pixels: red/huge.svg')
})

it('partitions a folder among the workers, with each image once and at 32 x 32 pixels', async () => {
  const dataset = `folder:${arranged({ blue: 'blue', 'blue/more': 'blue', red: 'red', 'red/more': 'red' })}`
  const { config, pictures } = await read({ dataset, workers: '2', partition: 'iid' })
  expect(config).toMatchObject({ dataset: 'own', workers: 2, trainImages: 64 })
  expect(pictures.map(({ labels }) => labels.length)).toEqual([5, 5])
  await expect(read({ dataset, workers: '3' })).rejects.toThrow(
    '10 images are too few for 3 workers, of which each needs 5.',
  )
  const settings = path.join(folder, '.settings.json')
  writeFileSync(settings, JSON.stringify({ workers: 2, partition: 'iid' }))
  expect((await read({ dataset, config: settings })).config).toMatchObject({
    workers: 2,
    partition: 'iid',
  })
  for (const { images, labels } of pictures)
    for (const [i, label] of labels.entries()) {
      const [red, green, blue] = images.subarray(i * 3_072, i * 3_072 + 3)
      expect([red > 240, green < 5, blue > 240]).toEqual([label === 1, true, label === 0])
    }
})

describe('folders 1, 2 and 10', () => {
  const numbered = () => `folder:${arranged({ 1: 'red', 2: 'red', 10: 'blue', '10/more': 'blue' })}`
  /** The class of the blue pictures, which are in folder 10. */
  const blueIn = ({ config, pictures: [{ images, labels }] }: Awaited<ReturnType<typeof read>>) =>
    config.classNames[labels.find((_, i) => images[i * 3_072] === 0) ?? -1]

  it('become classes in natural order, and a printed line maps folders to class names', async () => {
    const plain = await read({ dataset: numbered(), workers: '1' })
    expect([plain.config.classNames, blueIn(plain)]).toEqual([['1', '2', '10'], '10'])
    const named = await read({ dataset: numbered(), workers: '1', classNames: 'one, two, ten' })
    expect(blueIn(named)).toBe('ten')
    expect(named.notes).toContainEqual(
      expect.stringMatching(/^Cropped 10 of 10 images .* up to 33 %/),
    )
    expect(named.lines).toEqual([
      'Classes: one (folder 1), two (folder 2), ten (folder 10)',
      expect.stringContaining('Left out 2 files that cannot be read as images'),
    ])
    expect(named.files).toEqual({
      'classes.csv': 'class,folder,images\none,1,3\ntwo,2,3\nten,10,4\n',
    })
    // These are their own names, in another order.
    expect(blueIn(await read({ dataset: numbered(), workers: '1', classNames: '10, 2, 1' }))).toBe(
      '10',
    )
  })

  it('keep the order that a checkpoint or a model has', async () => {
    const dataset = numbered()
    const saved = async (classNames: string, files = {}) => {
      const { config } = await read({ dataset, workers: '1', classNames })
      const home = arranged({})
      for (const [name, content] of Object.entries(files))
        writeFileSync(path.join(home, name), String(content))
      return { resumedRun: { folder: home, checkpoint: { config } as OpenedCheckpoint } }
    }
    const resume = { dataset, resume: 'a run' }
    // Earlier releases took folder 10 for the second class, and a model that has learned this must
    // go on with it.
    expect(blueIn(await read(resume, await saved('one, two, ten')))).toBe('two')
    expect(blueIn(await read(resume, await saved('1, 10, 2')))).toBe('10')
    const { files } = await read({ dataset, workers: '1', classNames: 'one, two, ten' })
    expect(blueIn(await read(resume, await saved('one, two, ten', files)))).toBe('ten')
    const fewer = { 'classes.csv': 'class,folder,images\none,1,3\ntwo,2,3\n' }
    await expect(read(resume, await saved('one, two, ten', fewer))).rejects.toThrow(
      'has the classes 1, 2, 10, but the run that goes on has 1, 2',
    )
    const trained = {
      classNames: ['2', '10', '1'],
      imageShape: [32, 32, 1],
      mean: [0.5],
      std: [0.25],
    } as TrainedModel
    expect((await read({ dataset, workers: '1' }, { parentModel: trained })).config).toMatchObject({
      classNames: trained.classNames,
      imageStatistics: '0.5/0.25',
    })
  })
})

it('lists only some of very many classes, and points to classes.csv', async () => {
  const dataset = `folder:${arranged(Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`class ${i}`, 'blue'])))}`
  const { lines } = await read({ dataset, workers: '1' })
  expect(lines[0]).toMatch(
    /: class 0, class 1, .*, class 11 and 8 more; classes\.csv in the folder of the results has all$/,
  )
})

it('reads a ZIP file like the folder in it, and names it in messages', async () => {
  // A test's thread may end without removing what was unpacked, so that goes where the tests clean
  // up.
  vi.stubEnv('TMPDIR', arranged({}))
  const pets = arranged({
    'pets/blue': 'blue',
    'pets/blue/more': 'blue',
    'pets/red': 'red',
    'pets/red/more': 'red',
  })
  const files = readdirSync(pets, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  )
  const contents = files.map(({ parentPath, name }) => path.join(parentPath, name))
  const zip = path.join(folder, '.pets.zip')
  writeFileSync(
    zip,
    zipSync(
      Object.fromEntries(contents.map((file) => [path.relative(pets, file), readFileSync(file)])),
    ),
  )
  const choice = { workers: '2', partition: 'iid' }
  const [packed, loose] = [
    await read({ dataset: `folder:${zip}`, ...choice }),
    await read({ dataset: `folder:${pets}`, ...choice }),
  ]
  expect(packed.config.classNames).toEqual(['blue', 'red'])
  expect(packed).toEqual(loose)
  await expect(read({ dataset: `folder:${zip}`, workers: '3' })).rejects.toThrow(
    '10 images are too few for 3 workers',
  )
  writeFileSync(zip, zipSync({ 'blue/1.png': readFileSync(contents[0]) }))
  await expect(read({ dataset: `folder:${zip}` })).rejects.toThrow(
    `${zip} has images of one class only, blue`,
  )
  writeFileSync(zip, 'no archive')
  await expect(read({ dataset: `folder:${zip}` })).rejects.toThrow(`${zip}: no ZIP file`)
})

it('supports non-IID partitions, as long as each worker gets enough images', async () => {
  const more = ['', '/a', '/b', '/c', '/d', '/e']
  const dataset = `folder:${arranged(
    Object.fromEntries(
      more.flatMap((inner) => [
        [`blue${inner}`, 'blue'],
        [`red${inner}`, 'red'],
      ]),
    ),
  )}`
  const { pictures } = await read({
    dataset,
    workers: '2',
    partition: 'classes',
    classesPerWorker: '1',
  })
  expect(pictures.flatMap(({ labels }) => [...new Set(labels)]).toSorted()).toEqual([0, 1])
  await expect(
    read({ dataset, workers: '4', partition: 'dirichlet-uneven', alpha: '0.01' }),
  ).rejects.toThrow(
    /^partition: with dirichlet-uneven, a worker would get \d of the 30 images, and each needs 5\./,
  )
})

it('assigns images to workers by a table of owners', async () => {
  const dataset = `folder:${arranged({ blue: 'blue', 'blue/more': 'blue', red: 'red', 'red/more': 'red' })}`
  const owners = path.join(folder, 'who.csv')
  const write = (owned: Record<string, string[]>) =>
    writeFileSync(
      owners,
      [
        'file;owner',
        ...Object.entries(owned).flatMap(([owner, files]) =>
          files.map((file) => `${file};${owner}`),
        ),
      ].join('\r\n'),
    )
  const zoe = ['blue/0.png', 'red/0.png', 'red/1.webp', 'red/2.tiff', 'red/more/0.png']
  const al = [
    'blue/1.webp',
    'blue/more/0.png',
    'blue/more/1.webp',
    'red/more/1.webp',
    'red/more/2.tiff',
  ]
  write({ Zoë: zoe, Al: al })
  const { pictures } = await read({ dataset, owners })
  expect(pictures.map(({ labels }) => [...labels])).toEqual([
    [0, 0, 0, 1, 1],
    [0, 1, 1, 1, 1],
  ])
  await expect(read({ dataset, owners, workers: '3' })).rejects.toThrow(
    '--workers: got 3; allowed: 2, for so many people own the images',
  )
  write({ Zoë: zoe, zoë: al })
  const joined = await read({ dataset, owners })
  expect(joined.pictures.map(({ labels }) => labels.length)).toEqual([10])
  expect(joined.lines).toContainEqual(
    expect.stringMatching(
      /^Took Zoë and zoë for one owner\. If they are different people, give them/,
    ),
  )
  const earlier = {
    resumedRun: {
      folder: null,
      checkpoint: { config: { ...joined.config, workers: 2 } } as OpenedCheckpoint,
    },
  }
  const resumed = await read({ dataset, owners, resume: 'a run' }, earlier)
  expect(resumed.pictures).toHaveLength(2)
  expect(resumed.lines).toContain(
    'The owners Zoë and zoë differ only in letter case; this run began with two, and keeps them',
  )
  write({ Alice: [...zoe, ...al.slice(1)], Alicia: al.slice(0, 1) })
  await expect(read({ dataset, owners })).rejects.toThrow(
    'Alicia has 1 image that the lab can read; each owner needs at least 5. Did you mean Alice?',
  )
})

it('assigns whole owners to fewer workers, from a table or from a folder for each owner', async () => {
  const homes = ['ada', 'ben', 'cem', 'dan']
  const places = homes.flatMap((owner) => [
    [`${owner}/blue`, 'blue'],
    [`${owner}/red`, 'red'],
  ])
  const dataset = `folder:${arranged({ ...Object.fromEntries(places), 'ada/red/more': 'red', 'ada/red/again': 'red' })}`
  const sizes = ({ pictures }: Awaited<ReturnType<typeof read>>) =>
    pictures.map(({ labels }) => labels.length).toSorted((a, b) => a - b)
  const dealt = await read({ dataset, partition: 'owners', workers: '2' })
  expect(dealt.config).toMatchObject({ classNames: ['blue', 'red'], workers: 2 })
  expect(sizes(dealt)).toEqual([10, 16])
  expect(sizes(await read({ dataset, partition: 'owners' }))).toEqual([5, 5, 5, 11])
  await expect(read({ dataset, partition: 'owners', workers: '5' })).rejects.toThrow(
    'got 5, but the 26 images belong to 4 owners',
  )
  await expect(read({ dataset })).rejects.toThrow('have the same name')
  await expect(read({ dataset: `${dataset}/ada`, partition: 'owners' })).rejects.toThrow(
    'ada does not say who owns which image; expected a folder for each owner',
  )

  const classes = arranged({ blue: 'blue', 'blue/more': 'blue', red: 'red', 'red/more': 'red' })
  const files = readdirSync(classes, { recursive: true, withFileTypes: true }).filter(({ name }) =>
    /^\d/.test(name),
  )
  const rows = files.map(
    ({ parentPath, name }, i) => `${path.relative(classes, path.join(parentPath, name))},${i % 3}`,
  )
  writeFileSync(path.join(classes, 'owners.csv'), ['file,owner', ...rows].join('\n'))
  const tabled = await read({ dataset: `folder:${classes}`, partition: 'owners', workers: '1' })
  expect(sizes(tabled)).toEqual([10])
  await expect(
    read({ dataset: `folder:${classes}`, partition: 'owners', workers: '2' }),
  ).rejects.toThrow(/with owners, a worker would get [34] of the 10 images, and each needs 5/)
})

it('leaves out files that are not images with a note, and uses the others', async () => {
  const root = arranged({ 'pets/cat, tabby': 'red', 'pets/dog': 'blue' })
  const put = (file: string, content: string | Buffer) =>
    writeFileSync(path.join(root, 'pets', file), content)
  put('desktop.ini', '')
  put('dog/notes.txt', 'good dog')
  const [jpeg, heic] = [
    Buffer.from([0xff, 0xd8, 0xff, 0xdb, 0, 67]),
    Buffer.from('\0\0\0\x1cftypheic\0\0\0\0mif1heic'),
  ]
  put('dog/broken.jpg', jpeg)
  put('dog/IMG_0001.HEIC', heic)
  const { config, pictures, lines } = await read({ dataset: `folder:${root}`, workers: '1' })
  expect(config.classNames).toEqual(['cat, tabby', 'dog'])
  expect(pictures.map(({ labels }) => labels.toSorted())).toEqual([
    Uint8Array.from([0, 0, 0, 1, 1]),
  ])
  expect(lines).toEqual([
    'Classes, named after their folders: "cat, tabby", dog',
    'Left out 4 files that cannot be read as images: pets/cat, tabby/.DS_Store, pets/desktop.ini, pets/dog/broken.jpg, pets/dog/notes.txt',
    'pets/dog/IMG_0001.HEIC is a HEIC photo, which the lab cannot read; convert it to JPEG',
  ])
  rmSync(path.join(root, 'pets/dog/0.png'))
  rmSync(path.join(root, 'pets/dog/1.webp'))
  await expect(read({ dataset: `folder:${root}`, workers: '1' })).rejects.toThrow(
    'has no image of dog that the lab can read',
  )
})

it('reads BMP files and truncated JPEG files', async () => {
  const root = arranged({ cat: 'red', dog: 'blue' })
  const put = (file: string, content: Buffer) => writeFileSync(path.join(root, file), content)
  const pixels = (...abgr: number[]) =>
    Buffer.from(Array.from({ length: 40 * 30 }, () => abgr).flat())
  for (const bitPP of [8, 24, 32] as const) {
    const palette = [0, 1].map((i) => ({ red: 0, green: 0, blue: 255 * i, quad: 0 }))
    const data = pixels(0, 255, 0, 0)
    put(
      `dog/${bitPP}.bmp`,
      encode({
        data,
        bitPP,
        width: 40,
        height: 30,
        ...(bitPP === 8 && { palette, colors: 2 }),
      } as never).data,
    )
  }
  const noise = Buffer.from(Uint8Array.from({ length: 90 * 60 * 3 }, (_, i) => (i * i) % 251))
  const jpeg = await sharp(noise, { raw: { width: 90, height: 60, channels: 3 } })
    .jpeg()
    .toBuffer()
  put('dog/whole.jpg', jpeg)
  put('dog/without end.jpg', jpeg.subarray(0, -2))
  put('dog/mostly missing.jpg', jpeg.subarray(0, jpeg.length / 3))
  const { pictures, lines } = await read({ dataset: `folder:${root}`, workers: '1' })
  const [{ images, labels }] = pictures
  const dogs = [...labels.keys()]
    .filter((i) => labels[i] === 1)
    .map((i) => images.subarray(i * 3_072, (i + 1) * 3_072))
  const isBlue = (picture: Uint8Array) =>
    picture.every((value, i) => (i % 3 === 2 ? value > 250 : value < 5))
  const noisy = dogs.filter((picture) => !isBlue(picture))
  expect([dogs.length, noisy.length]).toEqual([7, 2])
  expect(noisy[0]).toEqual(noisy[1])
  expect(lines).toEqual([
    'Classes, named after their folders: cat, dog',
    'Left out 1 file that cannot be read as an image: cat/.DS_Store',
    'Left out 1 file of which most is missing: dog/mostly missing.jpg',
    'Read 1 file without its end, as far as it goes: dog/without end.jpg',
  ])
})

it('follows symbolic links, but not in cycles', async () => {
  const root = arranged({ 'pets/cat': 'red', 'elsewhere/horse': 'blue' })
  symlinkSync('../elsewhere/horse', path.join(root, 'pets/horse'))
  symlinkSync('..', path.join(root, 'pets/loop'))
  symlinkSync('cat', path.join(root, 'pets/a cat'))
  const { config, lines } = await read({ dataset: `folder:${root}/pets`, workers: '1' })
  expect(config.classNames).toEqual(['cat', 'horse'])
  expect(lines).toContain('Left out links to folders that are there already: a cat, loop')
})

it('reports invalid classes before it decodes any image', async () => {
  const many = arranged(
    Object.fromEntries(Array.from({ length: 257 }, (_, i) => [`class ${i}`, 'blue'])),
  )
  await expect(read({ dataset: `folder:${many}` })).rejects.toThrow(
    'has 257 subfolders with images; a model can learn 256 classes at most',
  )
  await expect(read({ dataset: `folder:${many}/class 1` })).rejects.toThrow(
    'has no subfolders with images',
  )
  await expect(read({ dataset: `folder:${arranged({ cat: 'red' })}` })).rejects.toThrow(
    'has images of one class only, cat',
  )
  await expect(
    read({ dataset: `folder:${arranged({ cat: 'red', [`d${'o'.repeat(100)}g`]: 'red' })}` }),
  ).rejects.toThrow('100 are the most')
  await expect(read({ classNames: 'blue' })).rejects.toThrow(
    'allowed with own images: 2 to 256 names',
  )
  await expect(read({ classNames: 'a, b, c' })).rejects.toThrow('got 3 names for the 2 subfolders')
})

it('gives a class with a single image to some worker', async () => {
  const root = arranged({ cat: 'red', dog: 'blue', horse: 'blue' })
  rmSync(path.join(root, 'horse/1.webp'))
  for (let i = 0; i < 12; i++)
    for (const name of ['cat', 'dog'])
      cpSync(path.join(folder, 'red/0.png'), path.join(root, name, `more ${i}.png`))
  for (let seed = 0; seed < 10; seed++) {
    const { pictures } = await read({ dataset: `folder:${root}`, workers: '4', seed: String(seed) })
    expect(pictures.some(({ labels }) => labels.includes(2))).toBe(true)
  }
})
