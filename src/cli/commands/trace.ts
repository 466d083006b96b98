import { open, stat } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { readMetricHeader, readMetricLine } from '../../cluster/index.ts'
import { ConfigError, type MetricEvent, messageOf } from '../../engine/index.ts'
import { traceOf } from '../../export/index.ts'
import { ResultsError, writeWhole } from '../runs/results.ts'

/** `lab trace RUN`: writes a run's timeline. */
export function traceCommand(): Command {
  return new Command('trace')
    .description('Write the timeline of a run for Perfetto: compute, encode, send, wait, decode and mix, for each worker and step')
    .argument('<run>', 'the folder of a run, or its metrics.jsonl')
    .option('--out <file>', 'default: trace.json beside the metrics')
    .action(async (run: string, flags: { out?: string }) => {
      const file = (await stat(run).catch(() => null))?.isDirectory() ? path.join(run, 'metrics.jsonl') : run
      const { out = path.join(path.dirname(file), 'trace.json') } = flags
      if (path.resolve(out) === path.resolve(file))
        throw new ConfigError([{ field: '--out', message: `got ${JSON.stringify(out)}; allowed: another file than the metrics` }])
      await writeWhole(out, traceOf(eventsIn(file))).catch((error) => {
        if (error instanceof ConfigError) throw error
        throw new ResultsError(`--out got ${JSON.stringify(out)}, which cannot be written (${messageOf(error)})`)
      })
      process.stderr.write(`Open ${out} at https://ui.perfetto.dev\n`)
    })
}

async function* eventsIn(file: string): AsyncGenerator<MetricEvent> {
  let number = 0
  try {
    for await (const line of (await open(file)).readLines())
      if (++number === 1) readMetricHeader(line.trim())
      else if (line.trim()) yield readMetricLine(line, number)
    if (number === 0) throw new Error('it is empty')
  } catch (error) {
    const message = `got ${JSON.stringify(file)} (${messageOf(error)}); allowed: the folder of a run, or its metrics.jsonl`
    throw new ConfigError([{ field: 'lab trace', message }])
  }
}
