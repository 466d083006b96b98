// Divides a browser's CPU time among its threads. This reads /proc, so it needs Linux.

import { readdirSync, readFileSync } from 'node:fs'
import type { Browser } from 'playwright'
import { sum } from '../../../src/engine/index.ts'

/** The unit of the times in /proc. */
const TICKS_PER_SECOND = 100
const MIN_PRINTED_SHARE = 0.005

/** Resolves with the CPU seconds so far, by kind of process and name of thread. */
export async function readThreadTimes(browser: Browser): Promise<Map<string, number>> {
  const session = await browser.newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  await session.detach()
  const secondsByKind = new Map<string, number>()
  for (const { id, type } of processInfo)
    for (const thread of readdirSync(`/proc/${id}/task`)) {
      const stat = readFileSync(`/proc/${id}/task/${thread}/stat`, 'utf8')
      const [, name, fields] = /\((.*)\) (.*)/.exec(stat) ?? []
      const [userTicks, systemTicks] = fields.split(' ').slice(11, 13).map(Number)
      const threadName = Number(thread) === id ? 'main thread' : name.replace(/<.*/, '')
      const kind = `${type.split('.')[0]}: ${threadName}`
      const seconds = (userTicks + systemTicks) / TICKS_PER_SECOND
      secondsByKind.set(kind, (secondsByKind.get(kind) ?? 0) + seconds)
    }
  return secondsByKind
}

export function printThreadTimes(before: Map<string, number>, after: Map<string, number>): void {
  const rows = [...after]
    .map(([kind, seconds]) => ({ kind, seconds: seconds - (before.get(kind) ?? 0) }))
    .sort((a, b) => b.seconds - a.seconds)
  const totalSeconds = sum(rows.map(({ seconds }) => seconds))
  for (const { kind, seconds } of rows)
    if (seconds >= MIN_PRINTED_SHARE * totalSeconds)
      console.log(`${seconds.toFixed(0).padStart(8)} s  ${kind}`)
}
