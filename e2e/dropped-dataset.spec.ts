import type { Page } from '@playwright/test'
import { buildIdxFiles, gzipBytes } from '../src/engine/data/sets/idx.fixture.ts'
import { idxFormats } from '../src/engine/data/sets/index.ts'
import { expect, quickRun, test } from './lab-fixture.ts'

test('files of Fashion-MNIST that are dropped on the page, one after the other, can be trained on', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1, '?dataset=fashion-mnist')
  const { page } = tab
  await expect(
    page.getByText('To use it in this browser, drop train-images-idx3-ubyte,'),
  ).toBeVisible()
  const files = Object.values(buildIdxFiles(idxFormats['fashion-mnist'])).flat()
  const packed = await Promise.all(
    files.map(async ({ name, bytes }) => ({
      name: `${name}.gz`,
      base64: Buffer.from(await gzipBytes(bytes)).toString('base64'),
    })),
  )
  await drop(page, packed.slice(0, 3))
  await expect(
    page.getByText('To prepare the data set, drop t10k-labels-idx1-ubyte as well.').first(),
  ).toBeVisible()
  await drop(page, packed.slice(3))
  await page.getByRole('button', { name: 'Log', exact: true }).click()
  await expect(page.getByText('Fashion-MNIST is ready in this browser')).toBeVisible({
    timeout: 60_000,
  })

  await expect(
    page.getByRole('region', { name: 'Images by class and worker' }).getByText('Ankle boot'),
  ).toBeVisible()
  await tab.start({ ...quickRun, dataset: 'fashion-mnist', workers: 2 }, { simulated: true })
  await tab.waitForPhase('finished')
  await expect(
    page.getByRole('region', { name: 'Test accuracy by class and worker' }).getByText('Ankle boot'),
  ).toBeAttached()
  // A tab asks the server first, and the browser reports that it has no such data set.
  expect(tab.problems.splice(0).filter((problem) => !problem.includes('404'))).toEqual([])
})

/** Drops files on the page, as a person does. */
async function drop(page: Page, files: { name: string; base64: string }[]): Promise<void> {
  await page.evaluate((files) => {
    const dataTransfer = new DataTransfer()
    for (const { name, base64 } of files)
      dataTransfer.items.add(
        new File([Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))], name),
      )
    window.dispatchEvent(new DragEvent('drop', { dataTransfer, cancelable: true }))
  }, files)
}
