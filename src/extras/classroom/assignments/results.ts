import { useEffect, useState } from 'react'
import { z } from 'zod'
import { loadMetrics, useKeptRuns } from '../../../app/api/lab.ts'
import type { ArchivedRun } from '../../../app/api/records.ts'
import { formatRunScore, hasDiverged, listAveragedEvaluations } from '../../../app/api/records.ts'
import { evaluationSchema, MAX_CURVE_POINTS, scoresSchema } from '../../../cluster/index.ts'
import {
  backendNames,
  hasClients,
  type RunConfig,
  readPastConfig,
  toStoredConfig,
} from '../../../engine/index.ts'
import type { Method } from '../../experiments/figures/methods.ts'
import { type Row, runOf } from './rows.ts'
import { handInTexts } from './texts.ts'

/*
 * What a row of an assignment has shown, in one small object. It fills the table and draws the
 * curves, and it is what students hand in, so it is also read from files that may come from
 * anybody.
 */

const number = z.number().min(0)
const count = z.int().min(0)
/** JSON has no infinite numbers, which a model may reach that has learned nothing. */
const nats = number.nullable().transform((value) => value ?? Number.POSITIVE_INFINITY)

export const resultSchema = z.object({
  run: z.string().max(64),
  endedAt: z.iso.datetime(),
  /** all settings, with their `version` */
  config: z.unknown(),
  /** what computed it, by rank; empty if that is unknown */
  backends: z.array(z.enum(backendNames).exclude(['auto'])).max(1_000),
  /** hash of the averaged parameters: the same settings give the same one on every machine */
  parametersSha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .nullable(),
  /** its numbers are those from before */
  diverged: z.boolean().optional(),
  steps: count,
  seconds: number,
  /** of each worker, on average; with clients, what all of them would send to a server */
  sentBytes: number,
  /** at the last evaluation, as fractions */
  accuracy: scoresSchema.nullable(),
  /** the same in nats */
  loss: z.object({ mean: nats, worst: nats, averaged: number.nullable() }).nullable().optional(),
  /** number of images by worker and class; null for runs with too many workers to show */
  shards: z.array(z.array(count).max(1_000)).max(1_000).nullable(),
  /** the averaged model at each evaluation; `sentBytes` is of all workers together */
  curve: z.array(evaluationSchema).max(MAX_CURVE_POINTS),
})

export interface RowResult extends Omit<z.output<typeof resultSchema>, 'config'> {
  config: RunConfig
}

/** A result as a file has it. */
type StoredResult = z.input<typeof resultSchema>

export const toStore = (result: RowResult): StoredResult => ({
  ...result,
  config: toStoredConfig(result.config),
})

/** @throws ConfigError for settings that no release has written */
export const readResult = (result: z.output<typeof resultSchema>): RowResult => ({
  ...result,
  config: readPastConfig(result.config),
})

/** How good the averaged model is. */
export const outcomeOf = ({ config, accuracy, loss, diverged }: RowResult): string =>
  diverged ? handInTexts.table.diverged : (formatRunScore(config, { accuracy, loss }) ?? '–')

/**
 * What all workers of a run have computed with: a backend, several, or `auto` if that is unknown.
 */
export const engineOf = ({ backends, config }: RowResult): string =>
  [...new Set(backends)].join(', ') || config.backend

const read = new Map<string, Promise<RowResult>>()

/** Reads the result of a stored run. Rejects with a message for the user. */
function resultOf(run: ArchivedRun): Promise<RowResult> {
  const key = `${run.id} ${run.packedBytes}`
  const result = read.get(key) ?? summed(run)
  read.set(key, result)
  result.catch(() => read.delete(key))
  return result
}

async function summed(run: ArchivedRun): Promise<RowResult> {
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
    sentBytes: hasClients(run.config) ? serverBytes : sentBytes,
    accuracy,
    ...(loss && { loss }),
    shards: hasClients(run.config) ? null : run.shards,
    curve: listAveragedEvaluations(metrics, run.config),
  }
}

/** The results of the rows that this browser has run, by their keys. */
export type Results = ReadonlyMap<string, RowResult>

const none: Results = new Map()

/** Null until they have been read. */
export function useResults(rows: readonly Row[]): Results | null {
  const kept = useKeptRuns(({ runs }) => runs)
  const [results, setResults] = useState<Results | null>(null)
  useEffect(() => {
    if (!kept) return
    let isOver = false
    void resultsOf(rows, kept).then((found) => {
      if (!isOver) setResults(found)
    })
    return () => {
      isOver = true
    }
  }, [rows, kept])
  return rows.length === 0 ? none : results
}

async function resultsOf(rows: readonly Row[], kept: readonly ArchivedRun[]): Promise<Results> {
  const all = await Promise.all(
    rows.map(async (row): Promise<[string, RowResult][]> => {
      const run = runOf(row, kept)
      // Another tab may just have deleted the run. Then it has to be run again.
      const result = run && (await resultOf(run).catch(() => null))
      return result ? [[row.key, result]] : []
    }),
  )
  return new Map(all.flat())
}

/** The rows with results as lines of a figure. */
export const linesOf = (rows: readonly Row[], results: Results): Method[] =>
  rows.flatMap(({ key, label, config }) => {
    const result = results.get(key)
    return result && result.curve.length > 0 ? [{ name: label, config, runs: [result] }] : []
  })

/** A way in which images are divided, with the rows that have it. */
export interface Deal {
  labels: string[]
  config: RunConfig
  /** number of images by worker and class */
  shards: number[][]
}

/**
 * Who has what in the rows that have been run. A single worker has everything, which needs no
 * table.
 */
export function dealsOf(rows: readonly Row[], results: Results): Deal[] {
  const deals = new Map<string, Deal>()
  for (const { key, label, config } of rows) {
    const { shards } = results.get(key) ?? { shards: null }
    if (!shards || shards.length < 2) continue
    const deal = deals.get(JSON.stringify(shards)) ?? { labels: [], config, shards }
    deals.set(JSON.stringify(shards), { ...deal, labels: [...deal.labels, label] })
  }
  return [...deals.values()]
}
