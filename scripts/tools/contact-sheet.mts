// Takes a screenshot of every page of the built lab in three sizes, light and dark, and writes a
// page that shows them all: npx tsx scripts/tools/contact-sheet.mts [FOLDER] [--only NAME]...
// [--whole]
import { mkdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Page } from 'playwright'
import { listLessons } from '../../src/app/lab/lessons/library/index.ts'
import { createRunningSweep } from '../../src/extras/experiments/page/sweep/sweep.fixture.ts'
import { openLab, readFlags } from '../support/harness.mts'

const sizes = [
  { width: 1440, height: 900 },
  { width: 1024, height: 768 },
  { width: 390, height: 844 },
]
const schemes = ['light', 'dark'] as const
/** After a change of size, drawings need this long to follow. */
const SETTLE_MS = 350
/** The largest height that --whole adds, which is more than any page needs. */
const MAX_HEIGHT = 6_000

/**
 * A small run that has something to show in every view: uneven shards, trackers, several
 * evaluations.
 */
const run = new URLSearchParams({
  simulated: 'true',
  workers: '5',
  backend: 'simd',
  'algorithm.id': 'gt-dsum',
  alpha: '0.3',
  steps: '60',
  trainImages: '800',
  testImages: '200',
  batchSize: '8',
  evaluateEvery: '10',
  learningRate: '0.02',
})

/** An address that asks for the dashboard. */
const IDLE = '?simulated=false'

interface Shot {
  name: string
  open(page: Page): Promise<unknown>
  /** the part of the dashboard to show if the window is too small for all of them */
  area?: 'Run' | 'Views'
}

/** `whole` makes windows as high as their content, so that everything is in the picture. */
const [flags, positionals] = readFlags({ only: [] as string[], whole: false })
const folder = path.resolve(positionals[0] ?? path.join(tmpdir(), 'tabswarm-contact-sheet'))
const shots = chosenShots()

const { server, browser, end } = await openLab()
await mkdir(folder, { recursive: true })
const page = await browser.newPage({ baseURL: server.url })
for (const shot of shots) {
  await shot.open(page)
  await takePictures(page, shot)
  console.error(shot.name)
}
await writeFile(path.join(folder, 'index.html'), sheet())
console.log(path.join(folder, 'index.html'))
await end()

function chosenShots(): Shot[] {
  const view = (name: string): Shot => ({
    name: `view-${name.toLowerCase()}`,
    open: (page) => openView(page, name),
    area: 'Views',
  })
  const all: Shot[] = [
    { name: 'first-screen', open: (page) => openDashboard(page, '') },
    { name: 'idle', open: (page) => openDashboard(page, IDLE) },
    { name: 'idle-views', open: (page) => openDashboard(page, IDLE), area: 'Views' },
    ...listLessons().map(
      ({ id }, i): Shot => ({
        name: `lesson-${i + 1}-${id}`,
        open: (page) => openDashboard(page, `?lesson=${id}`),
      }),
    ),
    { name: 'composer', open: openComposer },
    { name: 'papers', open: openPapers },
    { name: 'quadratic', open: openQuadratic },
    { name: 'sweep', open: openSweep },
    ...['Charts', 'Predictions', 'Workers', 'Class', 'Runs', 'Update rule'].map(view),
    { name: 'replay', open: openReplay, area: 'Views' },
  ]
  const { only } = flags
  const unknown = only.find((name) => !all.some((shot) => shot.name === name))
  if (unknown)
    throw new Error(
      `--only: got ${JSON.stringify(unknown)}; allowed: ${all.map(({ name }) => name).join(', ')}`,
    )
  return only.length > 0 ? all.filter(({ name }) => only.includes(name)) : all
}

/** Loads the dashboard, and waits until it is in its room. */
async function openDashboard(page: Page, query: string): Promise<void> {
  // The page would not be loaded again if only the fragment of the address changed, or nothing.
  await page.goto('about:blank')
  await page.goto(`/${query}`)
  await page.waitForFunction(() => window.lab?.state().room.phase === 'open')
}

async function openComposer(page: Page): Promise<void> {
  await page.setViewportSize(sizes[0])
  await openDashboard(page, IDLE)
  await page.getByRole('button', { name: 'Lessons' }).click()
  await page.getByRole('menuitem', { name: 'Share as lesson…' }).click()
  await page.getByRole('button', { name: 'Add the form as a step' }).click()
}

async function openPapers(page: Page): Promise<void> {
  await page.goto('/#paper=pr-sgd')
  await page.getByRole('region', { name: 'UMP' }).waitFor()
}

async function openQuadratic(page: Page): Promise<void> {
  await page.goto('/quadratic.html?preset=plane')
  await page.getByText('Computing …').first().waitFor({ state: 'hidden' })
}

async function openSweep(page: Page): Promise<void> {
  await page.goto('/sweep.html')
  const buffer = Buffer.from(JSON.stringify(createRunningSweep))
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'summary.json', mimeType: 'application/json', buffer })
  await page.getByRole('table').waitFor()
}

/** Opens a view of a finished run. The first call trains it. */
async function openView(page: Page, name: string): Promise<void> {
  await page.setViewportSize(sizes[0])
  if (!page.url().includes(run.get('algorithm.id') as string)) {
    await openDashboard(page, `?${run}`)
    await page.evaluate(() => window.lab.start())
    await page.waitForFunction(() => window.lab.state().run?.phase === 'finished', null, {
      timeout: 300_000,
    })
  }
  await page.getByRole('tab', { name, exact: true }).click()
}

async function openReplay(page: Page): Promise<void> {
  // Otherwise the recording would play.
  await page.emulateMedia({ reducedMotion: 'reduce' })
  await openView(page, 'Runs')
  await page
    .getByRole('button', { name: /^Replay/ })
    .first()
    .click()
  for (let press = 0; press < 80; press++) await page.keyboard.press('ArrowLeft')
}

async function takePictures(page: Page, { name, area = 'Run' }: Shot): Promise<void> {
  for (const size of sizes) {
    await page.setViewportSize(size)
    const choose = page
      .getByRole('navigation', { name: 'Parts of the dashboard' })
      .getByRole('button', { name: area })
    if (await choose.isVisible()) await choose.click()
    if (flags.whole)
      await page.setViewportSize({ ...size, height: size.height + (await hiddenHeight(page)) })
    await page.mouse.move(0, 0)
    for (const colorScheme of schemes) {
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
      await page.waitForTimeout(SETTLE_MS)
      await page.screenshot({ path: path.join(folder, fileOf(name, size.width, colorScheme)) })
    }
  }
}

/** How many pixels of the page, or of its tallest column, are below the edge of the window. */
function hiddenHeight(page: Page): Promise<number> {
  return page.evaluate((most) => {
    const scrolling = [document.documentElement, ...document.querySelectorAll('main, .column')]
    return Math.min(
      most,
      Math.max(...scrolling.map((element) => element.scrollHeight - element.clientHeight)),
    )
  }, MAX_HEIGHT)
}

function fileOf(name: string, width: number, scheme: string): string {
  return `${name}-${width}-${scheme}.png`
}

function sheet(): string {
  const picture = (name: string, width: number, scheme: string) => {
    const file = fileOf(name, width, scheme)
    return `<a href="${file}"><figure><img loading="lazy" src="${file}" alt=""><figcaption>${width}, ${scheme}</figcaption></figure></a>`
  }
  const row = ({ name }: Shot) =>
    `<h2>${name}</h2><div>${sizes.flatMap(({ width }) => schemes.map((scheme) => picture(name, width, scheme))).join('')}</div>`
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Tabswarm, contact sheet</title>
<style>
  body { margin: 16px; background: #777; color: #fff; font: 13px system-ui }
  div { display: flex; flex-wrap: wrap; gap: 10px }
  a { color: inherit }
  figure { margin: 0 }
  img { height: 300px }
</style>
<h1>Tabswarm, ${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC</h1>
${shots.map(row).join('\n')}
</html>
`
}
