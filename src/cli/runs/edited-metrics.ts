/*
 * A checkpoint in a run's folder stores the length that metrics.jsonl had at that time, and a resumed
 * run cuts the file there. These checks find out whether a person has edited it since.
 */

import { createReadStream } from 'node:fs'
import { text } from 'node:stream/consumers'
import { readMetricLine } from '../../cluster/index.ts'

/** False if lines before this position have become longer or shorter. */
export async function endsLineAt(metricsFile: string, position: number): Promise<boolean> {
  const lastByte = { start: position - 1, end: position - 1 }
  return position === 0 || (await text(createReadStream(metricsFile, lastByte))) === '\n'
}

/** Whether the file has only events after this position, which a resumed run measures again. */
export async function hasOnlyEventsAfter(metricsFile: string, position: number): Promise<boolean> {
  const lines = (await text(createReadStream(metricsFile, { start: position }))).split('\n')
  // A process that is killed may leave the beginning of an event.
  const unfinishedLine = lines.pop() ?? ''
  return lines.every(isEvent) && (unfinishedLine === '' || unfinishedLine.startsWith('{'))
}

function isEvent(line: string, index: number): boolean {
  try {
    readMetricLine(line, index)
    return true
  } catch {
    return false
  }
}
