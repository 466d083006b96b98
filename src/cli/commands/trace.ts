import path from 'node:path'
import { Command } from 'commander'
import { ConfigError, getErrorMessage } from '../../engine/index.ts'
import { generatePerfettoTrace } from '../../library/index.ts'
import { findMetricsFile, readMetricEvents } from '../runs/read-metrics.ts'
import { ResultsError, writeFileAtomically } from '../runs/results.ts'

/** `lab trace RUN`: writes a run's timeline. */
export function createTraceCommand(): Command {
  return new Command('trace')
    .description(
      'Write the timeline of a run for Perfetto: compute, encode, send, wait, decode and mix, for each worker and step',
    )
    .argument('<run>', 'the folder of a run, or its metrics.jsonl')
    .option('--out <file>', 'default: trace.json beside the metrics')
    .action(async (runPath: string, flags: { out?: string }) => {
      const metricsFile = await findMetricsFile(runPath)
      const { out = path.join(path.dirname(metricsFile), 'trace.json') } = flags
      if (path.resolve(out) === path.resolve(metricsFile))
        throw new ConfigError([
          {
            field: '--out',
            message: `got ${JSON.stringify(out)}; allowed: another file than the metrics`,
          },
        ])
      await writeFileAtomically(
        out,
        generatePerfettoTrace(readMetricEvents(metricsFile, 'lab trace')),
      ).catch((error) => {
        if (error instanceof ConfigError) throw error
        throw new ResultsError(
          `--out got ${JSON.stringify(out)}, which cannot be written (${getErrorMessage(error)})`,
        )
      })
      process.stderr.write(`Open ${out} at https://ui.perfetto.dev\n`)
    })
}
