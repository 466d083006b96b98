import type { Locator, Page } from '@playwright/test'
import { expectPrintable, violations } from './axe.ts'
import { expect, quickRun, test } from './lab-fixture.ts'

/**
 * Checks that contrast themes, which replace all backgrounds, show which of several buttons is
 * chosen.
 */
async function expectChoicesInForcedColors(page: Page): Promise<void> {
  await page.emulateMedia({ forcedColors: 'active' })
  const backgrounds = (locator: Locator) =>
    locator.evaluateAll((elements) =>
      elements.map((element) => getComputedStyle(element).backgroundColor),
    )
  for (const [chosen, other] of [
    [
      page.locator('.choice label:has(:checked)'),
      page.locator('.choice label:not(:has(:checked))'),
    ],
    [page.getByRole('tab', { selected: true }), page.getByRole('tab', { selected: false })],
  ]) {
    const others = await backgrounds(other)
    expect(others.length).toBeGreaterThan(0)
    for (const background of await backgrounds(chosen)) expect(others).not.toContain(background)
  }
  await page.emulateMedia({ forcedColors: 'none' })
}

/**
 * Types a new name of a class with an input method, whose Enter confirms the signs and must not yet
 * rename the class.
 */
async function expectNameFromInputMethod(page: Page, before: string, after: string): Promise<void> {
  await page.getByRole('textbox', { name: `Name of class ${before}` }).selectText()
  const browser = await page.context().newCDPSession(page)
  await browser.send('Input.imeSetComposition', {
    text: after,
    selectionStart: after.length,
    selectionEnd: after.length,
  })
  // An input method gets the key first. The page only sees that one was pressed, with the key code
  // 229.
  await page.keyboard.press('Enter')
  await page.keyboard.press('Escape')
  await expect(page.getByRole('textbox', { name: `Name of class ${before}` })).toBeFocused()
  await browser.send('Input.insertText', { text: after })
  await page.keyboard.press('Enter')
  await expect(page.getByRole('textbox', { name: `Name of class ${after}` })).toHaveValue(after)
}

test('axe finds nothing serious on the dashboard: before a run, in every view, in menus, in a lesson, on a phone, and where people teach @slow', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1)
  const { page } = tab
  const expectNothingSerious = async (what: string, part?: string) =>
    expect.soft(await violations(page, part), what).toEqual([])
  await expectNothingSerious('before a run')
  await tab.start({ ...quickRun, workers: 3, steps: 10, evaluateEvery: 5 }, { simulated: true })
  await tab.waitForPhase('finished')
  for (const view of await page.getByRole('tab').all()) {
    await view.click()
    await expect(page.getByRole('tabpanel')).toBeVisible()
    const name = (await view.textContent()) ?? ''
    await expectNothingSerious(name, '[role=tabpanel]')
    await expectPrintable(page, name)
  }
  await expectChoicesInForcedColors(page)
  await page.getByRole('tab', { name: 'Charts' }).click()
  await page.getByRole('button', { name: 'Details' }).click()
  for (const name of ['Lessons', 'Export', 'Log', 'Connections']) {
    await page.getByRole('button', { name, exact: true }).click()
    await expectNothingSerious(name, '[role=menu], [role=dialog]')
    await page.keyboard.press('Escape')
  }
  await page.getByRole('combobox', { name: 'Algorithm' }).click()
  await page.keyboard.press('ArrowDown')
  await expectNothingSerious('list of algorithms', '[role=listbox]')
  await page.keyboard.press('Escape')
  await page.getByRole('button', { name: 'Bring your own texts' }).click()
  await page
    .getByLabel('Text files of your own')
    .setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('A text') })
  await expect(page.getByRole('button', { name: 'Remove a.txt' })).toBeVisible()
  await expectNothingSerious('own texts', '[role=tabpanel]')

  await page.getByRole('button', { name: 'Lessons' }).click()
  await page.getByRole('menuitem', { name: /^\d+\. Assignment/ }).click()
  await expect(page.getByRole('region', { name: 'Lesson', exact: true })).toBeVisible()
  await expectNothingSerious('lesson with an assignment')
  await page.setViewportSize({ width: 390, height: 844 })
  // The lab's own styles place them. Those of Mantine would put them below the page.
  for (const [name, row] of [
    [/color scheme/, 1],
    ['Lessons', 2],
  ] as const) {
    const box = await page.getByRole('banner').getByRole('button', { name }).boundingBox()
    expect.soft(box?.y, `${name} is at the top of a phone`).toBeLessThan(60 * row)
  }
  for (const area of ['Run', 'Views']) {
    await page.getByRole('navigation').getByRole('button', { name: area, exact: true }).click()
    await expectNothingSerious(`phone: ${area}`)
  }
  await page.getByRole('navigation').getByRole('button', { name: 'Run', exact: true }).click()
  await page
    .getByRole('region', { name: 'Lesson', exact: true })
    .getByRole('button', { name: 'Leave lesson' })
    .click()
  await page.getByRole('button', { name: 'Bring your own pictures' }).click()
  await page.getByRole('button', { name: 'Cat · Dog' }).click()
  await expect(page.getByRole('textbox', { name: 'Name of class Dog' })).toBeVisible()
  await expectNothingSerious('teach')
  await expectNameFromInputMethod(page, 'Dog', '山田')
})

test('axe finds nothing serious on the page that verifies reference cases', async ({
  page,
  server,
}) => {
  await page.goto(new URL('verify.html', server.url).href)
  await page.waitForLoadState('networkidle')
  expect(await violations(page)).toEqual([])
})
