// Trains in three real tabs that gossip over WebRTC: node examples/playwright.mjs
// For ResNet20 on CIFAR-10: node examples/playwright.mjs cifar10 resnet20-bn 500
import { launch, openCluster } from 'tabswarm/playwright'

const [dataset = 'shapes10', model = 'cnn-tiny', steps = '40'] = process.argv.slice(2)

const browser = await launch()
const cluster = await openCluster(browser, { tabs: 3 })
try {
  const run = cluster.train({ dataset, model, steps: Number(steps), algorithm: 'd-sum', alpha: 0.5, evaluateEvery: 20 })
  for await (const event of run)
    if (event.type === 'evaluation' && event.rank === 0) console.log(`step ${event.step}: worker 0 has accuracy ${event.accuracy}`)
  const { summary } = await run
  console.log(`${summary.status}: the averaged model has ${summary.accuracy.averaged}, after ${summary.sentBytes.payload} bytes`)
  await cluster.screenshot({ path: 'dashboard.png' })
} finally {
  await cluster.close()
  await browser.close()
}
