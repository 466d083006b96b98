import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readOwners } from './owners.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-owners-'))
afterAll(() => rmSync(folder, { recursive: true }))

const files = ['cat/1.png', 'cat/a, b.png', 'crème/1.png']
const table = path.join(folder, 'owners.csv')
async function read(content: string | Buffer, known: readonly string[] = files) {
  writeFileSync(table, content)
  return Object.fromEntries(
    (await readOwners(table, known, 128)).map(({ name, positions }) => [name, positions]),
  )
}

const lines = ['file,owner', 'cat/1.png,Zoë', '"cat/a, b.png",Al', 'crème/1.png,Zoë']
const semicolons = ['file;owner', 'cat/1.png;Zoë', 'cat/a, b.png;Al', 'crème/1.png;Zoë']
const text = lines.join('\n')

describe('reading a valid table of owners', () => {
  it.each<[string, string | Buffer]>([
    ['as it is documented', text],
    ['with semicolons', semicolons.join('\n')],
    [
      'with tabs, in the UTF-16 of Windows',
      Buffer.from(`\ufeff${semicolons.join('\r\n').replaceAll(';', '\t')}`, 'utf16le'),
    ],
    ['with a line that names its separator', ['sep=;', ...semicolons].join('\r\n')],
    [
      'with a title above, and empty lines',
      ['Who took them, 2026;', ';', '', ...semicolons, ';', ''].join('\n'),
    ],
    [
      'with other columns, and capitals',
      semicolons.map((line, i) => `${i || 'No.'};${i ? line : ' File;OWNER'};`).join('\n'),
    ],
    ['with backslashes', semicolons.join('\n').replaceAll('/', '\\')],
    ['with accents in two parts', text.normalize('NFD')],
    ['written from another folder', text.replace(/cat\/|crème\//g, 'my pets/$&')],
    ['with the same line twice', [...lines, lines[1]].join('\n')],
  ])('%s', async (_, content) => {
    expect(await read(content)).toEqual({ Al: [1], Zoë: [0, 2] })
  })

  it('tells apart two files whose names differ only in Unicode normalization', async () => {
    const alike = ['é.png', 'é.png'.normalize('NFD')]
    expect(await read(`file,owner\n${alike[0]},Al\n${alike[1]},Bo`, alike)).toEqual({
      Al: [0],
      Bo: [1],
    })
  })
})

describe('a table of owners is refused, and the message says why', () => {
  it.each([
    ['', 'owners.csv is empty; expected a table with the columns file and owner'],
    ['cat/1.png,Al', 'has no line with the names of its columns; expected'],
    ['file,owner\n\n', 'has only a header'],
    [
      `${text}\ncat/2.png,Al`,
      'names cat/2.png in line 5, and there is no such image; one that is there: cat/1.png',
    ],
    [`${text}\ncat/1.png,Al`, 'names two owners of cat/1.png: Zoë, and in line 5 Al'],
    [lines.slice(0, 3).join('\n'), 'names no owner of crème/1.png'],
    ['file,owner\n\ncat/1.png,', 'has no owner in line 3: cat/1.png'],
    [
      'file,owner\ncat/a, b.png,Al',
      'has more columns in line 2 than in its header; a name that holds a separator must stand in quotes',
    ],
    ['file,owner\n"cat/1.png,Al', 'is no table: Quote Not Closed'],
    [`file,owner\n${'long'.repeat(1_000)},Al`, /names long.{75}… in line 2/],
  ])('%#', async (content, message) => {
    await expect(read(content)).rejects.toThrow(message)
  })

  it('fails early if there are very many owners with one image each', {
    tags: 'long',
  }, async () => {
    const many = Array.from({ length: 20_000 }, (_, i) => `cat/${i}.png`)
    const owned = (people: number) =>
      `file,owner\n${many.map((file, i) => `${file},${i % people}`).join('\n')}`
    await expect(read(owned(20_000), many)).rejects.toThrow(
      'names 20000 owners; at most 128 can train, each as a worker',
    )
    expect(Object.values(await read(owned(2), many)).map(({ length }) => length)).toEqual([
      10_000, 10_000,
    ])
  })
})
