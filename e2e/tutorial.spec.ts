import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { hasCifar, root, startLab } from './command-line.ts'
import { expect, test } from './lab-fixture.ts'

test.use({ viewport: { width: 1440, height: 900 } })

/**
 * The ten runs of its comparison take minutes. With this, they have their whole length, which
 * checks the verdict and makes the figure.
 */
const isWhole = process.env.TABSWARM_WHOLE_TUTORIAL === '1'

const readAccuracy = (output: string) => Number(/averaged model ([\d.]+) %/.exec(output)?.[1])

test('the tutorial’s command runs as it is printed, QG-GUTm beats it, and the page compares both @slow', async ({
  openTabs,
}) => {
  test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
  test.setTimeout(15 * 60_000)
  const text = await readFile(path.join(root, 'docs/tutorials/first-comparison.md'), 'utf8')
  const cwd = test.info().outputPath()
  await mkdir(cwd, { recursive: true })
  const [, command] = /^node scripts\/lab\.mjs (.*)$/m.exec(text) ?? []
  const { code, output, errors } = await startLab(command.split(' '), undefined, cwd).ended
  expect(code, errors).toBe(0)
  expect(readAccuracy(output), 'twice the accuracy of guessing').toBeGreaterThan(20)
  const rivalCommand = `${command.replace('run', 'simulate')} --algorithm qg-gutm --evaluate-every 0`
  const rival = await startLab(rivalCommand.split(' '), undefined, cwd).ended
  expect(readAccuracy(rival.output)).toBeGreaterThan(readAccuracy(output) + 5)

  const [, query] = /5173\/(\?[^`]+)`/.exec(text) ?? []
  const shorterRuns = isWhole ? '' : '&steps=4&trainImages=400&testImages=20'
  const [{ page }] = await openTabs(4, query + shorterRuns, 1)
  await page.getByText('Simulated here').click()
  await page.getByRole('tab', { name: 'Compare' }).click()
  const form = page.getByRole('region', { name: 'New comparison' })
  for (const label of ['QG-GUTm', '5', 'Start 10 runs'])
    await form.getByText(label, { exact: true }).click()
  await expect(page.getByText('10 of 10 runs done')).toBeVisible({ timeout: 10 * 60_000 })
  const verdict = page.getByText(/5 paired seeds/)
  const [, quotedVerdict] = /^> (.*)$/m.exec(text) ?? []
  await expect(verdict).toContainText(isWhole ? quotedVerdict : '“QG-GUTm”')
  // The tutorial's figure.
  await page.screenshot({ path: path.join(cwd, 'compare.png') })
})
