import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { encodeBase64, readSafetensors } from '../src/cluster/index.ts'
import { expect, openMoreExports, test } from './lab-fixture.ts'

// Set-up gets them from npm's registry, if it can.
test.skip(
  !existsSync('public/datasets/speeches/manifest.json'),
  'the speeches could not be downloaded',
)

test('two tabs learn to write together, and continue what somebody types', async ({ openTabs }) => {
  const [tab, other] = await openTabs(2, '', 1)
  const { page } = tab
  await page.getByRole('button', { name: 'Write together' }).click()
  const texts = page.getByRole('region', { name: 'Authors by worker' })
  await page.getByRole('tab', { name: 'Charts' }).click()
  await expect(texts.getByRole('listitem')).toHaveCount(2)
  await expect(texts.locator('q').first()).toHaveText(/\w+ \w+/)

  await page.getByRole('button', { name: /^Advanced/ }).click()
  for (const [name, value] of [
    ['Steps per worker', '4'],
    ['Local steps', '2'],
    ['Evaluate every', '2'],
  ])
    await page.getByRole('textbox', { name }).fill(value)
  await page.getByRole('button', { name: 'Start' }).click()
  await page.getByRole('tab', { name: 'Writing' }).click()
  await tab.waitForPhase('finished')
  const [own, others] = await Promise.all([tab.summary(), other.summary()])
  expect(own?.parametersSha256).toBe(others?.parametersSha256)
  const { loss } = own ?? {}
  expect(loss?.averaged).toBeLessThan(Math.log(256) / 1.9)

  // If evaluations come too fast for the models to write after each, they do after the last one.
  const samples = page.getByRole('region', { name: 'From babble to words' })
  await expect(samples.getByRole('heading', { name: 'After step 4' })).toBeVisible()

  await page.getByRole('textbox', { name: 'How the text begins' }).fill('We must ')
  await page.getByRole('button', { name: 'Go on' }).click()
  const written = page.getByRole('region', { name: 'What the model has written' })
  await expect(written).toHaveText(/^We must .{20}/s)
  await page.getByRole('button', { name: 'Stop', exact: true }).last().click()
  await expect(page.getByText(/^The model has written [\d,]+ characters\.$/)).toBeAttached()
  const stopped = await written.textContent()
  await page.getByRole('button', { name: 'Go on' }).click()
  await expect(written).toHaveText(/^We must .{20}/s)
  expect(await written.textContent()).not.toBe(stopped)

  // Everyone's model, as a file and as a page.
  const save = async (item: string) => {
    await openMoreExports(page)
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('menuitem', { name: item }).click(),
    ])
    return readFile(await saved.path())
  }
  const trained = readSafetensors(await save('Model (.safetensors)'))
  expect(createHash('sha256').update(trained.weights).digest('hex')).toBe(own?.parametersSha256)
  const offline = await save('Page that writes offline (.html)')
  expect(offline.toString()).toContain(encodeBase64(new Uint8Array(trained.weights.buffer)))
})
