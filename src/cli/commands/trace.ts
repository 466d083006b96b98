import path from 'node:path'
import { Command } from 'commander'
import { ConfigError, messageOf } from '../../engine/index.ts'
import { generatePerfettoTrace } from '../../library/index.ts'
import { eventsIn, metricsFileOf } from '../runs/read-metrics.ts'
import { ResultsError, writeWhole } from '../runs/results.ts'

/** `lab trace RUN`: writes a run's timeline. */
export function traceCommand(): Command {
  return new Command('trace')
    .description(
      'Write the timeline of a run for Perfetto: compute, encode, send, wait, decode and mix, for each worker and step',
    )
    .argument('<run>', 'the folder of a run, or its metrics.jsonl')
    .option('--out <file>', 'default: trace.json beside the metrics')
    .action(async (run: string, flags: { out?: string }) => {
      const file = await metricsFileOf(run)
      const { out = path.join(path.dirname(file), 'trace.json') } = flags
      if (path.resolve(out) === path.resolve(file))
        throw new ConfigError([
          {
            field: '--out',
            message: `got ${JSON.stringify(out)}; allowed: another file than the metrics`,
          },
        ])
      await writeWhole(out, generatePerfettoTrace(eventsIn(file, 'lab trace'))).catch((error) => {
        if (error instanceof ConfigError) throw error
        throw new ResultsError(
          `--out got ${JSON.stringify(out)}, which cannot be written (${messageOf(error)})`,
        )
      })
      process.stderr.write(`Open ${out} at https://ui.perfetto.dev\n`)
    })
}
