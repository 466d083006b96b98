import { open, stat } from 'node:fs/promises'
import path from 'node:path'
import { readMetricHeader, readMetricLine } from '../../cluster/index.ts'
import { ConfigError, type MetricEvent, messageOf } from '../../engine/index.ts'

/** @param run the folder of a run, or its metrics */
export const metricsFileOf = async (run: string): Promise<string> =>
  (await stat(run).catch(() => null))?.isDirectory() ? path.join(run, 'metrics.jsonl') : run

/** @throws ConfigError in the name of this command */
export async function* eventsIn(file: string, command: string): AsyncGenerator<MetricEvent> {
  let number = 0
  try {
    for await (const line of (await open(file)).readLines())
      if (++number === 1) readMetricHeader(line.trim())
      else if (line.trim()) yield readMetricLine(line, number)
    if (number === 0) throw new Error('it is empty')
  } catch (error) {
    const message = `got ${JSON.stringify(file)} (${messageOf(error)}); allowed: the folder of a run, or its metrics.jsonl`
    throw new ConfigError([{ field: command, message }])
  }
}
