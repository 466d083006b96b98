/*
 * Shows the progress of a task on a terminal or in a log.
 */

import { clearLine, cursorTo } from 'node:readline'

/** One piece of work whose progress the user sees. */
export interface ProgressLine {
  /** @param detail short, such as `12 of 170 MB` */
  update(stage: string, fraction: number, detail?: string): void
  /** Writes something above the line. */
  print(message: string): void
  /** Ends the line, leaving `message` in its place. */
  finish(message: string): void
}

const LOG_FRACTION_STEP = 0.25
const BAR_WIDTH = 24
const DEFAULT_COLUMNS = 80
const DRAW_EVERY_MS = 125
const MAX_SILENCE_MS = 8_000

/**
 * On a terminal, this is one line that is redrawn. Elsewhere, such as in a log, a new line is
 * written for each stage and each quarter of it, and after `maxSilenceMs`.
 */
export function createProgressLine(
  title: string,
  stream: NodeJS.WriteStream = process.stderr,
  { maxSilenceMs = MAX_SILENCE_MS } = {},
): ProgressLine {
  return stream.isTTY
    ? createTerminalLine(title, stream)
    : createLogLines(title, stream, maxSilenceMs)
}

function createTerminalLine(title: string, stream: NodeJS.WriteStream): ProgressLine {
  let drawnAtMs = Number.NEGATIVE_INFINITY
  const clear = () => {
    cursorTo(stream, 0)
    clearLine(stream, 0)
  }
  const replaceLine = (message: string) => {
    clear()
    stream.write(`${message}\n`)
    drawnAtMs = Number.NEGATIVE_INFINITY
  }
  return {
    update(stage, fraction, detail = '') {
      if (performance.now() - drawnAtMs < DRAW_EVERY_MS) return
      drawnAtMs = performance.now()
      const filledWidth = Math.round(BAR_WIDTH * Math.min(1, fraction))
      const bar = '█'.repeat(filledWidth) + '░'.repeat(BAR_WIDTH - filledWidth)
      const text = `${title}: ${stage} ${bar} ${Math.floor(fraction * 100)} % ${detail}`
      clear()
      // Only one row can be cleared, so the text must not wrap.
      stream.write(text.slice(0, (stream.columns || DEFAULT_COLUMNS) - 1))
    },
    print: replaceLine,
    finish: (message) => replaceLine(`${title}: ${message}`),
  }
}

function createLogLines(
  title: string,
  stream: NodeJS.WriteStream,
  maxSilenceMs: number,
): ProgressLine {
  let writtenMilestone = ''
  let writtenAtMs = 0
  return {
    update(stage, fraction, detail = '') {
      const milestone = `${stage} ${Math.floor(fraction / LOG_FRACTION_STEP)}`
      if (milestone === writtenMilestone && performance.now() - writtenAtMs < maxSilenceMs) return
      writtenMilestone = milestone
      writtenAtMs = performance.now()
      const percentText = fraction > 0 ? ` ${Math.floor(fraction * 100)} %` : ''
      const detailText = detail ? ` (${detail})` : ''
      stream.write(`${title}: ${stage}${percentText}${detailText}\n`)
    },
    print: (message) => void stream.write(`${message}\n`),
    finish: (message) => void stream.write(`${title}: ${message}\n`),
  }
}

/** Returns a rough duration, such as `35 min`. */
export function formatDuration(seconds: number): string {
  if (seconds < 90) return `${Math.ceil(seconds)} s`
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`
}
