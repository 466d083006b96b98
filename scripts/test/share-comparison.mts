import { expect } from '../../e2e/lab-fixture.ts'

interface Driven {
  open(address: string): Promise<unknown>
  evaluate(code: string): Promise<unknown>
}

/**
 * Goes from the first screen to a comparison, and opens its link, in a browser that Playwright
 * cannot drive.
 */
export async function shareComparison(browser: Driven, address: string): Promise<void> {
  const eventually = (code: string) =>
    expect.poll(() => browser.evaluate(code), { timeout: 600_000, message: code }).toBe(true)
  const sees = (text: string) => eventually(`document.body.innerText.includes('${text}')`)
  const press = (text: string) =>
    eventually(
      `[...document.querySelectorAll('button, label')].some((one) => one.innerText.trim() === '${text}' && !one.click())`,
    )
  await browser.open(address)
  await sees('Many tabs learn together')
  for (const text of ['Lab', 'Compare', 'GT-DSUM', '1', 'Start 2 runs']) await press(text)
  await sees('2 of 2 runs done')
  // A script's click gives no access to the clipboard.
  await browser.evaluate(
    'void (navigator.clipboard.writeText = async (text) => { window.copied = text })',
  )
  for (const text of ['Share', 'Copy link']) await press(text)
  // Another origin has none of the runs.
  await browser.open(
    String(await browser.evaluate('window.copied')).replace('127.0.0.1', 'localhost'),
  )
  await sees('somebody has reported')
  await sees('run both with several seeds')
}
