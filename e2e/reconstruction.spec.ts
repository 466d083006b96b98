import { violations } from './axe.ts'
import { expect, test } from './lab-fixture.ts'

test('a picture is found from its gradient, and neither from a sum behind masks nor through noise @slow', async ({
  server,
  page,
}) => {
  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.message))
  await page.goto(new URL('reconstruction.html', server.url).href)
  const likeness = async (protection: string) => {
    await page.getByText(protection, { exact: true }).click()
    await page.getByRole('button', { name: 'Reconstruct the picture' }).click()
    await expect(page.getByRole('status')).toContainText('Step 250 of 250', { timeout: 60_000 })
    return page.evaluate(correlationOfPictures)
  }
  expect(await likeness('None')).toBeGreaterThan(0.8)
  expect(await likeness('Masks')).toBeLessThan(0.5)
  // The noise is new each time, and two smooth pictures that have nothing to do with each other can
  // be alike by more than 0.2.
  expect(await likeness('Noise')).toBeLessThan(0.5)
  expect(await violations(page)).toEqual([])
  expect(problems).toEqual([])
})

/**
 * Runs in the page. The correlation between its two pictures, which does not depend on brightness
 * and contrast.
 */
function correlationOfPictures(): number {
  const [a, b] = [...document.querySelectorAll('canvas')].map((canvas) => {
    const data = canvas.getContext('2d')?.getImageData(0, 0, 32, 32).data ?? []
    const values = [...data].filter((_, i) => i % 4 < 3)
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length
    return values.map((value) => value - mean)
  })
  const product = (x: number[], y: number[]) => x.reduce((sum, value, i) => sum + value * y[i], 0)
  return Math.abs(product(a, b) / Math.sqrt(product(a, a) * product(b, b)))
}
