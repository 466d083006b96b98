// Gives the same run to real tabs and to the simulator, in turns, both with 128-bit SIMD. What
// follows `--` goes to both commands:
//   npx tsx scripts/bench/tabs.mts [--turns 3] [--steps 100] -- --model resnet20-bn --algorithm gt-dsum

import { execFile } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { labScript } from '../../src/cli/system/paths.ts'
import type { RunSummary } from '../../src/cluster/index.ts'
import type { MetricEvent } from '../../src/engine/index.ts'
import { beginTable, machine, readFlags } from '../harness.mts'

const [{ turns, steps }, settings] = readFlags({ turns: 3, steps: 100 })
/** The first steps do not count, because WebAssembly is still being optimized. */
const warmup = Math.ceil(steps / 5)

console.log(machine())
const printRow = beginTable('turn', 'images/s in tabs', 'simulated', 'ratio', 'MB sent')
for (let turn = 1; turn <= turns; turn++) {
  const [real, simulated] = [await measure('run'), await measure('simulate')]
  if (real.hash !== simulated.hash)
    throw new Error(`tabs gave ${real.hash}, and the simulator ${simulated.hash}`)
  printRow(
    turn,
    real.speed.toFixed(0),
    simulated.speed.toFixed(0),
    (real.speed / simulated.speed).toFixed(2),
    real.megabytes.toFixed(0),
  )
}

async function measure(command: 'run' | 'simulate') {
  const out = await mkdtemp(path.join(tmpdir(), 'tabswarm-tabs-'))
  try {
    const flags =
      `--dataset cifar10 --steps ${steps} --evaluate-every 0 --test-images 20 --json`.split(' ')
    const env = { ...process.env, TABSWARM_WIDE_VECTORS: '0' }
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [labScript, command, ...flags, ...settings, '--out', out],
      { env },
    )
    const { config, parametersSha256: hash, sentBytes }: RunSummary = JSON.parse(stdout)
    const lines = await readFile(path.join(out, (await readdir(out))[0], 'metrics.jsonl'), 'utf8')
    const events = lines
      .trim()
      .split('\n')
      .map((line): MetricEvent => JSON.parse(line))
    const endOf = (step: number) =>
      Math.max(
        ...events.flatMap((event) =>
          event.type === 'step' && event.step === step ? event.seconds : [],
        ),
      )
    const images = (steps - warmup) * config.batchSize * config.workers
    return {
      speed: images / (endOf(steps) - endOf(warmup)),
      hash,
      megabytes: sentBytes.payload / 1e6,
    }
  } finally {
    await rm(out, { recursive: true })
  }
}
