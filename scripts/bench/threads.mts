// Where does the CPU time of the main job go in real tabs, of which one is visible? It reads the
// times of all threads of the browser, so it needs Linux.
//   npx tsx scripts/bench/threads.mts [--tabs 4] [--steps 40] [--view Charts] ['{"links":"direct"}']

import { readdirSync, readFileSync } from 'node:fs'
import { openCluster } from '../../src/cli/tabs/open-cluster.ts'
import { sum } from '../../src/engine/index.ts'
import { beginTable, openLab, readFlags } from '../support/harness.mts'

const [{ tabs, steps, view }, [settings = '{}']] = readFlags({ tabs: 4, steps: 40, view: 'Charts' })
const WARMUP = 8
const lab = await openLab()
const session = await lab.browser.newBrowserCDPSession()

/** Milliseconds on a core so far, by kind of process and name of thread. */
async function threadTimes(): Promise<Map<string, number>> {
  const times = new Map<string, number>()
  for (const { id, type } of (await session.send('SystemInfo.getProcessInfo')).processInfo)
    for (const thread of readdirSync(`/proc/${id}/task`)) {
      const [, name, rest] =
        /\((.*)\) (.*)/.exec(readFileSync(`/proc/${id}/task/${thread}/stat`, 'utf8')) ?? []
      const key = `${type.split('.')[0]}: ${Number(thread) === id ? 'main thread' : name.replace(/<.*/, '')}`
      // User and system time, in hundredths of a second.
      times.set(key, (times.get(key) ?? 0) + 10 * sum(rest.split(' ').slice(11, 13).map(Number)))
    }
  return times
}

const cluster = await openCluster(lab.browser, { tabs })
const moments: Map<string, number>[] = []
for await (const event of cluster.train({
  recipe: 'cifar10-resnet20',
  evaluateEvery: 0,
  ...JSON.parse(settings),
})) {
  if (event.type !== 'step' || event.rank !== 0) continue
  if (event.step === 1) await cluster.pages[0].getByRole('tab', { name: view }).click()
  if (
    (event.step === WARMUP || event.step === WARMUP + steps) &&
    moments.push(await threadTimes()) === 2
  )
    break
}
await cluster.close()
const rows = [...moments[1]]
  .map(([name, ms]) => ({ name, ms: (ms - (moments[0].get(name) ?? 0)) / steps }))
  .sort((a, b) => b.ms - a.ms)
const all = sum(rows.map(({ ms }) => ms))
const printRow = beginTable('threads', 'ms a step', 'share')
for (const { name, ms } of [...rows, { name: 'all', ms: all }])
  if (ms > all / 500) printRow(name, ms.toFixed(0), `${((100 * ms) / all).toFixed(1)} %`)
await lab.end()
