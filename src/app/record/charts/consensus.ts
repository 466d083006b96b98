/*
 * The chart of the consensus distance: the root mean square distance of the local models from their
 * mean. It is measured exactly at evaluations, and estimated between them from sketches, which are
 * small random projections of the models.
 */

import { findPartnerKind } from '../../../engine/index.ts'
import { formatAxisValue, formatNumber } from '../../base/format.ts'
import { isAveragingGlobal } from '../cluster-view.ts'
import { findLatestResult, isExactConsensus } from '../metrics/latest.ts'
import type { Chart } from './chart.ts'
import { buildSharedValueRows, buildSketchRows, type ChartRow } from './rows.ts'

export const consensusChart: Chart = {
  name: 'consensus',
  comparesWorkers: true,
  title: 'Consensus distance',
  help: 'How far the workers’ models are from their mean. Different data pull them apart; gossip brings them back together. It is exact at evaluations, which usually follow a round, and estimated from sketches before rounds.',
  y: {
    label: 'log axis',
    format: formatNumber,
    formatTick: (value) =>
      (value > 0 && value < 1e-3) || value >= 1e4 ? value.toExponential() : formatAxisValue(value),
    log: true,
  },
  redrawsOn: 'sketches',
  buildRows: (metrics, axis) => {
    const rowsByStep = new Map<number, ChartRow>()
    for (const { x, step, sketchedDistance = 0 } of buildSketchRows(metrics, axis))
      if (!isExactConsensus(sketchedDistance)) rowsByStep.set(step, { x, step, sketchedDistance })
    const evaluationRows = buildSharedValueRows(
      metrics,
      axis,
      'consensusDistance',
      'distance',
    ).filter(({ step }) => step > 0)
    const doModelsDiffer =
      rowsByStep.size > 0 || evaluationRows.some(({ distance }) => !isExactConsensus(distance))
    for (const { x, step, distance } of evaluationRows) {
      // A distance that is only rounding error is drawn as 0. If that holds for every distance of
      // the run, the chart stays empty.
      const drawnDistance = isExactConsensus(distance) ? 0 : distance
      rowsByStep.set(step, {
        ...rowsByStep.get(step),
        x,
        step,
        distance: doModelsDiffer ? drawnDistance : undefined,
      })
    }
    return [...rowsByStep.values()].sort((a, b) => a.step - b.step)
  },
  listLines: () => [
    {
      key: 'sketchedDistance',
      name: 'before a round',
      color: 'var(--dim)',
      width: 1.25,
      sparse: true,
    },
    {
      key: 'distance',
      name: 'at evaluations',
      color: 'var(--accent)',
      width: 2.5,
      sparse: true,
    },
  ],
  summaryKey: 'distance',
  explainEmpty: ({ workers, config }, metrics) => {
    if (workers.length === 1) return 'A single worker has no one to differ from'
    if (!findLatestResult(metrics, config)?.step) return null
    const isDistanceMeasured = metrics
      .listWorkers()
      .some(({ evaluations }) => evaluations.findLastRowWith('consensusDistance') >= 0)
    if (!isDistanceMeasured)
      return 'Measured once training has sent enough to afford it, and at the end'
    if (!isAveragingGlobal(config)) return 'The models are equal so far.'
    return findPartnerKind(config) === 'neighbors'
      ? 'All models are equal after each round, because every worker is a neighbor of every other. With four workers on a ring they differ.'
      : 'All models are equal after each round, because this algorithm averages over all workers.'
  },
}

export const formatConsensusDistance = (distance: number): string =>
  isExactConsensus(distance) ? '0, within rounding' : formatNumber(distance)
