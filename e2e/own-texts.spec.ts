import { mkdir, readFile, writeFile } from 'node:fs/promises'
import type { Page } from '@playwright/test'
import { tokenize } from '../src/engine/index.ts'
import { entriesIn, expect, type Tab, test } from './lab-fixture.ts'
import { dropPath } from './people.ts'
import { countSent, recordSent } from './sent-bytes.ts'

/** A long text without repetitions, so that every piece of it would give it away. */
const storyOf = (who: string, sentences: number) =>
  Array.from(
    { length: sentences },
    (_, i) =>
      `On day ${i * 7919} ${who} counted ${i * i + 17} ships, and wrote it down für später.`,
  ).join('\n')
const [diary, letters] = [storyOf('Ada', 60), storyOf('Ben', 150)]

/**
 * Short pieces that follow each other, of the text itself and of its tokens: a page that sends any
 * two lines would send one of them.
 */
function piecesOf(text: string): string[] {
  const whole = [Buffer.from(text), Buffer.from(tokenize(text))]
  return whole.flatMap((bytes) =>
    Array.from({ length: Math.floor(bytes.length / 16) }, (_, i) =>
      bytes.subarray(i * 16, (i + 1) * 16).toString('latin1'),
    ),
  )
}

const typed = (page: Page) => page.getByRole('textbox', { name: 'Paste or type a text' })
const card = ({ page }: Tab) => page.getByRole('region', { name: 'Your own texts' })
/**
 * What the browser keeps of all tabs for a reload. It stores a change a moment after the page shows
 * it.
 */
const stored = async ({ page }: Tab) =>
  JSON.stringify(await entriesIn(page, 'tabswarm', 'itemValues'))

test('two tabs teach a model to write from their own texts, of which nothing leaves them, and a third tab gets it too @slow', async ({
  openTabs,
  context,
}, testInfo) => {
  await context.addInitScript(recordSent)
  const [ada, ben, eve] = await openTabs(3)
  await ada.page.getByRole('button', { name: 'Bring your own texts' }).click()
  await typed(ada.page).fill(diary)
  await expect(card(ada).getByRole('status')).toContainText(/You have \d+ passages\./)

  const folder = testInfo.outputPath('diary')
  await mkdir(`${folder}/old`, { recursive: true })
  await writeFile(`${folder}/last-page.txt`, 'And the last page of the diary.')
  await writeFile(`${folder}/old/letter.txt`, 'Liebe Grüße aus Köln, schöne Äpfel für dich.')
  await writeFile(`${folder}/old/card.txt`, 'Grüße aus Bonn', 'latin1')
  await writeFile(`${folder}/beach.jpg`, Uint8Array.of(0xff, 0xd8, 0xff, 0xe0, 0, 16))
  await dropPath(ada.page, folder)
  await expect(card(ada).getByText('diary/last-page.txt')).toBeVisible()
  await expect(card(ada).getByText('diary/old/letter.txt')).toBeVisible()
  await expect(ada.page.getByRole('alert')).toHaveText(
    /Left out diary\/old\/card\.txt, which is not in UTF-8\..* Left out diary\/beach\.jpg, which is neither \.txt nor \.md\./,
  )

  // The other tab is asked to add some, too.
  await expect(ben.page.getByText('is collecting texts')).toBeVisible()
  await ben.page.getByLabel('Text files of your own').setInputFiles([
    {
      name: 'letters.md',
      mimeType: 'text/markdown',
      buffer: Buffer.from(`\ufeff${letters}`, 'utf16le'),
    },
    {
      name: 'photo.txt',
      mimeType: 'text/plain',
      buffer: Buffer.from([0x89, 0x50, 0x4e, 0x47, 0, 0, 0, 13]),
    },
  ])
  await expect(
    ben.page.getByText('Left out photo.txt, which is not a text file.').first(),
  ).toBeVisible()
  await expect(
    card(ada)
      .getByRole('region', { name: 'Who has how much' })
      .getByText(/^[1-9]\d* passages$/),
  ).toHaveCount(2)

  // A reload forgets what was recorded.
  expect(await countSent(ben.page, piecesOf(letters))).toMatchObject({ found: 0 })
  await expect.poll(() => stored(ben)).toContain('letters.md')
  await ben.page.reload()
  await expect(card(ben).getByText('letters.md')).toBeVisible()
  await expect.poll(() => ada.memberCount()).toBe(3)
  await expect(card(ada).getByText(/^0 passages$/)).toHaveCount(1)

  await ada.page.getByRole('button', { name: /^Advanced/ }).click()
  for (const [name, value] of [
    ['Steps per worker', '4'],
    ['Local steps', '2'],
    ['Evaluate every', '2'],
  ])
    await ada.page.getByRole('textbox', { name }).fill(value)
  await ada.page.getByRole('button', { name: 'Start' }).click()
  await ada.waitForPhase('finished')
  const [own, others] = await Promise.all([ada.summary(), ben.summary()])
  expect(own?.config).toMatchObject({ dataset: 'own-texts', workers: 2 })
  expect(own?.parametersSha256).toBe(others?.parametersSha256)
  expect(own?.loss?.averaged).toBeLessThan(Math.log(256))
  // Whoever has brought nothing gets the model, too.
  for (const { page } of [ada, eve]) {
    await page.bringToFront()
    await expect(page.getByRole('heading', { name: 'After step 4' })).toBeVisible()
  }
  await ada.page.bringToFront()

  for (const [{ page }, text] of [
    [ada, diary],
    [ben, letters],
  ] as const) {
    const { found, bytes } = await countSent(page, piecesOf(text))
    expect(found).toBe(0)
    // Two rounds, with a bit for each of the 388,416 numbers of the model.
    expect(bytes).toBeGreaterThan((2 * 388_416) / 8)
  }
  // The search works, because it does find what tabs tell each other.
  expect((await countSent(ada.page, ['own-texts'])).found).toBe(1)

  // Everyone's model can be saved, opened from its file, and goes on writing.
  await ada.page.getByRole('button', { name: 'Export' }).click()
  const [saved] = await Promise.all([
    ada.page.waitForEvent('download'),
    ada.page.getByRole('menuitem', { name: 'Model (.safetensors)' }).click(),
  ])
  const file = {
    name: 'ours.safetensors',
    mimeType: '',
    buffer: await readFile(await saved.path()),
  }
  await ben.page.getByRole('tab', { name: 'Writing' }).click()
  await ben.page.getByLabel('safetensors file of a model').setInputFiles(file)
  await expect(ben.page.getByRole('combobox', { name: 'Whose model' })).toHaveValue('opened')
  await ben.page.getByRole('textbox', { name: 'How the text begins' }).fill('On day ')
  await ben.page.getByRole('button', { name: 'Go on' }).click()
  await expect(ben.page.getByRole('region', { name: 'What the model has written' })).toHaveText(
    /^On day .{20}/s,
  )

  await card(ben).getByRole('button', { name: 'Remove my texts' }).click()
  await expect(card(ben).getByRole('status')).toContainText('You have 0 passages.')
  await expect
    .poll(() => entriesIn(ben.page, 'tabswarm', 'items'))
    .toContainEqual(
      expect.objectContaining({ name: 'letters.md', deletedAtMs: expect.any(Number) }),
    )
  await ben.page.reload()
  await expect(card(ben).getByText('letters.md')).toHaveCount(0)

  // The run is on screen again, and its model writes.
  await expect.poll(async () => (await ben.state()).run?.phase).toBe('replay')
  await ben.page.getByRole('tab', { name: 'Writing' }).click()
  await ben.page.getByRole('textbox', { name: 'How the text begins' }).fill('Dear ')
  await ben.page.getByRole('button', { name: 'Go on' }).click()
  await expect(ben.page.getByRole('region', { name: 'What the model has written' })).toHaveText(
    /^Dear .{5}/s,
  )

  // After another run, its model writes.
  await ada.showsNextRun(() => ada.page.getByRole('button', { name: 'Start' }).click())
  await ada.waitForPhase('finished')
  await ben.page.bringToFront()
  await expect(ben.page.getByRole('combobox', { name: 'Whose model' })).toHaveValue('everyone')
})
