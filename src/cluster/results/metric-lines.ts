/*
 * Writes and reads metrics.jsonl. Its first line describes the run, and each later line is one
 * event as JSON. So the file can be appended to during a run, and can still be read if its end is
 * missing.
 */

import { z } from 'zod'
import {
  ConfigError,
  type MetricEvent,
  metricEvent,
  quoteValue,
  readMetricEvent,
  readPastConfig,
  toStoredConfig,
  truncateText,
} from '../../engine/index.ts'
import { backendChoiceSchema } from '../worker/backend-schema.ts'
import { computeSpectralGap } from '../worker/partners.ts'
import type { SummaryFacts } from './summary.ts'

/**
 * Facts that the events do not contain. The dashboard knows them and writes them; files written by
 * the command line lack them.
 */
export interface HeaderFacts {
  /** Names of the workers, by rank. */
  names: string[]
  /** shards[rank][class]: number of images. */
  shards: number[][] | null
  /**
   * The spectral gap of the mixing matrix. It follows from the configuration, but is stored so that
   * readers of the file need not compute it.
   */
  spectralGap: number | null
  /** Number of model parameters. */
  parameters: number | null
}

/** Older files have no `backends` and `notes`. */
type HeaderSummaryFacts = Pick<SummaryFacts, 'run' | 'simulated' | 'config' | 'notes'> &
  Partial<Pick<SummaryFacts, 'backends'>>

/** The first line of a metrics file, which describes the run. */
export interface MetricHeader extends HeaderSummaryFacts {
  type: 'header'
  schema: 'tabswarm/metrics/1'
  /**
   * Name of the file with the trained model from which the run began; missing if it began with
   * random weights.
   */
  from?: string
  facts?: HeaderFacts
}

export function createMetricHeader(
  { run, simulated, config, backends, notes }: HeaderSummaryFacts,
  knownFacts?: Omit<HeaderFacts, 'spectralGap'>,
): MetricHeader {
  const facts = knownFacts && { facts: { ...knownFacts, spectralGap: computeSpectralGap(config) } }
  return {
    type: 'header',
    schema: 'tabswarm/metrics/1',
    run,
    simulated,
    config: toStoredConfig(config),
    backends,
    notes,
    ...facts,
  }
}

/** Returns the content of metrics.jsonl: the header, then one event per line. */
export function formatMetricLines(header: MetricHeader, events: MetricEvent[]): string {
  return [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join('')
}

/**
 * Thrown if a file holds no metrics of a run. The message names the line, what it contains and what
 * was expected.
 */
export class MetricsFileError extends Error {
  readonly kind = 'metrics-file'
}

/** Thrown if a file is something else altogether, such as an image. */
export class NotMetricsError extends MetricsFileError {}

const countSchema = z.int().min(0)
const headerSchema = z.object({
  type: z.literal('header'),
  schema: z.literal('tabswarm/metrics/1'),
  run: z.string().min(1).max(200),
  simulated: z.boolean(),
  config: z.unknown(),
  backends: z.array(backendChoiceSchema.nullable()).max(1_024).optional().catch(undefined),
  notes: z.array(z.string()).optional(),
  from: z.string().max(300).optional(),
  facts: z
    .object({
      names: z.array(z.string().max(60)).max(1_024),
      shards: z.array(z.array(countSchema).min(1).max(1_000)).max(1_024).nullable(),
      spectralGap: z.number().nullable(),
      parameters: countSchema.nullable(),
    })
    .optional(),
})

/**
 * Reads the first line of a metrics file, which may come from anybody.
 * @throws MetricsFileError if it is no header
 */
export function readMetricHeader(line: string): MetricHeader {
  const value = parseJson(line)
  const result = headerSchema.safeParse(value)
  if (!result.success)
    throw createLineError(
      1,
      line,
      headerSchema,
      value,
      "a recorded run: the file metrics.jsonl from a run's folder",
    )
  try {
    return { ...result.data, config: readPastConfig(result.data.config) }
  } catch (error) {
    throw error instanceof ConfigError
      ? new MetricsFileError(`line 1: ${error.message}`, { cause: error })
      : error
  }
}

/** Parses a line after the header. @throws MetricsFileError if it is no metric event */
export function readMetricLine(line: string, lineNumber: number): MetricEvent {
  const value = parseJson(line)
  const event = readMetricEvent(value)
  if (!event)
    throw createLineError(
      lineNumber,
      line,
      metricEvent,
      value,
      'a step, evaluation, view or finished event',
    )
  return event
}

/** Names the wrong field if the line has the right type, and otherwise what was expected. */
function createLineError(
  lineNumber: number,
  line: string,
  schema: z.ZodType,
  value: unknown,
  expected: string,
): MetricsFileError {
  const issue = schema.safeParse(value, { reportInput: true }).error?.issues[0]
  if (issue && issue.path.length > 0 && issue.path[0] !== 'type')
    return new MetricsFileError(
      `line ${lineNumber}: ${issue.path.join('.')}: got ${quoteValue(issue.input)}; ${issue.message}`,
    )
  const ErrorClass = lineNumber === 1 ? NotMetricsError : MetricsFileError
  return new ErrorClass(
    `line ${lineNumber}: got ${line === '' ? 'an empty line' : truncateText(line)}; expected ${expected}`,
  )
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
