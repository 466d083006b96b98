// Makes the README's animation: a time lapse of the short main job in four real tabs. The figures
// of the manual come from the same run, its shards and the playground. The last screenshot is
// the first screen.
//   npx tsx scripts/tools/animation.mts

import path from 'node:path'
import type { Locator } from 'playwright'
import sharp from 'sharp'
import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { openCluster } from '../../src/cli/tabs/open-cluster.ts'
import { sleep } from '../../src/engine/index.ts'
import { openLab } from '../support/harness.mts'

const TABS = 4
const STEPS_A_FRAME = 8
const figure = (name: string) => path.join(projectFolder, 'docs/figures', name)
// Pages that were opened before it is prepared would keep saying that it is missing.
await ensureDataset('cifar10', {})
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

const save = async (name: string, element: Locator) =>
  sharp(await element.screenshot())
    .png({ palette: true })
    .toFile(figure(`concept-${name}.png`))
await save('swarm', page.locator('.card.swarm'))
await save('pull', page.locator('.card:has(.pull)'))
await cluster.close()

// A page without a run shows the shards of the next one.
const idlePage = await lab.browser.newPage({ viewport: { width: 1150, height: 900 } })
await idlePage.goto(`${lab.server.url}?recipe=cifar10-resnet20&simulated=true`)
await idlePage.locator('.card.shards').waitFor()
await sleep(3_000)
await save('shards', idlePage.locator('.card.shards'))
await idlePage.setViewportSize({ width: 960, height: 800 })
await idlePage.goto(new URL('quadratic.html', lab.server.url).href)
for (const [name, preset] of Object.entries({
  momentum: 'Averaged momentum',
  compression: 'Compressed momentum',
})) {
  await idlePage.getByText(preset, { exact: true }).click()
  await sleep(2_000)
  await save(name, idlePage.locator('.playground-sides'))
}
await idlePage.close()

const visitor = await lab.browser.newContext({ viewport: { width: 1440, height: 900 } })
for (let tab = 0; tab < TABS; tab++) await (await visitor.newPage()).goto(lab.server.url)
const [firstScreen] = visitor.pages()
await firstScreen.getByRole('button', { name: `Train in ${TABS} tabs` }).waitFor()
await firstScreen.getByText(/^Full: about/).waitFor()
await firstScreen.screenshot({ path: path.join(projectFolder, 'docs/first-screen.png') })
await lab.end()
