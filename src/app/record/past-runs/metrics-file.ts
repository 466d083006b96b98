/*
 * Writes and reads metrics.jsonl in the browser. The file has a header line, followed by one metric
 * event for each line, and may be compressed with gzip. Imported files are not trusted, so their
 * size is limited.
 */

import {
  type MetricHeader,
  MetricsFileError,
  NotMetricsError,
  readMetricHeader,
  readMetricLine,
} from '../../../cluster/index.ts'
import {
  createTextStream,
  logIgnored,
  MAX_WORKERS,
  quoteValue,
  TextError,
  yieldToMessages,
} from '../../../engine/index.ts'
import { MetricsStore } from '../metrics/metrics-store.ts'
import type { ReadOptions } from './opening.ts'

/** Number of events that are written or read before other tasks get their turn. */
const EVENTS_PER_SLICE = 500

/**
 * A compressed file may contain far more than its size suggests, so its events and lines are
 * limited.
 */
const MAX_EVENTS = 3_000_000
const MAX_LINE_LENGTH = 600_000
/** The limit for a decompressed file, which is more than `MAX_EVENTS` events need. */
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
  const fileBytes = new Response(readable).arrayBuffer()
  const writer = writable.getWriter()
  const encoder = new TextEncoder()
  const writeLines = (lines: unknown[]) =>
    writer.write(encoder.encode(lines.map((line) => `${JSON.stringify(line)}\n`).join('')))
  await writeLines([header])
  for (let from = 0; from < metrics.eventCount; from += EVENTS_PER_SLICE) {
    await writeLines(metrics.events(from, from + EVENTS_PER_SLICE))
    await yieldToMessages()
  }
  await writer.close()
  return new Uint8Array(await fileBytes)
}

/**
 * Reads what `packMetrics` has written, but of the step and sketch events it keeps only each
 * worker's last. Those two kinds make up nearly all of a file, and a table of results does not need
 * the earlier ones. A sketch is a random projection of a worker's vectors.
 */
export async function unpackResults(fileBytes: Uint8Array<ArrayBuffer>): Promise<MetricsStore> {
  const text = await new Response(
    new Blob([fileBytes]).stream().pipeThrough(new DecompressionStream('gzip')),
  ).text()
  const lines = text.trimEnd().split('\n')
  // Steps and sketches are recognized without parsing the JSON. Their key is the beginning of the
  // line, which has the type and the rank. Other lines get no key.
  const keys = lines.map((line) => /^\{"type":"(?:step|sketch)","rank":\d+,/.exec(line)?.[0])
  const lastIndexByKey = new Map(keys.map((key, i) => [key, i]))
  const metrics = new MetricsStore()
  // Line 0 is the header.
  for (const [i, key] of keys.entries())
    if (i > 0 && (key === undefined || lastIndexByKey.get(key) === i))
      metrics.add(readMetricLine(lines[i], i + 1))
  return metrics
}

/**
 * How many bytes are read to recognize a file: the header's opening brace may follow a byte-order
 * mark.
 */
const SIGNATURE_BYTES = 4

export interface MetricsFile {
  header: MetricHeader
  metrics: MetricsStore
  /**
   * The last line is incomplete and left out, because the process that wrote the file was killed or
   * the power failed.
   */
  isTruncated: boolean
}

/**
 * Reads a metrics file, compressed or not, in any text encoding that editors use.
 * @throws MetricsFileError that names the invalid line; the signal's reason after an abort
 */
export async function readMetrics(
  file: Blob,
  { onProgress, signal }: ReadOptions = {},
  maxBytes = MAX_BYTES,
): Promise<MetricsFile> {
  const metrics = new MetricsStore()
  let header: MetricHeader | null = null
  let lineNumber = 0
  let isTruncated = false
  const stream = await openMetricsStream(file, maxBytes, onProgress)
  for await (const { lines, hasLineBreak } of readLineBatches(stream))
    for (const line of lines) {
      lineNumber++
      isTruncated = header !== null && !hasLineBreak && !isJson(line)
      if (!header) header = readMetricHeader(line)
      else if (line !== '' && !isTruncated) {
        const event = readMetricLine(line, lineNumber)
        checkRank(event.rank, header, lineNumber)
        metrics.add(event)
      }
      if (lineNumber > MAX_EVENTS)
        throw new MetricsFileError(
          `line ${lineNumber}: got more lines than ${MAX_EVENTS}, the most that can be shown`,
        )
      if (lineNumber % EVENTS_PER_SLICE === 0) {
        await yieldToMessages()
        signal?.throwIfAborted()
      }
    }
  if (!header) throw new NotMetricsError('got an empty file; expected metrics.jsonl')
  if (metrics.isEmpty)
    throw new MetricsFileError('got a header and no events; expected the metrics of a run')
  return { header, metrics, isTruncated }
}

/**
 * Checks an event's rank. In a run of several tabs, workers may join after the header is written.
 */
function checkRank(rank: number, { simulated, config }: MetricHeader, lineNumber: number): void {
  const workerLimit = simulated ? config.workers : MAX_WORKERS
  if (rank < workerLimit) return
  const limitSource = simulated ? 'the workers of its header' : 'the workers that a room can have'
  throw new MetricsFileError(
    `line ${lineNumber}: rank: got ${rank}; allowed: 0 to ${workerLimit - 1}, ${limitSource}`,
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

/** Returns the bytes of a metrics file as a stream, decompressed if needed. */
async function openMetricsStream(
  file: Blob,
  maxBytes: number,
  onProgress?: ReadOptions['onProgress'],
): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const signature = new Uint8Array(await file.slice(0, SIGNATURE_BYTES).arrayBuffer())
  // A gzip file begins with these two bytes.
  const isGzip = signature[0] === 0x1f && signature[1] === 0x8b
  if (!isGzip && file.size > 0 && !signature.includes('{'.charCodeAt(0)))
    throw new NotMetricsError(
      `got a file that begins with ${quoteValue(String.fromCharCode(...signature))}; expected metrics.jsonl`,
    )
  const checkSize = (bytes: number) => {
    if (bytes > maxBytes)
      throw new MetricsFileError(`got more than ${maxBytes} bytes, the most that can be shown`)
  }
  checkSize(file.size)
  const fileBytes = file
    .stream()
    .pipeThrough(createByteCounter((bytes) => onProgress?.(bytes / file.size)))
  return isGzip
    ? fileBytes
        .pipeThrough(new DecompressionStream('gzip'))
        .pipeThrough(createByteCounter(checkSize))
    : fileBytes
}

/** Creates a stream that passes all bytes on, and reports how many there have been so far. */
function createByteCounter(
  report: (bytes: number) => void,
): TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>> {
  let bytes = 0
  return new TransformStream({
    transform(chunk, controller) {
      bytes += chunk.length
      report(bytes)
      controller.enqueue(chunk)
    },
  })
}

/**
 * Yields many lines at once, because awaiting each one would take longer than reading it.
 * `hasLineBreak` is false only for a last line that does not end with one.
 */
async function* readLineBatches(
  stream: ReadableStream<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<{ lines: string[]; hasLineBreak: boolean }> {
  const reader = stream.pipeThrough(createTextStream()).getReader()
  let partialLine = ''
  let lineCount = 0
  try {
    for (;;) {
      const { value, done } = await reader.read().catch((error: unknown) => {
        throw toReadError(error, lineCount)
      })
      if (done) break
      const lines = (partialLine + value).split('\n')
      lineCount += lines.length - 1
      partialLine = lines.pop() ?? ''
      if (partialLine.length > MAX_LINE_LENGTH)
        throw new NotMetricsError(
          `got a line of more than ${MAX_LINE_LENGTH} characters; expected metrics.jsonl`,
        )
      yield { lines, hasLineBreak: true }
    }
    if (partialLine !== '') yield { lines: [partialLine], hasLineBreak: false }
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
function toReadError(error: unknown, lineCount: number): unknown {
  if (error instanceof MetricsFileError) return error
  // The error of a damaged gzip stream has no message in Node.
  const message = (error as Error).message || 'its data is damaged'
  const description =
    error instanceof TextError
      ? `the file ${message}`
      : `the file cannot be read beyond line ${lineCount} (${message})`
  return new MetricsFileError(description, { cause: error })
}
