// How long people wait for their own data to be read, here and in another checkout. It writes its
// inputs to a temporary folder, and takes a few minutes.
//   npx tsx scripts/bench/inputs.mts [--baseline FOLDER] [--only table,image] [--onnx FILE]...

import { execFileSync, spawn } from 'node:child_process'
import { appendFileSync, linkSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright'
import sharp from 'sharp'
import { launchChromium } from '../../src/cli/system/chromium.ts'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { randomStream } from '../../src/engine/index.ts'
import {
  buildHeaderRow,
  buildTestWorkbook,
} from '../../src/extras/own-data/tables/read/workbook.fixture.ts'
import { beginTable, machine, readFlags } from '../support/harness.mts'

const [{ baseline, only, onnx }] = readFlags({
  baseline: '',
  only: '',
  onnx: [path.join(projectFolder, 'src/extras/models/import/cases/vit.good.onnx')],
})
const checkouts = [...(baseline ? [path.resolve(baseline)] : []), projectFolder]
const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-inputs-'))
const random = randomStream(1, 'inputs')
const times = (count: number) => [...new Array(count).keys()]

function writeCsv(rowCount: number): string {
  const file = path.join(folder, `table-${rowCount}.csv`)
  writeFileSync(file, `${times(17).map((i) => `x${i}`)},city,kind,y\n`)
  const formatRow = () => {
    const numbers = times(17).map(() => (10 * random.uniform()).toFixed(2))
    return `${numbers},${['Rome', 'Oslo', 'Lima'][random.integer(3)]},${'ab'[random.integer(2)]},${Number(numbers[0]) > 5}\n`
  }
  for (let row = 0; row < rowCount; row += 10_000)
    appendFileSync(file, times(10_000).map(formatRow).join(''))
  return file
}

function writeWorkbook(rowCount: number): string {
  const formatRow = () =>
    `<row>${times(10)
      .map((i) => `<c><v>${random.integer(i ? 1_000 : 2)}</v></c>`)
      .join('')}</row>`
  const file = path.join(folder, `table-${rowCount}.xlsx`)
  writeFileSync(
    file,
    buildTestWorkbook({
      rows: buildHeaderRow('yabcdefghi') + times(rowCount).map(formatRow).join(''),
    }),
  )
  return file
}

/** JPEG files of 64 x 64 pixels, in four classes. */
async function writeImages(count: number): Promise<string> {
  const images = path.join(mkdtempSync(path.join(folder, 'images-')), 'images')
  for (const i of times(count)) {
    const classFolder = path.join(images, `class-${i % 4}`)
    mkdirSync(classFolder, { recursive: true })
    const frequency = random.uniform() / 5
    const pixels = new Uint8Array(64 * 64 * 3).map(
      (_, k) => 128 + 100 * Math.sin(frequency * (k % 192) + i + k / 999),
    )
    await sharp(pixels, { raw: { width: 64, height: 64, channels: 3 } }).toFile(
      path.join(classFolder, `${i}.jpg`),
    )
  }
  return images
}

function writeTexts(megabytes: number): string {
  const texts = mkdtempSync(path.join(folder, 'texts-'))
  const createWord = () =>
    times(2 + random.integer(6))
      .map(() => 'etaoinshrdlu'[random.integer(12)])
      .join('')
  const words = times(5_000).map(createWord)
  const createLine = () =>
    `${times(12)
      .map(() => words[random.integer(words.length)])
      .join(' ')}.\n`
  for (const i of times(10))
    writeFileSync(
      path.join(texts, `${i}.txt`),
      times(1_500 * megabytes)
        .map(createLine)
        .join(''),
    )
  return texts
}

function runLab(checkout: string, ...words: string[]): number {
  const startMs = performance.now()
  execFileSync(process.execPath, [path.join(checkout, 'scripts/lab.mjs'), ...words], {
    cwd: folder,
    stdio: 'pipe',
    encoding: 'utf8',
  })
  return (performance.now() - startMs) / 1000
}

const oneStep = ['simulate', '--steps', '1', '--workers', '2', '--evaluate-every', '0']
const timeOneStep =
  (...words: string[]) =>
  (checkout: string) =>
    runLab(checkout, ...oneStep, ...words)
const timeTable = (file: string) =>
  timeOneStep('--dataset', `table:${file}`, '--label', 'y', '--model', 'logistic')

function timeSecondCall(checkout: string, workers: number): number {
  const program = path.join(folder, 'calls.mjs')
  writeFileSync(
    program,
    `import { simulate } from '${pathToFileURL(path.join(checkout, 'scripts/library.mjs'))}'
    const train = () => simulate({ steps: 1, workers: ${workers}, testImages: 20 })
    await train()
    const startMs = performance.now()
    await train()
    console.log((performance.now() - startMs) / 1000)`,
  )
  return Number(execFileSync(process.execPath, [program], { encoding: 'utf8' }))
}

/** Serves a checkout, opens its page, and returns what `measure` returns. */
async function onPage(checkout: string, measure: (page: Page) => Promise<number>): Promise<number> {
  const server = spawn(process.execPath, [
    path.join(checkout, 'scripts/lab.mjs'),
    'serve',
    '--port',
    '0',
  ])
  const browser = await launchChromium()
  try {
    let output = ''
    for await (const chunk of server.stdout.iterator({ destroyOnReturn: false })) {
      output += chunk
      if (output.includes('http://')) break
    }
    const page = await browser.newPage()
    page.setDefaultTimeout(300_000)
    await page.goto(String(/http:\/\/[\d.:]+\//.exec(output)))
    return await measure(page)
  } finally {
    await browser.close()
    server.kill()
  }
}

const timeDrop = (images: string) => (checkout: string) =>
  onPage(checkout, async (page) => {
    await page.getByRole('button', { name: 'Teach it your pictures' }).click()
    const input = page.getByLabel('Folder', { exact: true })
    // Playwright takes long to hand over the files, so the clock starts when the page gets them.
    await input.evaluate((element) =>
      element.addEventListener('change', () => performance.mark('drop')),
    )
    await input.setInputFiles(images)
    await page.getByText(/^Added /).waitFor()
    return page.evaluate(() => performance.measure('reading', 'drop').duration / 1000)
  })

const timeComparison = (rowCount: number) => (checkout: string) =>
  onPage(checkout, async (page) => {
    const sweep = `axes: { learningRate: [${times(rowCount)
      .map((i) => (i + 1) / 100)
      .join(', ')}], seed: 1-2 }`
    const link = `${new URL('/', page.url())}#${new URLSearchParams({ sweep })}`
    await page.goto('about:blank')
    await page.goto(link)
    await page
      .locator('.sweep-table tbody tr')
      .nth(rowCount - 1)
      .waitFor()
    return page.evaluate(() => performance.now() / 1000)
  })

type Job = () => Promise<(checkout: string) => number | Promise<number>>
const atSizes = <Size,>(
  sizes: Size[],
  name: (size: Size) => string,
  prepare: (size: Size) => ReturnType<Job>,
) => sizes.map((size): [string, Job] => [name(size), () => prepare(size)])

const jobs = [
  ...atSizes(
    [500, 4_000],
    (count) => `${count} images, command line`,
    async (count) => timeOneStep('--dataset', `folder:${await writeImages(count)}`),
  ),
  ...atSizes(
    [500, 4_000],
    (count) => `${count} images, dropped on the page`,
    async (count) => timeDrop(await writeImages(count)),
  ),
  ...atSizes(
    [500],
    (count) => `${count} images beside a CSV file of a million rows`,
    async (count) => {
      const images = await writeImages(count)
      linkSync(writeCsv(1_000_000), path.join(images, '../sales.csv'))
      return timeOneStep('--dataset', `folder:${images}`)
    },
  ),
  ...atSizes(
    [1, 2],
    (workers) => `second call of simulate, workers: ${workers}`,
    async (workers) => (checkout) => timeSecondCall(checkout, workers),
  ),
  ...atSizes(
    [100_000, 1_000_000],
    (rows) => `CSV table, ${rows} rows`,
    async (rows) => timeTable(writeCsv(rows)),
  ),
  ...atSizes(
    [10_000, 100_000],
    (rows) => `xlsx table, ${rows} rows`,
    async (rows) => timeTable(writeWorkbook(rows)),
  ),
  ...atSizes(
    [1, 10],
    (size) => `texts, ${size} MB`,
    async (size) => timeOneStep('--dataset', `texts:${writeTexts(size)}`),
  ),
  ...atSizes(
    onnx,
    (file) => `ONNX file ${path.basename(file)}`,
    async (file) =>
      timeOneStep('--model', path.resolve(file), '--test-images', '10', '--train-images', '100'),
  ),
  ...atSizes(
    [10, 100],
    (rows) => `Compare, ${rows} rows`,
    async (rows) => timeComparison(rows),
  ),
]

// The first command of a checkout bundles it.
for (const checkout of checkouts) runLab(checkout, '--help')
const printRow = beginTable('seconds', ...(baseline ? ['baseline'] : []), 'here')
for (const [name, prepare] of jobs) {
  if (!only.split(',').some((word) => name.includes(word))) continue
  const measure = await prepare()
  const seconds: string[] = []
  for (const checkout of checkouts) seconds.push((await measure(checkout)).toFixed(2))
  printRow(name, ...seconds)
}
console.log(machine())
rmSync(folder, { recursive: true })
