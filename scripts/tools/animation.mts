// Makes the README's animation: a time lapse of the short main job in four real tabs.
//   npx tsx scripts/tools/animation.mts

import path from 'node:path'
import sharp from 'sharp'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { openCluster } from '../../src/cli/tabs/open-cluster.ts'
import { sleep } from '../../src/engine/index.ts'
import { openLab } from '../harness.mts'

const STEPS_A_FRAME = 4
const lab = await openLab()
const cluster = await openCluster(lab.browser, { tabs: 4 })
const [page] = cluster.pages
await page.setViewportSize({ width: 1440, height: 900 })
const frames: Buffer[] = []
for await (const event of cluster.train({ recipe: 'cifar10-resnet20', epochs: 0.7 }))
  if (event.type === 'step' && event.rank === 0 && event.step % STEPS_A_FRAME === 0) frames.push(await page.screenshot())
await sleep(3_000)
frames.push(await page.screenshot())
await sharp(frames, { join: { animated: true } })
  .gif({ delay: frames.map((_, i) => (i === frames.length - 1 ? 3_000 : 330)), dither: 0, interFrameMaxError: 6, effort: 3 })
  .toFile(path.join(projectFolder, 'docs/figures/dashboard.gif'))
await cluster.close()
await lab.end()
