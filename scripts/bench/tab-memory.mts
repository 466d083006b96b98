// Runs `lab run` with what follows `--`, and prints the peak resident memory of its processes. A
// tab is a renderer, with all its threads. Linux only:
//   npx tsx scripts/bench/tab-memory.mts -- --model resnet18.onnx --dataset cifar10

import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { labScript } from '../../src/cli/system/paths.ts'
import { sleep } from '../../src/engine/index.ts'
import { beginTable, machine, readFlags } from '../harness.mts'

const [, settings] = readFlags({})
const lab = spawn(process.execPath, [labScript, 'run', ...settings], { stdio: 'inherit' })
const peaks = new Map<number, { kind: string; bytes: number }>()
while (lab.pid && lab.exitCode === null && lab.signalCode === null) {
  const { stdout } = spawnSync('ps', ['-eo', 'pid=,ppid='], { encoding: 'utf8' })
  look(lab.pid, stdout)
  await sleep(1_000)
}
console.log(machine())
const printRow = beginTable('process', 'peak, MB')
for (const { kind, bytes } of [...peaks.values()].sort((a, b) => b.bytes - a.bytes))
  if (bytes > 2e8) printRow(kind, Math.round(bytes / 1e6))
process.exitCode = lab.exitCode ?? 1

/**
 * The kernel keeps each peak, so a short one between two looks counts too. Chromium resets it now
 * and then.
 */
function look(pid: number, processes: string): void {
  const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')
  try {
    const kind =
      pid === lab.pid
        ? 'lab run'
        : (/--type=([\w-]+)/.exec(read('cmdline'))?.[1] ?? read('comm').trim())
    const kibibytes = /VmHWM:\s*(\d+)/.exec(read('status'))?.[1]
    if (kibibytes)
      peaks.set(pid, {
        kind,
        bytes: Math.max(peaks.get(pid)?.bytes ?? 0, 1_024 * Number(kibibytes)),
      })
    for (const [, child, parent] of processes.matchAll(/(\d+) +(\d+)/g))
      if (Number(parent) === pid) look(Number(child), processes)
  } catch {
    // The process has ended meanwhile.
  }
}
