// Trains a class of workers without a browser, all of whose packets share one slow link. Linux, as
// root:
//   npx tsx scripts/bench/slow-uplink.mts [--workers 30] [--mbit 20] [--delay-ms 60] [--steps 16] [--model cnn | resnet20-bn]

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { runScript } from '../../setup/index.mjs'
import { labScript } from '../../src/cli/system/paths.ts'
import { beginTable, readFlags } from '../support/harness.mts'
import { checkNeeds, closeNetwork, run } from '../test/two-networks.mts'

const SMALL = '--batch-size 4 --train-images 600'
const LIMIT_MS = 600_000
/** What a class may choose for each model, with its flags. */
const choices: Record<string, Record<string, string>> = {
  cnn: {
    'D-PSGD, a round after each step': `${SMALL} --algorithm d-psgd`,
    'D-SUM, a round after 8 steps': `${SMALL} --algorithm d-sum --local-steps 8`,
    'CHOCO-SGD, largest 1 %': `${SMALL} --algorithm choco-sgd --compressor top-k`,
  },
  'resnet20-bn': {
    'the recipe for slow networks':
      '--recipe slow-network --train-images 6000 --calibration-images 60',
  },
}

const [flags] = readFlags({ workers: 30, mbit: 20, 'delay-ms': 60, steps: 16, model: 'cnn' })
if (!Object.hasOwn(choices, flags.model))
  throw new Error(`--model: got "${flags.model}"; allowed: ${Object.keys(choices).join(', ')}`)
await runScript(async () => {
  checkNeeds('ip', 'tc')

  const network = `tabswarm-class-${process.pid}`
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-class-'))
  process.on('exit', () => {
    closeNetwork(network)
    rmSync(folder, { recursive: true, force: true })
  })
  run('ip', 'netns', 'add', network)
  run('ip', '-n', network, 'link', 'set', 'lo', 'up')
  // WebRTC looks for an address that is not the loopback's. What goes to it passes the loopback all
  // the same.
  run('ip', '-n', network, 'link', 'add', 'class', 'type', 'veth', 'peer', 'name', 'other-end')
  run('ip', '-n', network, 'address', 'add', '10.79.0.1/24', 'dev', 'class')
  for (const end of ['class', 'other-end']) run('ip', '-n', network, 'link', 'set', end, 'up')
  run('ip', '-n', network, 'route', 'add', 'default', 'dev', 'class')

  const lab = [process.execPath, labScript, 'run', '--headless-workers', '--json', '--out', folder]
  const common = `--model ${flags.model} --workers ${flags.workers} --steps ${flags.steps} --test-images 60 --evaluate-every 0`
  const train = (choice: string) => {
    const command = ['netns', 'exec', network, ...lab, ...`${common} ${choice}`.split(' ')]
    const { status, stdout, stderr } = spawnSync('ip', command, {
      encoding: 'utf8',
      timeout: LIMIT_MS,
    })
    if (status === 0) return JSON.parse(stdout.trim().split('\n').at(-1) ?? '')
    console.error(stderr.slice(-500))
    return null
  }
  // Workers also wait for each other's turn on the cores, so the link's part is what it adds to
  // such a run.
  const runs = Object.entries(choices[flags.model]).map(([name, choice]) => ({
    name,
    choice,
    unlimited: train(choice),
  }))

  const shape = (...how: string[]) =>
    run('ip', 'netns', 'exec', network, 'tc', 'qdisc', 'add', 'dev', 'lo', 'root', ...how)
  let delay = `${flags['delay-ms']} ms`
  try {
    shape('netem', 'rate', `${flags.mbit}mbit`, 'delay', `${flags['delay-ms']}ms`, 'limit', '10000')
  } catch {
    delay = 'no delay, which this kernel cannot add (sch_netem)'
    shape('tbf', 'rate', `${flags.mbit}mbit`, 'burst', '64kb', 'latency', '400ms')
  }
  console.log(`${flags.workers} workers behind ${flags.mbit} Mbit/s, ${delay}:\n`)
  const printRow = beginTable(
    `${flags.steps} steps`,
    'seconds',
    'without the limit',
    'waiting',
    'sent to train',
    'to evaluate',
  )
  for (const { name, choice, unlimited } of runs) {
    const limited = unlimited && train(choice)
    if (!limited) {
      printRow(name, `failed, or over ${LIMIT_MS / 1_000}`, '', '', '', '')
      continue
    }
    const { wallSeconds, sentBytes } = limited
    const waiting = `${Math.round(100 * (1 - unlimited.wallSeconds / wallSeconds))} %`
    const sent = [sentBytes.payload, sentBytes.control].map(
      (bytes) => `${(bytes / 1e6).toFixed(1)} MB`,
    )
    printRow(name, wallSeconds.toFixed(0), unlimited.wallSeconds.toFixed(0), waiting, ...sent)
  }
})
