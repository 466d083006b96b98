import path from 'node:path'
import { Command } from 'commander'
import { generatePerfettoTrace } from '../../library/index.ts'
import { findMetricsFile, readMetricEvents } from '../runs/read-metrics.ts'
import { writeOutput } from '../system/write-output.ts'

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
      const trace = generatePerfettoTrace(readMetricEvents(metricsFile, 'lab trace'))
      await writeOutput(out, trace, { inputs: [metricsFile] })
      process.stderr.write(`Open ${out} at https://ui.perfetto.dev\n`)
    })
}
