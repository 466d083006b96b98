// @module-tag long
/* The commands that apply a trained model to new images and rows. */

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { encode } from 'fast-png'
import { afterAll, expect, it } from 'vitest'

const root = mkdtempSync(path.join(tmpdir(), 'tabswarm-predict-'))
afterAll(() => rmSync(root, { recursive: true }))

const lab = (...words: string[]) =>
  spawnSync(process.execPath, ['scripts/lab.mjs', ...words], { encoding: 'utf8' })

function writeFile(name: string, content: string | Uint8Array): string {
  const file = path.join(root, name)
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, content)
  return file
}

/** Returns the file of the trained model. */
function train(dataset: string, flags: string): string {
  const out = mkdtempSync(path.join(root, 'results-'))
  const words = `${flags} --workers 2 --partition iid --threads 1`.split(' ')
  const { status, stderr } = lab('simulate', '--dataset', dataset, ...words, '--out', out)
  expect(status, stderr).toBe(0)
  return path.join(out, readdirSync(out)[0], 'model.safetensors')
}

it('classifies a folder, and evaluates images of one class', { timeout: 120_000 }, () => {
  const writeGrayImage = (name: string, gray: number) =>
    writeFile(
      name,
      encode({ width: 8, height: 8, channels: 3, data: new Uint8Array(192).fill(gray) }),
    )
  for (let i = 0; i < 8; i++) {
    writeGrayImage(`images/dark/${i}.png`, 10 * i)
    writeGrayImage(`images/light/${i}.png`, 255 - 10 * i)
  }
  const model = train(`folder:${path.join(root, 'images')}`, '--steps 2 --batch-size 4')
  const newImages = [2, 10].map((i) => writeGrayImage(`test/light/${i}.png`, 230 + i))
  writeFile('test/notes.md', 'Two more.')
  const folder = path.join(root, 'test')

  const { stdout, status } = lab('predict', model, folder, '--json')
  const answers = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect([status, ...answers.map(({ file }) => file)]).toEqual([0, ...newImages])

  const evaluation = JSON.parse(
    lab('evaluate', model, '--dataset', `folder:${folder}`, '--json').stdout,
  )
  const lightCount = answers.filter((answer) => answer.class === 'light').length
  expect(evaluation.confusion).toEqual([
    [0, 0],
    [2 - lightCount, lightCount],
  ])
})

it('remembers missing codes, and has a line for each row of a table', { timeout: 120_000 }, () => {
  const rows = Array.from({ length: 60 }, (_, row) =>
    row % 3 === 0 ? `-1,${row % 7},yes` : `${row % 11},${row % 7},no`,
  )
  const table = writeFile('visits.csv', ['dose,days,ill', ...rows].join('\n'))
  const model = train(`table:${table}`, '--label ill --missing=-1 --steps 20')
  const newRows = writeFile('rows/new.csv', 'dose,days\n-1,3\n,\n,3\n')
  const [coded, ...otherLines] = lab('predict', model, path.dirname(newRows))
    .stdout.trim()
    .split('\n')
  expect(otherLines).toEqual([
    '2  no answer: the row is empty or left out',
    coded.replace(/^1/, '3'),
  ])
})
