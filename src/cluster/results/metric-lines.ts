/*
 * Measurements are kept as text with one JSON object in each line, which can be appended during a
 * run, and still be read if the end is missing. The first line describes the run.
 */

import { z } from 'zod'
import {
  ConfigError,
  type MetricEvent,
  metricEvent,
  quoteValue,
  readMetricEvent,
  readPastConfig,
  shortened,
  toStoredConfig,
} from '../../engine/index.ts'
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
  /** Follows from the configuration, but saves programs that read the file the computation. */
  spectralGap: number | null
  /** Number of model parameters. */
  parameters: number | null
}

/** The first line of a metrics file, which describes the run. */
export interface MetricHeader extends Pick<SummaryFacts, 'run' | 'simulated' | 'config'> {
  type: 'header'
  schema: 'tabswarm/metrics/1'
  /**
   * Name of the file with the trained model from which the run began; missing if it began with
   * random weights.
   */
  from?: string
  facts?: HeaderFacts
}

export function metricHeader(
  { run, simulated, config }: Pick<SummaryFacts, 'run' | 'simulated' | 'config'>,
  known?: Omit<HeaderFacts, 'spectralGap'>,
): MetricHeader {
  const facts = known && { facts: { ...known, spectralGap: computeSpectralGap(config) } }
  return {
    type: 'header',
    schema: 'tabswarm/metrics/1',
    run,
    simulated,
    config: toStoredConfig(config),
    ...facts,
  }
}

/** Content of metrics.jsonl: the header, then one event per line. */
export function metricLines(header: MetricHeader, events: MetricEvent[]): string {
  return [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join('')
}

/**
 * Thrown if a file holds no metrics of a run. The message names the line, what it contains and what
 * was expected.
 */
export class MetricsFileError extends Error {
  readonly kind = 'metrics-file'
}

/** Thrown if a file is something else altogether, such as a picture. */
export class NotMetricsError extends MetricsFileError {}

const count = z.int().min(0)
const header = z.object({
  type: z.literal('header'),
  schema: z.literal('tabswarm/metrics/1'),
  run: z.string().min(1).max(200),
  simulated: z.boolean(),
  config: z.unknown(),
  from: z.string().max(300).optional(),
  facts: z
    .object({
      names: z.array(z.string().max(60)).max(1_024),
      shards: z.array(z.array(count).min(1).max(1_000)).max(1_024).nullable(),
      spectralGap: z.number().nullable(),
      parameters: count.nullable(),
    })
    .optional(),
})

/**
 * Reads the first line of a metrics file, which may come from anybody.
 * @throws MetricsFileError if it is no header
 */
export function readMetricHeader(line: string): MetricHeader {
  const value = parseJson(line)
  const result = header.safeParse(value)
  if (!result.success)
    throw wrongLine(
      1,
      line,
      header,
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

/** Reads a later line; `number` counts from 1. @throws MetricsFileError if it is no metric event */
export function readMetricLine(line: string, number: number): MetricEvent {
  const value = parseJson(line)
  const event = readMetricEvent(value)
  if (!event)
    throw wrongLine(number, line, metricEvent, value, 'a step, evaluation, view or finished event')
  return event
}

/** Names the wrong field if the line has the right type, and otherwise what was expected. */
function wrongLine(
  number: number,
  line: string,
  schema: z.ZodType,
  value: unknown,
  expected: string,
): MetricsFileError {
  const issue = schema.safeParse(value, { reportInput: true }).error?.issues[0]
  if (issue && issue.path.length > 0 && issue.path[0] !== 'type')
    return new MetricsFileError(
      `line ${number}: ${issue.path.join('.')}: got ${quoteValue(issue.input)}; ${issue.message}`,
    )
  const Reason = number === 1 ? NotMetricsError : MetricsFileError
  return new Reason(
    `line ${number}: got ${line === '' ? 'an empty line' : shortened(line)}; expected ${expected}`,
  )
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
