import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page, Request } from '@playwright/test'
import sharp from 'sharp'
import { readSafetensors, toTrainedModel, writeSafetensors } from '../src/cluster/index.ts'
import { buildModel } from '../src/engine/index.ts'
import { type colors, SIDE, sheet } from './colored-sheets.ts'
import { expect, type Tab, test } from './lab-fixture.ts'
import { dropPath, press } from './people.ts'
import { countSent, recordSent } from './sent-bytes.ts'

test.use({ permissions: ['camera'] })

const bring = (page: Page, color: keyof typeof colors, count: number, seed: number) =>
  page
    .getByLabel(`Picture files of ${color}`)
    .setInputFiles(Array.from({ length: count }, (_, i) => sheet(color, seed + i)))

/** Puts a blue picture on the clipboard, as if it had been copied in another program. */
async function copyPicture(page: Page): Promise<void> {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.evaluate(async () => {
    const canvas = new OffscreenCanvas(64, 64)
    const context = canvas.getContext('2d')
    if (!context) throw new Error('no canvas')
    context.fillStyle = 'rgb(40 60 190)'
    context.fillRect(0, 0, 64, 64)
    await navigator.clipboard.write([
      new ClipboardItem({ 'image/png': await canvas.convertToBlob() }),
    ])
  })
}

const saying = (page: Page, who: string) =>
  page.getByRole('region', { name: who }).locator('.answer-said')

/**
 * Checks that the model of all tabs knows all three colors, and the one of this tab's own pictures
 * does not.
 */
async function expectBetterTogether(page: Page): Promise<void> {
  const alone: (string | null)[] = []
  for (const color of ['Red', 'Blue'] as const) {
    await page.getByLabel('A picture to try').setInputFiles(sheet(color, 900))
    await expect(saying(page, 'Taught together')).toHaveText(color)
    alone.push(await saying(page, 'Your pictures alone').textContent())
  }
  await page.getByRole('region', { name: 'Try it' }).getByRole('button', { name: 'Camera' }).click()
  await expect(saying(page, 'Taught together')).toHaveText('Green')
  alone.push(await saying(page, 'Your pictures alone').textContent())
  await page.getByRole('region', { name: 'Try it' }).getByRole('button', { name: 'Close' }).click()
  expect(alone).not.toEqual(['Red', 'Blue', 'Green'])
}

/** Downloads the model as a web page, and checks that it gives the same answers. */
async function expectSameAnswersOffline(page: Page, file: string): Promise<void> {
  await page.bringToFront()
  await page.getByLabel('A picture to try').setInputFiles(sheet('Blue', 901))
  const together = page.getByRole('region', { name: 'Taught together' })
  await expect(together.locator('.answer-said')).toHaveText('Blue')
  const answers = await together.getByRole('listitem').locator('.number').allTextContents()
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Web page' }).click(),
  ])
  await download.saveAs(file)
  const offline = await page.context().newPage()
  await offline.goto(pathToFileURL(file).href)
  await offline.getByLabel('Choose a picture').setInputFiles(sheet('Blue', 901))
  for (const answer of new Set(answers))
    await expect(offline.locator('.answers:visible')).toContainText(answer)
  await expect(offline.locator('.answers .first')).toHaveText('Blue')
  await offline.close()
}

/** Downloads the card about the last answer, and looks for the picture on it. */
async function expectCard(page: Page): Promise<void> {
  await page.bringToFront()
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Card', exact: true }).click(),
  ])
  const card = sharp(await download.path())
  expect(await card.metadata()).toMatchObject({ format: 'png', width: 960, height: 480 })
  const [red, green, blue] = await card
    .extract({ left: 200, top: 200, width: 1, height: 1 })
    .raw()
    .toBuffer()
  expect(blue, 'the blue picture').toBeGreaterThan(Math.max(red, green))
}

/** Searches what `second` has sent for pictures that were added there. */
async function expectNoPictureSent(first: Page, second: Page): Promise<void> {
  // A row of pixels is enough to recognize a picture.
  const rows = [sheet('Red', 200), sheet('Red', 205), sheet('Blue', 300)].flatMap(({ buffer }) => {
    const bgr = buffer.subarray(54, 54 + SIDE * 3)
    const rgb = Buffer.from(bgr.map((_, i) => bgr[i - (i % 3) + 2 - (i % 3)]))
    return [bgr, rgb].map((row) => row.toString('latin1'))
  })
  expect(await countSent(second, rows)).toMatchObject({ found: 0 })
  // The search works, because it does find the names of the classes.
  const { found, bytes } = await countSent(first, ['Green', 'Blue'])
  expect(found).toBe(2)
  expect(bytes).toBeGreaterThan(1_000_000)
}

test('a room teaches a model what no tab could have taught it, and no picture leaves its tab @slow', async ({
  openTabs,
  context,
}, info) => {
  await context.addInitScript(recordSent)
  const asked: Request[] = []
  context.on('request', (request) => asked.push(request))
  // The first tab is on the teacher's projector, and has no pictures.
  const tabs: Tab[] = await openTabs(4)
  const [projector, first, second, third] = tabs.map(({ page }) => page)
  await first.getByRole('button', { name: 'Bring your own pictures' }).click()
  for (const name of ['Green', 'Red', 'Blue']) {
    await first.getByRole('textbox', { name: 'New class' }).fill(name)
    await first.getByRole('button', { name: 'Add class' }).click()
    await expect(third.getByRole('textbox', { name: `Name of class ${name}` })).toBeVisible()
  }

  await first.getByRole('button', { name: 'Camera: Green' }).click()
  await first.getByRole('button', { name: 'Hold to take pictures' }).hover()
  await first.mouse.down()
  const taken = first.getByRole('list', { name: 'Your pictures of Green' }).getByRole('listitem')
  await expect.poll(() => taken.count()).toBeGreaterThanOrEqual(12)
  await first.mouse.up()
  await bring(first, 'Red', 2, 100)
  await bring(second, 'Red', 12, 200)
  await bring(second, 'Blue', 2, 300)
  await bring(third, 'Blue', 12, 400)
  await bring(third, 'Red', 2, 500)
  await expect(third.getByRole('row', { name: /^all/ })).toContainText('14')

  await first.getByRole('button', { name: 'Train together' }).click()
  for (const tab of tabs) await tab.waitForPhase('finished')
  for (const page of [first, second, third]) {
    await page.bringToFront()
    await expect(saying(page, 'Your pictures alone')).toBeVisible()
    await expectBetterTogether(page)
  }

  await projector.bringToFront()
  await projector.getByLabel('A picture to try').setInputFiles(sheet('Blue', 902))
  await expect(saying(projector, 'Your model')).toHaveText('Blue')

  // The host comes back without the model, and somebody who has missed everything gets it all the
  // same.
  await projector.reload()
  const [, , , , late] = await openTabs(1)
  await late.page.bringToFront()
  await late.page.getByLabel('A picture to try').setInputFiles(sheet('Red', 903))
  await expect(saying(late.page, 'Your model')).toHaveText('Red')
  await expect(late.page.getByRole('region', { name: /^Take it/ })).toBeVisible()

  await first.bringToFront()
  await expectSameAnswersOffline(first, info.outputPath('taken-along.html'))
  await expectCard(first)

  await expectNoPictureSent(first, second)
  // Requests carry no pictures either: they ask for files, and are too short for one.
  const online = asked.filter((request) => /^https?:/.test(request.url()))
  expect(online.length).toBeGreaterThan(10)
  for (const request of online) {
    expect([request.method(), request.postData()]).toEqual(['GET', null])
    expect(request.url().length).toBeLessThan(300)
  }
})

test('somebody alone teaches a model from a folder, and goes on from its file after the tab was loaded anew', async ({
  openTabs,
  context,
}, info) => {
  const [tab] = await openTabs(1)
  const { page } = tab
  const folder = info.outputPath('papers')
  for (const color of ['Red', 'Blue'] as const) {
    await mkdir(path.join(folder, color), { recursive: true })
    for (let i = 0; i < 10; i++) {
      const { name, buffer } = sheet(color, i)
      await writeFile(path.join(folder, color, name), buffer)
    }
  }
  await writeFile(path.join(folder, 'Red', 'desktop.ini'), '')
  await writeFile(path.join(folder, 'Red', 'IMG_0001.HEIC'), '\0\0\0\x1cftypheic\0\0\0\0mif1heic')
  await page.getByRole('button', { name: 'Bring your own pictures' }).click()
  await page.getByLabel('Folder', { exact: true }).setInputFiles(folder)
  await expect(page.getByRole('alert')).toContainText(
    'Left out 1 file that cannot be read as an image: papers/Red/desktop.ini. papers/Red/IMG_0001.HEIC is a HEIC photo',
  )
  const blue = page.getByRole('list', { name: 'Your pictures of Blue' }).getByRole('listitem')
  await expect(blue).toHaveCount(10)
  await bring(page, 'Blue', 3, 0)
  await expect(page.getByText('Left out 3 pictures that you had added before.')).toBeVisible()
  await expect(blue).toHaveCount(10)
  await copyPicture(page)
  await page.getByRole('textbox', { name: 'Name of class Blue' }).focus()
  await page.keyboard.press('Control+v')
  await expect(blue).toHaveCount(11)
  await page.getByRole('button', { name: 'Remove picture 11 of Blue' }).click()
  await expect(blue).toHaveCount(10)
  await page.getByRole('button', { name: 'Train', exact: true }).click()
  await tab.waitForPhase('finished')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'safetensors' }).click(),
  ])
  const file = info.outputPath('papers.safetensors')
  await download.saveAs(file)

  await page.reload()
  await expect(blue).toHaveCount(10)
  await page.getByLabel('A picture to try').setInputFiles(sheet('Blue', 900))
  await expect(saying(page, 'Your model'), 'the model is still there').toHaveText('Blue')
  const ofText = toTrainedModel(
    { dataset: 'speeches', model: 'gpt-tiny', classNames: [], imageSize: 32 },
    new Float32Array(buildModel('gpt-tiny', { imageShape: [1, 257, 1], classes: 43 }).size),
  )
  await page.getByLabel('safetensors file of a model').setInputFiles({
    name: 'speeches.safetensors',
    mimeType: '',
    buffer: Buffer.from(writeSafetensors(ofText)),
  })
  await expect(page.getByRole('combobox', { name: 'Whose model' })).toHaveValue('opened')
  await page.getByLabel('safetensors file of a model').setInputFiles(file)
  await page.getByLabel('A picture to try').setInputFiles(sheet('Blue', 900))
  await expect(saying(page, 'Your model')).toHaveText('Blue')
  await expect(page.getByText('Training will continue from papers.safetensors.')).toBeVisible()
  // Through the reload, the page has remembered on which pictures this model was tested.
  const unknownSplit = page.getByText('It was trained elsewhere.')
  await expect(unknownSplit).toBeHidden()
  await page.getByRole('button', { name: 'Train', exact: true }).click()
  await tab.waitForPhase('finished')
  // The loss is small from the first step on, because training continues from the model in the
  // file.
  const [first] = (await tab.metrics()).filter((event) => event.type === 'step')
  expect(first.loss).toBeLessThan(0.3)
  const other = readSafetensors(await readFile(file))
  other.weights[0] += 1
  // Release 0.6.0 did not record the seed of the split.
  delete other.provenance?.contentSplit
  await writeFile(file, writeSafetensors(other))
  await page.getByLabel('safetensors file of a model').setInputFiles(file)
  await expect(unknownSplit).toBeVisible()

  // A duplicate of the tab starts without pictures, and leaves those of the original alone.
  const [copy] = await Promise.all([
    context.waitForEvent('page'),
    page.evaluate(() => void window.open(location.href)),
  ])
  await bring(copy, 'Blue', 1, 950)
  await expect(
    copy.getByRole('list', { name: 'Your pictures of Blue' }).getByRole('listitem'),
  ).toHaveCount(1)
  await page.reload()
  await expect(blue).toHaveCount(10)
  await copy.close()

  // The dashboard takes a model and a folder of pictures, and this screen a network for them.
  await press(page, 'Lab')
  await dropPath(page, file)
  await expect(page.getByText('Training will continue from papers.safetensors.')).toBeVisible()
  await press(page, 'Lab')
  await press(page, 'Reset')
  await dropPath(page, folder)
  await expect(page.getByText('Left out 20 pictures that you had added before.')).toBeVisible()
  await dropPath(page, path.resolve('src/extras/models/import/cases/mixed.good.onnx'))
  await expect(page.getByText('Training will continue from mixed.good.onnx.')).toBeVisible()
  await tab.showsNextRun(() => press(page, /^Train/))
  await tab.waitForPhase('finished')
  expect((await tab.summary())?.config.parent).toContain('mixed.good.onnx')
  await expect(page.getByRole('region', { name: 'Last run' })).toContainText('mixed.good.onnx')
  await page.getByLabel('A picture to try').setInputFiles(sheet('Red', 900))
  await expect(saying(page, 'Your model')).toHaveText('Red')
})
