import { AxeBuilder } from '@axe-core/playwright'
import { expect, type Page } from '@playwright/test'

/**
 * Lists the serious problems that axe finds on the page, or in a part of it, in light and in dark
 * colors. Afterwards the page is in light colors, and has no transitions.
 */
export async function violations(page: Page, part = 'html'): Promise<string[]> {
  // A page keeps axe until it is loaded anew. Loading axe takes as long as a small scan.
  const hasAxe = await page.evaluate(() => 'axe' in globalThis)
  // During a transition, colors would have the wrong contrast.
  if (!hasAxe)
    await page.addStyleTag({
      content: '*, ::before, ::after { transition: none !important; animation: none !important }',
    })
  const problems: string[] = []
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    await page.waitForFunction(
      (scheme) => [undefined, scheme].includes(document.documentElement.dataset.mantineColorScheme),
      colorScheme as string,
    )
    // - Legacy mode, because the other one opens another page each time, to combine the results of
    //   frames. Here there are none.
    // - `resultTypes`, because axe would also describe all elements without problems.
    // - In dark colors only the contrast is checked, because no other rule depends on colors.
    const axe = new AxeBuilder({
      page,
      axeSource: hasAxe || colorScheme === 'light' ? 'void 0' : undefined,
    })
      .include(part)
      .setLegacyMode()
      .options({ resultTypes: ['violations'] })
    const { violations } = await (colorScheme === 'light'
      ? axe
      : axe.withRules(['color-contrast'])
    ).analyze()
    for (const { id, impact, nodes } of violations)
      if (impact === 'serious' || impact === 'critical')
        problems.push(
          ...nodes.map(
            ({ html, target }) =>
              `${colorScheme}: ${id} (${impact}) at ${target}: ${html.slice(0, 200)}`,
          ),
        )
  }
  return problems
}

/**
 * Checks that paper gets the whole page in light colors: nothing to scroll, and nothing to press.
 */
export async function expectPrintable(page: Page, name: string): Promise<void> {
  const before = page.viewportSize()
  // An A4 page without its margins
  await page.setViewportSize({ width: 703, height: 1032 })
  await page.emulateMedia({ media: 'print', colorScheme: 'dark' })
  const cut = await page.evaluate(() =>
    [...document.querySelectorAll('body *')]
      .filter(
        (element) =>
          /auto|scroll/.test(getComputedStyle(element).overflow) &&
          element.scrollHeight > element.clientHeight + 1,
      )
      .map(({ className }) => String(className)),
  )
  expect.soft(cut, `${name}: cut on paper`).toEqual([])
  expect
    .soft(
      await page.locator('.mantine-Button-root:visible, [role=tab]:visible').count(),
      `${name}: buttons on paper`,
    )
    .toBe(0)
  expect
    .soft(await page.evaluate(() => getComputedStyle(document.body).color), `${name}: ink`)
    .toBe('rgb(29, 33, 41)')
  await page.emulateMedia({ media: 'screen', colorScheme: 'light' })
  if (before) await page.setViewportSize(before)
}
