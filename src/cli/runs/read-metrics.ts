import { open, stat } from 'node:fs/promises'
import path from 'node:path'
import { readMetricHeader, readMetricLine } from '../../cluster/index.ts'
import { ConfigError, getErrorMessage, type MetricEvent } from '../../engine/index.ts'

/** Returns the path of a run's metrics, given either the run's folder or that file. */
export const findMetricsFile = async (runPath: string): Promise<string> =>
  (await stat(runPath).catch(() => null))?.isDirectory()
    ? path.join(runPath, 'metrics.jsonl')
    : runPath

/**
 * Yields the events in a metrics file.
 * @throws ConfigError that names `command` as its field
 */
export async function* readMetricEvents(
  file: string,
  command: string,
): AsyncGenerator<MetricEvent> {
  let lineNumber = 0
  try {
    for await (const line of (await open(file)).readLines())
      if (++lineNumber === 1) readMetricHeader(line.trim())
      else if (line.trim()) yield readMetricLine(line, lineNumber)
    if (lineNumber === 0) throw new Error('it is empty')
  } catch (error) {
    const message = `got ${JSON.stringify(file)} (${getErrorMessage(error)}); allowed: the folder of a run, or its metrics.jsonl`
    throw new ConfigError([{ field: command, message }])
  }
}
