// Makes the README's animation: a time lapse of the short main job in four real tabs. The figures
// of docs/concepts.md come from the same run, and from the playground. The last screenshot is the
// first screen.
//   npx tsx scripts/tools/animation.mts

import path from 'node:path'
import sharp from 'sharp'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { openCluster } from '../../src/cli/tabs/open-cluster.ts'
import { sleep } from '../../src/engine/index.ts'
import { openLab } from '../harness.mts'

const TABS = 4
/** The toy example on the first screen has ended by then. */
const TOY_EXAMPLE_MS = 20_000
const STEPS_A_FRAME = 8
const figure = (name: string) => path.join(projectFolder, 'docs/figures', name)
const lab = await openLab()
const cluster = await openCluster(lab.browser, { tabs: TABS })
const [page] = cluster.pages
await page.setViewportSize({ width: 1440, height: 900 })
const frames: Buffer[] = []
for await (const event of cluster.train({ recipe: 'cifar10-resnet20', epochs: 0.7 }))
  if (event.type === 'step' && event.rank === 0 && event.step % STEPS_A_FRAME === 0)
    frames.push(await page.screenshot())
await sleep(3_000)
frames.push(await page.screenshot())
await sharp(frames, { join: { animated: true } })
  .gif({
    delay: frames.map((_, i) => (i === frames.length - 1 ? 3_000 : 330)),
    dither: 0,
    interFrameMaxError: 6,
    effort: 3,
  })
  .toFile(figure('dashboard.gif'))

const save = async (name: string, selector: string) =>
  sharp(await page.locator(selector).screenshot())
    .png({ palette: true })
    .toFile(figure(`concept-${name}.png`))
await save('swarm', '.card.swarm')
await save('pull', '.card:has(.pull)')
await page.setViewportSize({ width: 1150, height: 900 })
await page.goto(new URL('?recipe=cifar10-resnet20&simulated=true&v=9', page.url()).href)
await page.locator('.card.shards').getByText('Counts', { exact: true }).click()
await sleep(3_000)
await save('shards', '.card.shards')
await page.setViewportSize({ width: 960, height: 800 })
await page.goto(new URL('quadratic.html', page.url()).href)
for (const [name, preset] of Object.entries({
  momentum: 'Averaged momentum',
  compression: 'Compressed momentum',
})) {
  await page.getByText(preset, { exact: true }).click()
  await sleep(2_000)
  await save(name, '.playground-sides')
}
await cluster.close()

const visitor = await lab.browser.newContext({ viewport: { width: 1440, height: 900 } })
for (let tab = 0; tab < TABS; tab++) await (await visitor.newPage()).goto(lab.server.url)
const [firstScreen] = visitor.pages()
await firstScreen.getByRole('button', { name: `Train in ${TABS} tabs` }).waitFor()
await firstScreen.getByText(/^Full: about/).waitFor()
await sleep(TOY_EXAMPLE_MS)
await firstScreen.screenshot({ path: path.join(projectFolder, 'docs/first-screen.png') })
await lab.end()
