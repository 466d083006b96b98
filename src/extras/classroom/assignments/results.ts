/*
 * The result of one *row* of an assignment, which is one run with fixed settings. It fills the
 * table and the curves. Students hand it in, so it is also parsed from untrusted files.
 */

import { useEffect, useState } from 'react'
import { z } from 'zod'
import { loadMetrics, useStoredRuns } from '../../../app/api/lab.ts'
import type { ArchivedRun } from '../../../app/api/records.ts'
import { formatRunScore, hasDiverged, listAveragedEvaluations } from '../../../app/api/records.ts'
import { evaluationSchema, MAX_CURVE_POINTS, scoresSchema } from '../../../cluster/index.ts'
import {
  backendNames,
  type RunConfig,
  readPastConfig,
  toStoredConfig,
  usesClientSampling,
} from '../../../engine/index.ts'
import type { Method } from '../../experiments/figures/methods.ts'
import { type AssignmentRow, findRunForRow } from './rows.ts'
import { handInTexts } from './texts.ts'

const nonNegativeSchema = z.number().min(0)
const countSchema = z.int().min(0)
/** JSON writes an infinite loss, which a useless model may reach, as null. */
const lossSchema = nonNegativeSchema
  .nullable()
  .transform((value) => value ?? Number.POSITIVE_INFINITY)

export const rowResultSchema = z.object({
  run: z.string().max(64),
  endedAt: z.iso.datetime(),
  /** all settings, with their `version` */
  config: z.unknown(),
  /** the backend of each worker; empty if they are unknown */
  backends: z.array(z.enum(backendNames).exclude(['auto'])).max(1_000),
  /** hash of the averaged parameters: the same settings give the same one on every machine */
  parametersSha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .nullable()
    .default(null),
  /** the run has diverged; the other fields are from before that */
  diverged: z.boolean().optional(),
  steps: countSchema,
  seconds: nonNegativeSchema,
  /**
   * the mean of the bytes that each worker has sent; with simulated clients, what all clients would
   * send to a server
   */
  sentBytes: nonNegativeSchema,
  /** the accuracies at the last evaluation, as fractions */
  accuracy: scoresSchema.nullable(),
  /** the test loss at the last evaluation, in nats */
  loss: z
    .object({ mean: lossSchema, worst: lossSchema, averaged: nonNegativeSchema.nullable() })
    .nullable()
    .optional(),
  /** number of images by worker and class; null for runs with too many workers to show */
  shards: z.array(z.array(countSchema).max(1_000)).max(1_000).nullable(),
  /** the averaged model at each evaluation; `sentBytes` is of all workers together */
  curve: z.array(evaluationSchema).max(MAX_CURVE_POINTS),
})

export interface RowResult extends Omit<z.output<typeof rowResultSchema>, 'config'> {
  config: RunConfig
}

/** A result as a file has it. */
type StoredResult = z.input<typeof rowResultSchema>

export const toStoredResult = (result: RowResult): StoredResult => ({
  ...result,
  config: toStoredConfig(result.config),
})

/** @throws ConfigError for settings that no release has written */
export const fromStoredResult = (result: z.output<typeof rowResultSchema>): RowResult => ({
  ...result,
  config: readPastConfig(result.config),
})

/** Formats the score of the averaged model. */
export const formatRowScore = ({ config, accuracy, loss, diverged }: RowResult): string =>
  diverged ? handInTexts.table.diverged : (formatRunScore(config, { accuracy, loss }) ?? '–')

/** Returns the names of the run's backends, or `auto` if they are unknown. */
export const describeBackends = ({ backends, config }: RowResult): string =>
  [...new Set(backends)].join(', ') || config.backend

const resultCache = new Map<string, Promise<RowResult>>()

/** Reads the result of a stored run. Rejects with a message for the user. */
function loadResultCached(run: ArchivedRun): Promise<RowResult> {
  const key = `${run.id} ${run.coverage?.eventCount}`
  const result = resultCache.get(key) ?? summarizeStoredRun(run)
  resultCache.set(key, result)
  result.catch(() => resultCache.delete(key))
  return result
}

async function summarizeStoredRun(run: ArchivedRun): Promise<RowResult> {
  const metrics = await loadMetrics(run)
  const { steps, seconds, sentBytes, serverBytes = 0, accuracy, loss } = run.figures
  return {
    run: run.id,
    endedAt: new Date(run.endedAtMs).toISOString(),
    config: run.config,
    backends: run.backends.flatMap((backend) => backend?.name ?? []),
    parametersSha256:
      metrics.listWorkers().find(({ finished }) => finished)?.finished?.parametersSha256 ?? null,
    ...(hasDiverged(run) && { diverged: true }),
    steps,
    seconds,
    sentBytes: usesClientSampling(run.config) ? serverBytes : sentBytes,
    accuracy,
    ...(loss && { loss }),
    shards: usesClientSampling(run.config) ? null : run.shards,
    curve: listAveragedEvaluations(metrics, run.config),
  }
}

/** The results of the rows that this browser has run, by their keys. */
export type RowResults = ReadonlyMap<string, RowResult>

const NO_RESULTS: RowResults = new Map()

/** Runs that earlier releases took from a file or from another person's tab have no backends. */
export const wasTrainedHere = ({ simulated, isImported, backends }: ArchivedRun): boolean =>
  simulated && !isImported && backends.some(Boolean)

/**
 * Returns the results of the rows that have a stored run, or null until they have been loaded.
 * @param counts says which stored runs count; without it, all do
 */
export function useRowResults(
  rows: readonly AssignmentRow[],
  counts?: (run: ArchivedRun) => boolean,
): RowResults | null {
  const storedRuns = useStoredRuns(({ runs }) => runs)
  const [results, setResults] = useState<RowResults | null>(null)
  useEffect(() => {
    if (!storedRuns) return
    let isCanceled = false
    void loadRowResults(rows, counts ? storedRuns.filter(counts) : storedRuns).then(
      (loadedResults) => {
        if (!isCanceled) setResults(loadedResults)
      },
    )
    return () => {
      isCanceled = true
    }
  }, [rows, storedRuns, counts])
  return rows.length === 0 ? NO_RESULTS : results
}

async function loadRowResults(
  rows: readonly AssignmentRow[],
  storedRuns: readonly ArchivedRun[],
): Promise<RowResults> {
  const entries = await Promise.all(
    rows.map(async (row): Promise<[string, RowResult][]> => {
      const run = findRunForRow(row, storedRuns)
      // Another tab may just have deleted the run. Then it has to be run again.
      const result = run && (await loadResultCached(run).catch(() => null))
      return result ? [[row.key, result]] : []
    }),
  )
  return new Map(entries.flat())
}

/**
 * Converts the rows that have results into the lines of a figure, which calls each line a `Method`.
 */
export const toFigureLines = (rows: readonly AssignmentRow[], results: RowResults): Method[] =>
  rows.flatMap(({ key, label, config }) => {
    const result = results.get(key)
    return result && result.curve.length > 0 ? [{ name: label, config, runs: [result] }] : []
  })

/** A partition of the data into shards, with the labels of the rows that use it. */
export interface RowPartition {
  labels: string[]
  config: RunConfig
  /** number of images by worker and class */
  shards: number[][]
}

/**
 * Returns the distinct partitions of the rows that have been run. Runs with a single worker are
 * left out.
 */
export function listRowPartitions(
  rows: readonly AssignmentRow[],
  results: RowResults,
): RowPartition[] {
  const partitions = new Map<string, RowPartition>()
  for (const { key, label, config } of rows) {
    const { shards } = results.get(key) ?? { shards: null }
    if (!shards || shards.length < 2) continue
    const partition = partitions.get(JSON.stringify(shards)) ?? { labels: [], config, shards }
    partitions.set(JSON.stringify(shards), { ...partition, labels: [...partition.labels, label] })
  }
  return [...partitions.values()]
}
