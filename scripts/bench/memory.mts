/**
 * Compares the memory of simulations with what `lab simulate` says before they begin, and writes
 * docs/results/memory.csv. Linux only, several minutes: npx tsx scripts/bench/memory.mts
 */

import { spawn } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { labScript } from '../../src/cli/system/paths.ts'
import { formatCsv } from '../../src/library/index.ts'

const file = fileURLToPath(new URL('../../docs/results/memory.csv', import.meta.url))
const COMMON = '--threads 2 --steps 2 --local-steps 1 --test-images 10 --evaluate-every 0'
const RUNS = [
  '--workers 2',
  '--workers 32',
  '--workers 128',
  '--workers 32 --model resnet20-gn --recipe usual',
  '--workers 16 --model vit --batch-size 4 --recipe usual',
  '--dataset speeches --workers 2',
  '--dataset speeches --workers 16',
  '--dataset speeches --workers 64 --batch-size 1',
  '--dataset speeches --workers 128 --batch-size 1',
  '--dataset speeches --workers 128 --batch-size 1 --algorithm gt-dsum',
  '--dataset speeches --workers 32 --algorithm fedavg',
  '--dataset speeches --workers 8 --model gpt-small --batch-size 1',
]

/**
 * Runs a simulation. Returns what it said that it needs, and the largest memory that the whole
 * process had, in GB.
 */
async function measure(flags: string): Promise<[string, string]> {
  const out = await mkdtemp(path.join(tmpdir(), 'tabswarm-memory-'))
  const batchFlag = flags.includes('--batch-size') ? '' : ' --batch-size 8'
  const child = spawn(
    process.execPath,
    [labScript, 'simulate', '--out', out, ...`${COMMON}${batchFlag} ${flags}`.split(' ')],
    {
      stdio: ['ignore', 'ignore', 'pipe'],
    },
  )
  let told = ''
  child.stderr.on('data', (text) => {
    told += text
  })
  let mostKib = 0
  while (child.exitCode === null && child.signalCode === null) {
    const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '')
    mostKib = Math.max(mostKib, Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0))
    await pause(100)
  }
  await rm(out, { recursive: true })
  return [
    /needs about ([\d.]+) GB/.exec(told)?.[1] ?? 'refused',
    ((mostKib * 1024) / 1e9).toPrecision(2),
  ]
}

const rows = [['command', 'predicted, GB', 'measured, GB', 'processor']]
for (const flags of RUNS) {
  const gigabytes = await measure(flags)
  rows.push([`lab simulate ${COMMON} ${flags}`, ...gigabytes, cpus()[0].model.trim()])
  process.stderr.write(`${flags}: ${gigabytes.join(', ')}\n`)
}
await writeFile(file, formatCsv(rows, { lineEnd: '\n' }))
