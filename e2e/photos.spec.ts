import { readFile } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import type { Page } from '@playwright/test'
import sharp from 'sharp'
import { ensureBackbone } from '../src/cli/datasets/backbone.ts'
import { findExistingCopy } from '../src/cli/datasets/existing-copy.ts'
import { findFileDataset } from '../src/cli/datasets/file-dataset.ts'
import { ensureDataset } from '../src/cli/datasets/prepare-dataset.ts'
import { startServer } from '../src/cli/server/server.ts'
import { datasetsFolder } from '../src/cli/system/paths.ts'
import { backbone, cifarFormats, getErrorMessage, sum } from '../src/engine/index.ts'
import { expectSameInNode } from './in-node.ts'
import { test as base, expect, openMoreExports, quickRun } from './lab-fixture.ts'
import { press } from './people.ts'

const test = base.extend({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright wants the destructuring
  server: async ({}, use) => {
    const server = await startServer({ offersBackbone: true })
    await use(server)
    await server.close()
  },
})

const THINGS = ['airplane', 'frog', 'horse']
const TAUGHT = 10
const TRIED = 5

const said = (page: Page) => page.locator('.answer[data-main=true] .answer-said')

/** The first photos of each of these classes of CIFAR-10, as files of a size that cameras give. */
async function cifarPhotos(names: string[], count: number) {
  const dataset = await ensureDataset('cifar10')
  const { classNames, trainClassCounts } = dataset.manifest
  const photo = async (name: string, i: number) => {
    const pixels = await dataset.trainImages(
      sum(trainClassCounts.slice(0, classNames.indexOf(name))) + i,
      1,
    )
    const buffer = await sharp(pixels, { raw: { width: 32, height: 32, channels: 3 } })
      .resize(480)
      .png()
      .toBuffer()
    return { name: `${name}${i}.png`, mimeType: 'image/png', buffer }
  }
  return Promise.all(
    names.map((name) => Promise.all(Array.from({ length: count }, (_, i) => photo(name, i)))),
  )
}

test('five tabs teach three things with ten photos each, on a pretrained backbone @slow', async ({
  context,
  openTabs,
}, info) => {
  const cifar =
    (await findFileDataset(datasetsFolder, 'cifar10')) ??
    (await findExistingCopy(cifarFormats.cifar10))
  test.skip(!cifar, 'CIFAR-10 is neither prepared nor at hand')
  await ensureBackbone().catch((error) => test.skip(true, getErrorMessage(error)))
  const photos = await cifarPhotos(THINGS, TAUGHT + TRIED)
  let downloads = 0
  context.on('request', (request) => {
    if (request.url().endsWith(backbone.packed.path)) downloads++
  })
  // The last tab only watches.
  const tabs = await openTabs(6)
  const [first, , , , , watching] = tabs.map(({ page }) => page)
  expect(downloads, 'before anybody teaches').toBe(0)

  await first.bringToFront()
  await press(first, 'Bring your own pictures')
  for (const name of THINGS) {
    await first.getByRole('textbox', { name: 'New class' }).fill(name)
    await press(first, 'Add class')
    await expect(watching.getByRole('textbox', { name: `Name of class ${name}` })).toBeVisible()
  }
  // Six photos for each tab, of one thing or two.
  const taught = THINGS.flatMap((name, label) =>
    photos[label].slice(0, TAUGHT).map((file) => ({ name, file })),
  )
  for (const [i, { name, file }] of taught.entries())
    await tabs[Math.floor(i / 6)].page.getByLabel(`Picture files of ${name}`).setInputFiles(file)
  await expect(first.getByRole('row', { name: /^all/ })).toHaveText(/10.*10.*10/)
  await press(first, 'Train together')
  for (const tab of tabs) await tab.waitForPhase('finished')
  const summary = await tabs[0].summary()
  expect(summary).toMatchObject({
    config: { startFrom: 'backbone', workers: 5 },
    status: 'finished',
  })

  await watching.bringToFront()
  const offline = await context.newPage()
  const [download] = await Promise.all([
    watching.waitForEvent('download'),
    press(watching, 'Web page'),
  ])
  await download.saveAs(info.outputPath('things.html'))
  await offline.goto(pathToFileURL(info.outputPath('things.html')).href)
  await expect(offline.getByText('DINOv2 by Meta AI')).toBeVisible()
  // The things take turns, so that no answer is left from the photo before.
  for (let i = TAUGHT; i < TAUGHT + TRIED; i++)
    for (const [label, name] of THINGS.entries()) {
      await watching.getByLabel('A picture to try').setInputFiles(photos[label][i])
      await expect(said(watching)).toHaveText(name)
      await offline.getByLabel('Choose a picture').setInputFiles(photos[label][i])
      await expect(offline.locator('.answers .first')).toHaveText(name)
    }

  await first.reload()
  await first.getByLabel('A picture to try').setInputFiles(photos[1][TAUGHT])
  await expect(said(first)).toHaveText(THINGS[1])
  expect(downloads, 'for all tabs of a browser, and after a reload').toBe(1)
})

test('two tabs fine-tune with LoRA and personal heads as Node does, and export their models @slow', async ({
  context,
  openTabs,
}, info) => {
  await ensureBackbone().catch((error) => test.skip(true, getErrorMessage(error)))
  const [tab] = await openTabs(2, '', 1)
  const { page } = tab
  await tab.start({
    ...quickRun,
    model: 'dinov2-small',
    inputSize: 28,
    personal: 'fedper',
    workers: 2,
    steps: 4,
    testImages: 20,
    backend: 'int16',
  })
  await tab.waitForPhase('finished')
  await expectSameInNode(tab, 'LoRA')
  await page.bringToFront()
  await expect(page.getByRole('heading', { name: 'Personalized accuracy' })).toBeVisible()
  const exported = async (item: string) => {
    await openMoreExports(page)
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('menuitem', { name: item }).click(),
    ])
    await download.saveAs(info.outputPath(download.suggestedFilename()))
    return info.outputPath(download.suggestedFilename())
  }
  expect(await readFile(await exported('LoRA adapter for PEFT'), 'latin1')).toMatch(
    /^PK.*adapter_config.json.*"peft_type": "LORA"/s,
  )
  const file = await exported('Page that names images')
  const offline = await context.newPage()
  await offline.goto(pathToFileURL(file).href)
  await offline.getByLabel('Choose a picture').setInputFiles('docs/figures/compare.png')
  await expect(offline.getByText('This looks like')).toBeVisible()
})
