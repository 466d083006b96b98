import { readdir, readFile, writeFile } from 'node:fs/promises'
import { encode } from 'fast-png'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { runLab } from './command-line.ts'
import { expect, test } from './lab-fixture.ts'

const file = 'src/extras/models/import/cases/mixed.good.onnx'
const settings = {
  algorithm: 'gt-muon',
  steps: 6,
  batchSize: 8,
  trainImages: 200,
  testImages: 20,
  backend: 'simd',
}
const flags =
  '--workers 2 --algorithm gt-muon --batch-size 8 --train-images 200 --test-images 20 --backend simd --json'.split(
    ' ',
  )

async function summaryOf(...args: string[]) {
  const { code, output, errors } = await runLab(...args)
  expect(code, errors).toBe(0)
  return JSON.parse(output.trimEnd().split('\n').at(-1) ?? '')
}

test('a gray model learns from Parquet with a tab for each writer, and the page takes the same files', async ({
  openTabs,
}) => {
  const [data, out] = ['letters.parquet', 'out'].map((name) => test.info().outputPath(name))
  const model = 'src/extras/models/import/kinds/gray-binary.onnx'
  const rows = [...new Array(60).keys()]
  const png = (row: number) =>
    encode({
      width: 8,
      height: 8,
      channels: 1,
      data: new Uint8Array(64).map((_, i) => row + (i >> 5 === row % 2 ? 180 : 0)),
    })
  const table = parquetWriteBuffer({
    columnData: [
      { name: 'image', data: rows.map(png), type: 'BYTE_ARRAY' },
      { name: 'label', data: rows.map((row) => row % 2), type: 'INT32' },
      { name: 'writer_id', data: rows.map((row) => `w${row % 3}`), type: 'STRING' },
    ],
  })
  await writeFile(data, new Uint8Array(table))
  const own = [
    '--model',
    model,
    '--dataset',
    `folder:${data}`,
    '--out',
    out,
    ...'--algorithm fedavg --learning-rate 0.1 --steps 30 --augment false --batch-size 4 --backend simd --json'.split(
      ' ',
    ),
  ]
  const inTabs = await summaryOf('run', ...own, '--owners', 'writer_id')
  expect([inTabs.workers.length, inTabs.accuracy.averaged]).toEqual([3, 1])
  expect((await summaryOf('simulate', ...own, '--owners', 'writer_id')).parametersSha256).toBe(
    inTabs.parametersSha256,
  )

  const [tab] = await openTabs(
    1,
    '?algorithm.id=fedavg&learningRate=0.1&dataset=own&classNames=0,1&trainImages=48&workers=2&simulated=true&steps=30&augment=false&batchSize=4&backend=simd',
  )
  const { page } = tab
  await page.getByRole('tab', { name: 'Runs' }).click()
  await page.locator('input[type=file][accept*=onnx]').setInputFiles(model)
  await expect(page).toHaveURL(/gray-binary/)
  await page.reload()
  await expect(page.getByText(/matches PyTorch/)).toBeVisible()
  await page.getByRole('tab', { name: 'Runs' }).click()
  await page.locator('input[type=file][accept*=onnx]').setInputFiles(data)
  await expect(page.getByText(/Added 30 pictures of 0/)).toBeVisible()
  await page.getByRole('button', { name: 'Lab', exact: true }).click()
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await tab.waitForPhase('finished')
  expect((await tab.summary())?.parametersSha256).toBe(
    (await summaryOf('simulate', ...own, '--workers', '2')).parametersSha256,
  )
  await page.getByRole('button', { name: 'Export', exact: true }).click()
  await page.getByRole('menuitem', { name: 'More' }).click()
  const download = page.waitForEvent('download')
  await page.getByRole('menuitem', { name: /state_dict/ }).click()
  expect(await readFile(await (await download).path(), 'latin1')).toMatch(/"[\w.]+\.weight"/)
  expect(tab.problems).toEqual([])

  // A link has only the name of the model, which may mean another file than the saved one.
  const link = new URL(page.url())
  link.hash = 'room=elsewhere'
  const otherTab = await page.context().newPage()
  await otherTab.goto(link.href)
  await expect(otherTab.getByText(/open "gray-binary.onnx" again/).first()).toBeVisible()
  await otherTab.getByRole('button', { name: 'Use it' }).click()
  await expect(otherTab.getByText(/matches PyTorch/)).toBeVisible()
})

test('a PyTorch model trains to the same weights from the form, in lab run, in the simulator and in a sweep @slow', async ({
  openTabs,
}) => {
  const [inTabs, simulated, swept, sweep] = ['tabs', 'simulated', 'swept', 'sweep.yaml'].map(
    (name) => test.info().outputPath(name),
  )
  const { parametersSha256 } = await summaryOf(
    'simulate',
    '--model',
    file,
    ...flags,
    '--steps',
    '6',
    '--out',
    simulated,
  )
  expect(
    await summaryOf('run', '--model', file, ...flags, '--steps', '6', '--out', inTabs),
  ).toMatchObject({ parametersSha256 })
  const fileIn = async (out: string, name = '') => `${out}/${(await readdir(out))[0]}/${name}`
  const stateDict = await readFile(await fileIn(simulated, 'state_dict.safetensors'))
  expect(await readFile(await fileIn(inTabs, 'state_dict.safetensors'))).toEqual(stateDict)
  // The folder needs the file no more.
  expect(
    await summaryOf('simulate', '--resume', await fileIn(inTabs), '--steps', '8', '--json'),
  ).toMatchObject({ steps: 8 })

  await writeFile(
    sweep,
    JSON.stringify({ base: { ...settings, workers: 2, model: file }, axes: { seed: [42] } }),
  )
  expect((await runLab('sweep', sweep, '--out', swept)).code).toBe(0)
  expect(await readFile(await fileIn(`${swept}/runs`, 'state_dict.safetensors'))).toEqual(stateDict)

  const tabs = await openTabs(
    2,
    '?algorithm.id=gt-muon&steps=6&batchSize=8&trainImages=200&testImages=20&backend=simd&v=7',
    2,
  )
  // The file is opened in a tab that is not the host.
  const { page } = tabs[1]
  await page.getByRole('tab', { name: 'Runs' }).click()
  await page.locator('input[type=file][accept*=onnx]').setInputFiles(file)
  await expect(page.getByRole('textbox', { name: 'ONNX file' })).toHaveValue('mixed.good.onnx')
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await tabs[1].waitForPhase('finished')
  await expect.poll(async () => (await tabs[1].summary())?.parametersSha256).toBe(parametersSha256)
  expect(page.url().length).toBeLessThan(1_000)

  // The host has the weights now, and chooses another normalization.
  const host = tabs[0].page
  const other = await summaryOf(
    'simulate',
    '--model',
    file,
    '--normalization',
    'none',
    ...flags,
    '--steps',
    '6',
    '--out',
    simulated,
  )
  expect(other.parametersSha256).not.toBe(parametersSha256)
  await host.getByRole('combobox', { name: 'Normalization' }).click()
  await host.getByRole('option', { name: /^None/ }).click()
  await host
    .getByRole('button', { name: /^Start/ })
    .first()
    .click()
  await expect
    .poll(async () => (await tabs[0].summary())?.parametersSha256, { timeout: 60_000 })
    .toBe(other.parametersSha256)

  // A comparison trains other seeds from the same weights.
  await page.getByRole('tab', { name: 'Compare' }).click()
  await page.getByRole('button', { name: /^Start 3 runs/ }).click()
  await expect(page.getByText('3 of 3 runs done')).toBeVisible({ timeout: 60_000 })
  const last = await summaryOf(
    'simulate',
    '--model',
    file,
    '--normalization',
    'none',
    ...flags,
    '--steps',
    '6',
    '--seed',
    '44',
    '--out',
    simulated,
  )
  expect((await tabs[1].summary())?.parametersSha256).toBe(last.parametersSha256)
  expect(tabs.flatMap(({ problems }) => problems)).toEqual([])
})
