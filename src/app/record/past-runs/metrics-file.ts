import {
  type MetricHeader,
  MetricsFileError,
  NotMetricsError,
  readMetricHeader,
  readMetricLine,
} from '../../../cluster/index.ts'
import {
  logIgnored,
  MAX_WORKERS,
  quoteValue,
  TextError,
  textStream,
  yieldToMessages,
} from '../../../engine/index.ts'
import { MetricsStore } from '../metrics/metrics-store.ts'
import type { Watch } from './opening.ts'

/** Number of events that are written or read before other tasks get their turn. */
const SLICE = 500

/**
 * A compressed file may contain far more than its size suggests, so its events and lines are
 * limited.
 */
const MAX_EVENTS = 3_000_000
const MAX_LINE_LENGTH = 600_000
/** Most bytes of an unpacked file, which is more than `MAX_EVENTS` events need. */
const MAX_BYTES = 1_500_000_000

/**
 * Writes metrics.jsonl, compressed with gzip, with the events in the order in which they arrived.
 * Long runs have hundreds of thousands, so this is done in slices.
 */
export async function packMetrics(
  header: MetricHeader,
  metrics: MetricsStore,
): Promise<Uint8Array<ArrayBuffer>> {
  const { readable, writable } = new CompressionStream('gzip')
  const packed = new Response(readable).arrayBuffer()
  const writer = writable.getWriter()
  const encoder = new TextEncoder()
  const write = (lines: unknown[]) =>
    writer.write(encoder.encode(lines.map((line) => `${JSON.stringify(line)}\n`).join('')))
  await write([header])
  for (let from = 0; from < metrics.eventCount; from += SLICE) {
    await write(metrics.events(from, from + SLICE))
    await yieldToMessages()
  }
  await writer.close()
  return new Uint8Array(await packed)
}

/**
 * Reads what `packMetrics` has written, but of the steps and sketches only each worker's last. They
 * are nearly all of a file, and a table of results needs no more.
 */
export async function unpackResults(packed: Uint8Array<ArrayBuffer>): Promise<MetricsStore> {
  const text = await new Response(
    new Blob([packed]).stream().pipeThrough(new DecompressionStream('gzip')),
  ).text()
  const lines = text.trimEnd().split('\n')
  const ranks = lines.map((line) => /^\{"type":"((?:step|sketch)","rank":\d+),/.exec(line)?.[1])
  const lastSteps = new Map(ranks.map((rank, i) => [rank, i]))
  const metrics = new MetricsStore()
  for (const [i, rank] of ranks.entries())
    if (i > 0 && (rank === undefined || lastSteps.get(rank) === i))
      metrics.add(readMetricLine(lines[i], i + 1))
  return metrics
}

/** The header begins with a brace, after the byte-order mark that some editors write. */
const BEGIN_BYTES = 4

export interface MetricsFile {
  header: MetricHeader
  metrics: MetricsStore
  /**
   * The last line is incomplete and left out, because the process that wrote the file was killed or
   * the power failed.
   */
  cutOff: boolean
}

/**
 * Reads a metrics file, compressed or not, in any text encoding that editors use.
 * @throws MetricsFileError that names the invalid line; the signal's reason after an abort
 */
export async function readMetrics(
  file: Blob,
  { onProgress, signal }: Watch = {},
  maxBytes = MAX_BYTES,
): Promise<MetricsFile> {
  const metrics = new MetricsStore()
  let header: MetricHeader | null = null
  let number = 0
  let cutOff = false
  for await (const { lines, ended } of linesOf(await unpacked(file, maxBytes, onProgress)))
    for (const line of lines) {
      number++
      cutOff = header !== null && !ended && !isJson(line)
      if (!header) header = readMetricHeader(line)
      else if (line !== '' && !cutOff) {
        const event = readMetricLine(line, number)
        checkRank(event.rank, header, number)
        metrics.add(event)
      }
      if (number > MAX_EVENTS)
        throw new MetricsFileError(
          `line ${number}: got more lines than ${MAX_EVENTS}, the most that can be shown`,
        )
      if (number % SLICE === 0) {
        await yieldToMessages()
        signal?.throwIfAborted()
      }
    }
  if (!header) throw new NotMetricsError('got an empty file; expected metrics.jsonl')
  if (metrics.isEmpty)
    throw new MetricsFileError('got a header and no events; expected the metrics of a run')
  return { header, metrics, cutOff }
}

/** In a room, workers may join after the header has been written. */
function checkRank(rank: number, { simulated, config }: MetricHeader, lineNumber: number): void {
  const workerLimit = simulated ? config.workers : MAX_WORKERS
  if (rank < workerLimit) return
  const whose = simulated ? 'the workers of its header' : 'the workers that a room can have'
  throw new MetricsFileError(
    `line ${lineNumber}: rank: got ${rank}; allowed: 0 to ${workerLimit - 1}, ${whose}`,
  )
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

async function unpacked(
  file: Blob,
  most: number,
  onProgress?: Watch['onProgress'],
): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const begin = new Uint8Array(await file.slice(0, BEGIN_BYTES).arrayBuffer())
  const isGzip = begin[0] === 0x1f && begin[1] === 0x8b
  if (!isGzip && file.size > 0 && !begin.includes('{'.charCodeAt(0)))
    throw new NotMetricsError(
      `got a file that begins with ${quoteValue(String.fromCharCode(...begin))}; expected metrics.jsonl`,
    )
  const refuseMore = (bytes: number) => {
    if (bytes > most)
      throw new MetricsFileError(`got more than ${most} bytes, the most that can be shown`)
  }
  refuseMore(file.size)
  const packed = file.stream().pipeThrough(counted((bytes) => onProgress?.(bytes / file.size)))
  return isGzip
    ? packed.pipeThrough(new DecompressionStream('gzip')).pipeThrough(counted(refuseMore))
    : packed
}

/** Passes all bytes on, and reports how many there have been so far. */
function counted(
  report: (bytes: number) => void,
): TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>> {
  let bytes = 0
  return new TransformStream({
    transform(piece, out) {
      bytes += piece.length
      report(bytes)
      out.enqueue(piece)
    },
  })
}

/**
 * Yields many lines at once, because awaiting each one would take longer than reading it. `ended`
 * says whether the lines end with a line break, which only the last one may lack.
 */
async function* linesOf(
  stream: ReadableStream<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<{ lines: string[]; ended: boolean }> {
  const reader = stream.pipeThrough(textStream()).getReader()
  let rest = ''
  let number = 0
  try {
    for (;;) {
      const { value, done } = await reader.read().catch((error: unknown) => {
        throw unreadable(error, number)
      })
      if (done) break
      const lines = (rest + value).split('\n')
      number += lines.length - 1
      rest = lines.pop() ?? ''
      if (rest.length > MAX_LINE_LENGTH)
        throw new NotMetricsError(
          `got a line of more than ${MAX_LINE_LENGTH} characters; expected metrics.jsonl`,
        )
      yield { lines, ended: true }
    }
    if (rest !== '') yield { lines: [rest], ended: false }
  } finally {
    // If reading stops early, the rest of the file is not needed. If the stream has failed,
    // canceling fails as well, which does not matter.
    reader.cancel().catch(logIgnored('page', 'closing a metrics file'))
  }
}

/**
 * Adds the line number, because browsers say what is wrong with a damaged or missing file, but not
 * where.
 */
function unreadable(error: unknown, lines: number): unknown {
  if (error instanceof MetricsFileError) return error
  // The error of a damaged gzip stream has no message in Node 24.
  const message = (error as Error).message || 'its data is damaged'
  const what =
    error instanceof TextError
      ? `the file ${message}`
      : `the file cannot be read beyond line ${lines} (${message})`
  return new MetricsFileError(what, { cause: error })
}
