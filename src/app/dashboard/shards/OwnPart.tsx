import { taskOf } from '../../../engine/index.ts'
import { classNamesOf } from '../../base/datasets.ts'
import { formatCount } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { type Column, HeatTable, MAX_NUMBERED } from '../../base/widgets/HeatTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { getPartitionChoice } from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import { findLatestClassAccuracies } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { shardTexts } from '../../record/shard-texts.ts'
import { Samples, useOwnSamples } from './Samples.tsx'

const { own: words } = shardTexts

const evaluationsOf = ({ evaluationCount }: MetricsStore) => evaluationCount

/**
 * In a run with so many workers that their table has no room for images: what this tab's own worker
 * learns from, and the per-class accuracy of its local model and of the averaged one.
 */
export function OwnPart() {
  const run = useLab((state) => state.run)
  const self = useLab(({ room }) => room.tabs.find((tab) => tab.self)?.id)
  const { metrics } = useLiveMetrics(evaluationsOf)
  // For text, the table with everybody's authors has room for all workers.
  const shown =
    run && run.workers.length > MAX_NUMBERED && taskOf(run.config) === 'classification' ? run : null
  const samples = useOwnSamples(run?.id, shown && getPartitionChoice(shown.config))
  const rank = shown ? shown.workers.findIndex(({ id }) => id === self) : -1
  const shard = shown?.shards?.[rank]
  if (!shown || !shard) return null
  const latest = findLatestClassAccuracies(metrics)
  const rows = [
    {
      name: words.counts,
      values: shard.map((count) => count / Math.max(1, ...shard)),
      text: (label: number) => formatCount(shard[label]),
    },
    {
      name: words.local,
      values: latest?.workers.find((worker) => worker.rank === rank)?.accuracies ?? null,
    },
    { name: words.averaged, values: latest?.averaged ?? null },
  ].filter(({ values }) => values !== null)
  const columns = classNamesOf(shown.config, shard.length).map((name, label): Column => {
    const textOf = (row: number) =>
      rows[row].text?.(label) ?? `${Math.round(100 * (rows[row].values?.[label] ?? 0))} %`
    return {
      key: name,
      header: (
        <span dir="auto" title={name}>
          {name}
        </span>
      ),
      fractions: rows.map(({ values }) => values?.[label] ?? 0),
      text: textOf,
      title: (row) => `${rows[row].name}, ${name}: ${textOf(row)}`,
      picture: (row) =>
        row === 0 && (
          <Samples of={samples} rank={rank} label={label} share={rows[0].values?.[label] ?? 0} />
        ),
    }
  })
  return (
    <Card className="own-part" title={words.title(shown.workers[rank].name)} help={words.help}>
      <HeatTable
        label={words.title(shown.workers[rank].name)}
        rowsAre=""
        rows={rows.map(({ name }) => name)}
        numbered
        columns={columns}
      />
    </Card>
  )
}
