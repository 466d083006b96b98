/* The tables of a sweep for programs: numbers are not rounded, and accuracies are fractions. */

import { computeMean } from '../../../engine/index.ts'
import { formatCsv } from '../../../library/index.ts'
import type { SweepMethod } from '../figures/methods.ts'
import type { Settings } from '../sweep/plan-types.ts'
import { computeDeviation, formatRowValue } from '../sweep/table.ts'
import type { RunRecord } from '../sweep/tuning.ts'
import {
  countRunUpload,
  findCommonTarget,
  getScore,
  listArrivals,
  listSeedValues,
} from './columns.ts'

const averageIfAny = (values: number[]) => (values.length > 0 ? computeMean(values) : null)

/** Returns a header, and a line for each method. */
export function listTableCells(
  methods: readonly SweepMethod[],
  target: number | null,
): unknown[][] {
  return toCells(
    methods.map((method) => {
      const { row, name, isPerWorker } = method
      const { accuracy, localAccuracy, r2, localR2, personalizedAccuracy } = row
      const scores = listSeedValues(method, getScore)
      const results = {
        ...toSettingCells(row.settings),
        ...toSettingCells(row.tuned ?? {}, 'tuned '),
        finished: row.finished,
        failed: row.failed,
        accuracy: accuracy?.mean,
        low: accuracy?.interval?.[0],
        high: accuracy?.interval?.[1],
        localAccuracy: localAccuracy?.mean,
        localLow: localAccuracy?.interval?.[0],
        localHigh: localAccuracy?.interval?.[1],
        sentBytes: row.sentBytes,
        ...(r2 && {
          r2: r2.mean,
          r2Low: r2.interval?.[0],
          r2High: r2.interval?.[1],
          localR2: localR2?.mean,
        }),
        ...(personalizedAccuracy && { personalizedAccuracy: personalizedAccuracy.mean }),
      }
      const comparison = {
        method: name,
        deviation: scores.length > 1 ? computeDeviation(scores) : null,
        uploadPerWorker: isPerWorker ? averageIfAny(listSeedValues(method, countRunUpload)) : null,
        relativeCommunicationCost: averageIfAny(
          listSeedValues(method, (run) => run.relativeCommunicationCost),
        ),
        ...(target !== null && toTargetCells(method, target)),
      }
      return [results, comparison]
    }),
  )
}

function toTargetCells(method: SweepMethod, target: number) {
  const arrivals = listArrivals(method, target)
  const points = arrivals.length === method.runs.length ? arrivals : []
  const bytesName = method.isPerWorker ? 'uploadPerWorkerToTarget' : 'sentBytesToTarget'
  return {
    seedsAtTarget: arrivals.length,
    stepsToTarget: averageIfAny(points.map(({ step }) => step)),
    [bytesName]: averageIfAny(points.map(({ sentBytes }) => sentBytes)),
    secondsToTarget: averageIfAny(points.map(({ seconds }) => seconds)),
  }
}

export const formatTableCsv = (
  methods: readonly SweepMethod[],
  target = findCommonTarget(methods),
): string => formatCsv(listTableCells(methods, target), { lineEnd: '\n' })

/** All runs, including trials. */
export function formatRunsCsv(records: readonly RunRecord[]): string {
  const rows = records.map((run) => [
    {
      key: run.key,
      purpose: run.purpose,
      ...toSettingCells(run.settings),
      status: run.status,
      accuracy: run.accuracy?.averaged,
      localAccuracy: run.accuracy?.mean,
      worstAccuracy: run.accuracy?.worst,
      payloadBytes: run.sentBytes?.payload,
      framingBytes: run.sentBytes?.framing,
      steps: run.steps,
      seconds: run.seconds,
      machine: run.machine,
      ...(run.r2 && { r2: run.r2.averaged, localR2: run.r2.mean, worstR2: run.r2.worst }),
    },
    { relativeCommunicationCost: run.relativeCommunicationCost },
  ])
  return formatCsv(toCells(rows), { lineEnd: '\n' })
}

const toSettingCells = (settings: Settings, prefix = '') =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      `${prefix}${name}`,
      typeof value === 'string' ? formatRowValue(value) : value,
    ]),
  )

/** @param rows each in two parts; all columns of the first parts come before those of the second */
function toCells(rows: Record<string, unknown>[][]): unknown[][] {
  const listNames = (part: number) => rows.flatMap((row) => Object.keys(row[part]))
  const names = [...new Set([...listNames(0), ...listNames(1)])]
  const lines = rows.map(([first, second]) => names.map((name) => first[name] ?? second[name]))
  return [names, ...lines]
}
