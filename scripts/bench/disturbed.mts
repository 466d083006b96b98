// What do a reload and a SIGTERM cost a run in real tabs? It runs `lab run`, reloads a tab in its
// first seconds, ends the command later, and resumes it. What follows `--` goes to the command. Not
// for Windows, which has no SIGTERM:
//   npx tsx scripts/bench/disturbed.mts [--reload-at 2] [--stop-at 100] -- --recipe cifar10-resnet20 --epochs 2

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import WebSocket from 'ws'
import { setUp } from '../../setup/index.mjs'
import { labScript } from '../../src/cli/system/paths.ts'
import { readFlags, until } from '../harness.mts'

const [{ 'reload-at': reloadAt, 'stop-at': stopAt }, settings] = readFlags({
  'reload-at': 2,
  'stop-at': 100,
})
const out = mkdtempSync(path.join(tmpdir(), 'tabswarm-disturbed-'))
const results = path.join(out, 'results')

// The command's browser gets a debugging port, through which a tab is reloaded from outside.
const { chromium } = await setUp({ chromium: true, stream: process.stderr })
const free = createServer().listen(0, '127.0.0.1')
await once(free, 'listening')
const { port } = free.address() as AddressInfo
free.close()
const TABSWARM_CHROMIUM = path.join(out, 'chromium')
writeFileSync(
  TABSWARM_CHROMIUM,
  `#!/bin/sh\nexec '${chromium}' --remote-debugging-port=${port} "$@"\n`,
  { mode: 0o755 },
)
const lab = (...args: string[]) =>
  spawn(process.execPath, [labScript, 'run', '--json', ...args], {
    env: { ...process.env, TABSWARM_CHROMIUM },
    stdio: 'inherit',
  })

const first = lab(...settings, '--out', results)
const folder = () => path.join(results, readdirSync(results)[0])
function hasReached(step: number): boolean {
  if (first.exitCode !== null) throw new Error(`the run ended before step ${step}`)
  try {
    return readFileSync(path.join(folder(), 'metrics.jsonl'), 'utf8').includes(`"step":${step},`)
  } catch {
    return false
  }
}

await until(() => hasReached(reloadAt))
const targets: { type: string; webSocketDebuggerUrl: string }[] = await (
  await fetch(`http://127.0.0.1:${port}/json`)
).json()
const sockets = targets
  .filter(({ type }) => type === 'page')
  .map(({ webSocketDebuggerUrl }) => new WebSocket(webSocketDebuggerUrl))
await Promise.all(sockets.map((socket) => once(socket, 'open')))
const expression = 'window.lab.checkpoints.hasWorker(2) && location.reload()'
for (const socket of sockets)
  socket.send(JSON.stringify({ id: 1, method: 'Runtime.evaluate', params: { expression } }))
await until(() => hasReached(stopAt), 1_000)
for (const socket of sockets) socket.close()
first.kill('SIGTERM')
await once(first, 'exit')
;[process.exitCode] = await once(lab('--resume', folder()), 'exit')
