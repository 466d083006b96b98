import {
  chmodSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { removeTemporaryFiles } from './replace-file.ts'
import { writeOutput } from './write-output.ts'

let folder: string
let said: string[]
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-output-'))
  said = []
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => said.push(String(text)) > 0)
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

const at = (name: string) => path.join(folder, name)
const readFolder = () =>
  Object.fromEntries(
    readdirSync(folder)
      .filter((name) => name !== '.tabswarm-checksums')
      .map((name) => [name, readFileSync(at(name), 'utf8')]),
  )

it('leaves a file with the same content alone, whoever has written it', async () => {
  writeFileSync(at('a.txt'), 'same')
  const { ino } = statSync(at('a.txt'))
  await writeOutput(at('a.txt'), 'same', { ifTaken: 'refuse' })
  expect([readdirSync(folder), statSync(at('a.txt')).ino, said]).toEqual([['a.txt'], ino, []])
})

it('keeps one numbered copy of each other content, and says so', async () => {
  for (const text of ['one', 'two', 'one', 'two']) await writeOutput(at('a.txt'), text)
  expect(readFolder()).toEqual({ 'a.txt': 'two', 'a-1.txt': 'one', 'a-2.txt': 'two' })
  expect(said[0]).toBe(`${at('a.txt')} had other content, which is kept as ${at('a-1.txt')}\n`)
})

it('replaces only its own unchanged output of the same origin', async () => {
  await writeOutput(at('a.txt'), 'one seed', { origin: 'sweep' })
  await writeOutput(at('a.txt'), 'two seeds', { origin: 'sweep' })
  expect(readFolder()).toEqual({ 'a.txt': 'two seeds' })
  writeFileSync(at('a.txt'), 'edited')
  await writeOutput(at('a.txt'), 'three seeds', { origin: 'sweep' })
  await writeOutput(at('a.txt'), 'other', { origin: 'other sweep' })
  expect(readFolder()).toEqual({ 'a.txt': 'other', 'a-1.txt': 'edited', 'a-2.txt': 'three seeds' })
})

it('knows its earlier output if the process was killed before the new one got its name', async () => {
  await writeOutput(at('a.txt'), 'one seed', { origin: 'sweep' })
  await writeOutput(at('a.txt'), 'two seeds', { origin: 'sweep' })
  writeFileSync(at('a.txt'), 'one seed')
  await writeOutput(at('a.txt'), 'three seeds', { origin: 'sweep' })
  expect(readFolder()).toEqual({ 'a.txt': 'three seeds' })
})

it('refuses its input under any name, and other source code', async () => {
  writeFileSync(at('model.py'), 'mine')
  const inputs = [path.relative('.', at('model.py'))]
  await expect(writeOutput(at('model.py'), 'new', { inputs })).rejects.toThrow(
    'model.py is an input of this command',
  )
  await expect(writeOutput(at('model.py'), 'new', { ifTaken: 'refuse' })).rejects.toThrow(
    'model.py exists already, with other content',
  )
  expect(readFolder()).toEqual({ 'model.py': 'mine' })
})

it.each([
  ['number-file', 'run/events-1.bin'],
  ['number-folder', 'run-1/events.bin'],
] as const)('with %s, leaves the earlier file in place, and updates %s', async (ifTaken, name) => {
  const file = at('run/events.bin')
  await writeOutput(file, 'first', { origin: 'first', ifTaken })
  for (const text of ['second', 'second, longer'])
    expect(await writeOutput(file, text, { origin: 'second', ifTaken })).toBe(at(name))
  expect([file, at(name)].map((one) => readFileSync(one, 'utf8'))).toEqual([
    'first',
    'second, longer',
  ])
})

it('keeps the earlier file whole, and leaves nothing behind, if the disk fills up', async () => {
  async function* fillDisk() {
    yield 'half'
    throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC', syscall: 'write' })
  }
  await writeOutput(at('a.txt'), 'whole', { origin: 'sweep' })
  await expect(writeOutput(at('a.txt'), fillDisk(), { origin: 'sweep' })).rejects.toMatchObject({
    kind: 'write',
    message: expect.stringContaining('a.txt cannot be written, because the disk is full'),
  })
  expect(readFolder()).toEqual({ 'a.txt': 'whole' })
})

it('finds the temporary file of a write that was cut off', async () => {
  async function* cutOff() {
    yield 'half'
    expect(readdirSync(folder)).toHaveLength(1)
    removeTemporaryFiles(folder)
    throw new Error(`${readdirSync(folder).length} files are left`)
  }
  await expect(writeOutput(at('a.txt'), cutOff())).rejects.toThrow('0 files are left')
})

it.skipIf(process.platform === 'win32')('keeps symbolic links and permissions', async () => {
  writeFileSync(at('private.txt'), 'old')
  chmodSync(at('private.txt'), 0o600)
  symlinkSync(at('private.txt'), at('link.txt'))
  await writeOutput(at('link.txt'), 'new')
  expect(readFolder()).toEqual({ 'link.txt': 'new', 'private.txt': 'new', 'link-1.txt': 'old' })
  expect(lstatSync(at('link.txt')).isSymbolicLink()).toBe(true)
  expect(statSync(at('private.txt')).mode & 0o777).toBe(0o600)
})

it('needs no copy of a text that the new one takes over', async () => {
  const append = (table: string) =>
    writeOutput(at('a.csv'), table, {
      selectReplacedPart: (earlierTable) => (table.startsWith(earlierTable) ? '' : earlierTable),
    })
  for (const table of ['1\n', '1\n2\n']) await append(table)
  writeFileSync(at('a.csv'), '1\n2,note\n')
  await append('1\n2\n3\n')
  expect(readFolder()).toEqual({ 'a.csv': '1\n2\n3\n', 'a-1.csv': '1\n2,note\n' })
})
