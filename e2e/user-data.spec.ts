/* The same files give the same model, whichever way they come in. */

import { execFile } from 'node:child_process'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Page } from '@playwright/test'
import sharp from 'sharp'
import { randomStream } from '../src/engine/index.ts'
import { violations } from './axe.ts'
import { root, runLab, startLab } from './command-line.ts'
import { expect, type Tab, test } from './lab-fixture.ts'
import { press } from './people.ts'

async function hashOf(...words: string[]): Promise<string> {
  const { code, output, errors } = await runLab(
    ...words,
    '--json',
    '--out',
    test.info().outputPath('results'),
  )
  expect(code, errors).toBe(0)
  return JSON.parse(output).parametersSha256
}

async function hashInLibrary(settings: object, data: unknown): Promise<string> {
  const file = test.info().outputPath('call.json')
  await writeFile(file, JSON.stringify([settings, data]))
  const program = `
    const [settings, data] = JSON.parse(fs.readFileSync(process.argv[1], 'utf8'), (_, value) => value?.type === 'Buffer' ? Buffer.from(value) : value)
    ;(async () => { for await (const event of require('tabswarm').simulate(settings, { data: data ?? undefined })) if (event.type === 'finished') console.log(event.parametersSha256) })()`
  return (
    await promisify(execFile)(process.execPath, ['--eval', program, file], { cwd: root })
  ).stdout.split('\n')[0]
}

const part = (page: Page, name: string) => page.getByRole('region', { name, exact: true })

/** Flats whose rent is no linear function of their area, in districts that have numbers. */
function flats(count: number) {
  const { integer } = randomStream(count, 'flats')
  return Array.from({ length: count }, () => {
    const [area, district] = [(300 + integer(1_000)) / 10, 1 + integer(4)]
    return {
      area: `${area} m²`,
      district: String(district),
      rent: Math.round(500 + (area - 70) ** 2 / 5 + 400 * (district % 2)) + integer(60),
    }
  })
}

async function csvOf(rows: object[]): Promise<string> {
  const file = test.info().outputPath(`${rows.length}.csv`)
  await writeFile(file, [Object.keys(rows[0]), ...rows.map(Object.values)].join('\n'))
  return file
}

async function bring({ page }: Tab, file: string): Promise<void> {
  await page.getByLabel('Choose a CSV or Excel file').setInputFiles(file)
  await expect(part(page, 'Your table')).toContainText('Read area as numbers in m².')
}

test('a graph and a partition from files give one model in lab simulate, lab run and the library', async () => {
  const { integer } = randomStream(1, 'shards')
  const shards = [0, 1, 2].map((rank) =>
    Array.from({ length: 20 + 10 * rank }, (_, i) => 200 * i + 3 * integer(60) + rank).reverse(),
  )
  const [graph, indices] = ['0.5,0.1,0.4\n0.5,0.5,0\n0,0.4,0.6\n', JSON.stringify(shards)]
  const [topology, partition] = ['weights.csv', 'clients.json'].map((name) =>
    test.info().outputPath(name),
  )
  await Promise.all([writeFile(topology, graph), writeFile(partition, indices)])
  const flags = [
    '--topology',
    topology,
    '--partition',
    partition,
    ...'--steps 8 --batch-size 4 --test-images 20 --backend simd'.split(' '),
  ]
  const own = { topology: 'own-graph', graph, partition: 'own-indices', indices }
  const hash = await hashOf('simulate', ...flags)
  expect(await hashOf('run', ...flags)).toBe(hash)
  expect(
    await hashInLibrary(
      { ...own, steps: 8, batchSize: 4, testImages: 20, backend: 'simd' },
      undefined,
    ),
  ).toBe(hash)
})

test('a folder of PNG files gives one model in the page, lab simulate, lab run and the library', async ({
  openTabs,
}) => {
  const folder = test.info().outputPath('tiles')
  const { integer } = randomStream(1, 'tiles')
  const data = { inputs: [] as object[], labels: [] as string[] }
  for (const [label, name] of ['dark', 'light'].entries()) {
    await mkdir(path.join(folder, name), { recursive: true })
    for (let i = 0; i < 10; i++) {
      const [width, height] = [20 + 23 * i, 25 + integer(200)]
      const pixels = Buffer.from(
        Array.from({ length: 3 * width * height }, () => 60 * label + integer(190)),
      )
      await sharp(pixels, { raw: { width, height, channels: 3 } }).toFile(
        path.join(folder, name, `${i}.png`),
      )
      data.inputs.push({ width, height, data: pixels })
      data.labels.push(name)
    }
  }
  const settings = { workers: 2, steps: 10, batchSize: 4, backend: 'simd' } as const
  const flags = [
    '--dataset',
    `folder:${folder}`,
    ...'--workers 2 --steps 10 --batch-size 4 --backend simd'.split(' '),
  ]
  const hash = await hashOf('simulate', ...flags)
  expect([await hashOf('run', ...flags), await hashInLibrary(settings, data)]).toEqual([hash, hash])
  const left = await readdir(test.info().outputPath('results'), { recursive: true })
  expect(left.filter((file) => file.endsWith('saved-run.npz'))).toHaveLength(2)

  const [tab] = await openTabs(1)
  await press(tab.page, 'Bring your own pictures')
  await tab.page.getByLabel('Folder', { exact: true }).setInputFiles(folder)
  await expect(
    tab.page.getByRole('list', { name: 'Your pictures of light' }).getByRole('listitem'),
  ).toHaveCount(10)
  await expect(tab.page.getByText(/Cropped \d+ of 20 images/).first()).toBeVisible()
  await tab.start(
    {
      ...settings,
      dataset: 'own',
      classNames: ['dark', 'light'],
      trainImages: 16,
    },
    { simulated: true },
  )
  await tab.waitForPhase('finished')
  expect((await tab.summary())?.parametersSha256).toBe(hash)
})

test('a CSV file gives one MLP in the page, lab simulate, lab run and the library @slow', async ({
  openTabs,
}) => {
  const towns = [flats(330), flats(300)]
  const file = await csvOf(
    towns.flatMap((rows, town) => rows.map((row) => ({ town: 'AB'[town], ...row }))),
  )
  const [tab] = await openTabs(1)
  const { page } = tab
  await press(page, 'Bring your own table')
  await bring(tab, file)
  await expect(part(page, 'Columns')).toContainText('district counts as an amount')
  await page.getByText('Missing values, column types and sheets').click()
  await page.getByLabel('Type of a column').selectOption('district')
  await page.getByLabel('It holds').selectOption('categories')
  await press(page, 'Read again')
  await expect(part(page, 'Columns')).not.toContainText('district counts as an amount')
  await page.getByLabel('Divide the rows').selectOption('By town')
  await press(page, 'Train together')
  await expect(part(page, 'Alone and together')).toContainText(/R² 9\d\.\d %RMSE/, {
    timeout: 120_000,
  })
  await expect(part(page, 'Training')).toContainText('The model is mlp-ple')
  expect(await violations(page)).toEqual([])
  const hash = (await tab.summary())?.parametersSha256
  await press(page, /^See what it cost/)
  await expect(page.getByRole('heading', { name: 'Test R²' })).toBeVisible()
  await expect(page.getByRole('main')).not.toContainText(/accuracy|images\/s/i, {
    useInnerText: true,
  })

  const flags = [
    '--dataset',
    `table:${file}`,
    ...'--label rent --owners town --types district=category'.split(' '),
  ]
  const data = towns.map((rows) => ({
    inputs: rows.map(({ rent: _, ...row }) => row),
    labels: rows.map(({ rent }) => rent),
    types: { district: 'category' },
  }))
  for (const command of [['simulate'], ['run'], ['run', '--headless-workers']])
    expect(await hashOf(...command, ...flags), String(command)).toBe(hash)
  expect(await hashInLibrary({}, data)).toBe(hash)
})

test('three tabs train on a table each with secure aggregation and DP, and then validate together with a lab worker @slow', async ({
  openTabs,
}) => {
  const files = await Promise.all([250, 200, 150, 120].map((count) => csvOf(flats(count))))
  const tabs = await openTabs(3, '', 3)
  const [{ page }] = tabs
  await press(page, 'Bring your own table')
  for (const [i, tab] of tabs.entries()) await bring(tab, files[i])
  await expect(part(page, 'Training').getByText(/^(at least )?\d+ rows$/)).toHaveCount(3)
  await page.getByRole('checkbox', { name: 'Differential privacy' }).check()
  await press(page, 'Train together')
  for (const tab of tabs)
    await expect(part(tab.page, 'Alone and together')).toContainText(
      /Privacy loss per row \(ε\) (3\.9|4)/,
      { timeout: 120_000 },
    )
  await expect(part(page, 'Alone and together')).toContainText(
    'On the test rows of your table only',
  )
  expect((await tabs[2].summary())?.config).toMatchObject({
    workers: 3,
    model: 'logistic',
    privacy: { id: 'secure-aggregation-and-dp' },
  })

  const worker = startLab([
    'worker',
    '--join',
    page.url(),
    '--dataset',
    `table:${files[3]}`,
    '--secure-aggregation',
    'false',
    '--cores',
    '1',
  ])
  try {
    await expect(part(page, 'Training').getByText(/^(at least )?\d+ rows$/)).toHaveCount(4, {
      timeout: 60_000,
    })
    // This browser and the worker are only two devices, between which masks hide nothing.
    for (const tab of tabs) await press(tab.page, 'Agree for these devices')
    await expect(part(page, 'Terms of the data in this room')).toBeEmpty()
    await page.getByRole('checkbox', { name: 'Differential privacy' }).uncheck()
    await tabs[0].showsNextRun(() => press(page, 'Train again'))
    await tabs[0].waitForPhase('finished')
    const parametersSha256 = await hashOf(
      'simulate',
      '--dataset',
      `table:${files}`,
      '--label',
      'rent',
      '--secure-aggregation',
      'false',
    )
    expect(await tabs[0].summary()).toMatchObject({
      config: { workers: 4, model: 'mlp-ple', privacy: { id: 'none' } },
      parametersSha256,
    })
  } finally {
    worker.child.kill('SIGINT')
    await worker.ended
  }
})
