import { execFile } from 'node:child_process'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import { expect, test } from '@playwright/test'
import { startServer } from '../src/cli/server/server.ts'
import { expectedExampleOutputs, listLibraryExamples } from '../src/library/examples.fixture.ts'
import { root } from './command-line.ts'
import { quickRun, Tab } from './lab-fixture.ts'
import { FAR_HOST, openClass, visit } from './people.ts'

/**
 * `npx tsx scripts/test/handing-on.mjs` names an installed package, and the address at which it serves the lab.
 */
const { INSTALLED_LAB, INSTALLED_IN = root } = process.env

let lab: { url: string; close?(): Promise<void> }
/** Somebody else's site, which answers with the page in its query. */
const site = createServer((request, response) => {
  response
    .setHeader('Content-Type', 'text/html')
    .end(new URL(request.url ?? '', 'http://site').searchParams.get('page') ?? '')
})
const addressOf = (page: string, host = FAR_HOST) =>
  `http://${host}:${(site.address() as AddressInfo).port}/?${new URLSearchParams({ page })}`

test.beforeAll(async () => {
  lab = INSTALLED_LAB ? { url: INSTALLED_LAB } : await startServer({ allow: [FAR_HOST] })
  await new Promise<void>((resolve) => site.listen(0, '127.0.0.1', resolve))
})

test.afterAll(async () => {
  site.close()
  await lab.close?.()
})

test('the examples of the manual print the same in Node and in a page of another site @slow', async ({
  page,
}) => {
  const imports = JSON.stringify({ imports: { tabswarm: `${lab.url}library/tabswarm.js` } })
  await page.goto(addressOf(`<script type="importmap">${imports}</script>`))
  const examples = listLibraryExamples('js', lab.url)
  expect(examples).toHaveLength(expectedExampleOutputs.length)
  for (const [i, code] of examples.entries()) {
    // The program must also end by itself.
    const { stdout, stderr } = await promisify(execFile)(
      process.execPath,
      ['--input-type=module', '--eval', code],
      {
        cwd: INSTALLED_IN,
        timeout: 200_000,
      },
    )
    expect(stdout.trim(), stderr).toMatch(expectedExampleOutputs[i])
    const inPage = await page.evaluate(async (code) => {
      const lines: string[] = []
      console.log = (line) => lines.push(line)
      await import(URL.createObjectURL(new Blob([code], { type: 'text/javascript' })))
      return lines
    }, code)
    // Workers in different threads report in any order.
    expect(inPage.sort()).toEqual(stdout.trim().split('\n').sort())
  }
})

test('a page of 30 lines on another site joins a class, and ends with the model of the teacher', async ({
  browser,
  page,
}) => {
  const [html] = listLibraryExamples('html', lab.url)
  expect(html.trim().split('\n').length).toBeLessThanOrEqual(30)
  const teacher = new Tab(await visit(browser, `http://${FAR_HOST}:${new URL(lab.url).port}/`))
  const code = await openClass(teacher.page)
  await page.goto(addressOf(html))
  await page.getByLabel('Code of the class').fill('no such code!')
  await page.keyboard.press('Enter')
  await expect(page.getByRole('status')).toContainText('room: got "no such code!"; allowed:')
  await page.getByLabel('Code of the class').fill(code)
  await page.keyboard.press('Enter')
  await expect(page.getByRole('status')).toHaveText(
    'In the class, with 2 tabs. The teacher starts.',
  )
  await expect
    .poll(async () => (await teacher.state()).room.members.map(({ name }) => name))
    .toContain('Guest')
  await teacher.start(quickRun, { simulated: false })
  await teacher.waitForPhase('finished')
  const summary = await teacher.summary()
  expect(summary?.config.workers).toBe(2)
  await expect(page.getByRole('status')).toHaveText(`Finished: ${summary?.parametersSha256}`)
  await teacher.page.context().close()
})

test('the lab’s server gives nothing to a site that it was not told of', async ({ page }) => {
  await page.goto(addressOf('', 'localhost'))
  const read = (file: string) =>
    page.evaluate(
      (url) =>
        fetch(url).then(
          () => 'read',
          () => 'refused',
        ),
      `${lab.url}${file}`,
    )
  expect([await read('library/tabswarm.js'), await read('tabswarm.json')]).toEqual([
    'refused',
    'refused',
  ])
})

test('a library that was moved away from its lab takes data sets from the lab that it is told of', async ({
  page,
}) => {
  await page.route('**/moved/*.js', async (route) =>
    route.fulfill({
      response: await route.fetch({
        url: `${lab.url}library/${route.request().url().split('/').at(-1)}`,
      }),
    }),
  )
  await page.goto(addressOf(''))
  test.skip(
    !(await fetch(`${lab.url}datasets/speeches/manifest.json`)).ok,
    'set-up could not get the speeches',
  )
  const outcome = (lab?: string) =>
    page.evaluate(async (lab) => {
      const { simulate } = await import(`${location.origin}/moved/tabswarm.js`)
      const settings = {
        dataset: 'speeches',
        workers: 2,
        steps: 1,
        batchSize: 2,
        trainImages: 100,
        testImages: 10,
        backend: 'simd',
      }
      return simulate(settings, { lab }).then(() => 'trained', String)
    }, lab)
  expect(await outcome()).toMatch(/^Error: /)
  expect(await outcome(lab.url)).toBe('trained')
})
