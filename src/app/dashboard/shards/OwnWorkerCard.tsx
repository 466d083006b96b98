/*
 * A card about the worker of this tab: its number of images of each class, and the per-class
 * accuracy of its local model and of the averaged model. It appears only in runs with so many
 * workers that the table of all shards has no room for images.
 */

import { getTask } from '../../../engine/index.ts'
import { listClassNames } from '../../base/datasets.ts'
import { formatCount } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { type Column, HeatTable, MAX_COLUMNS_WITH_NUMBERS } from '../../base/widgets/HeatTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { pickPartitionSettings } from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import { findLatestClassAccuracies } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { shardTexts } from '../../record/shard-texts.ts'
import { Samples, useOwnSamples } from './Samples.tsx'

const { own: texts } = shardTexts

const selectEvaluationCount = ({ evaluationCount }: MetricsStore) => evaluationCount

export function OwnWorkerCard() {
  const run = useLab((state) => state.run)
  const ownTabId = useLab(({ room }) => room.tabs.find((tab) => tab.self)?.id)
  const { metrics } = useLiveMetrics(selectEvaluationCount)
  // Runs on text need no such card, because their list of authors has room for all workers.
  const needsCard =
    run && run.workers.length > MAX_COLUMNS_WITH_NUMBERS && getTask(run.config) === 'classification'
  const shownRun = needsCard ? run : null
  const sampleUrls = useOwnSamples(run?.id, shownRun && pickPartitionSettings(shownRun.config))
  const rank = shownRun ? shownRun.workers.findIndex(({ id }) => id === ownTabId) : -1
  const classCounts = shownRun?.shards?.[rank]
  if (!shownRun || !classCounts) return null
  const classAccuracies = findLatestClassAccuracies(metrics)
  // The first row has the counts, with sample images. The others have accuracies, once there are any.
  const rows = [
    {
      name: texts.counts,
      values: classCounts.map((count) => count / Math.max(1, ...classCounts)),
      text: (label: number) => formatCount(classCounts[label]),
    },
    {
      name: texts.local,
      values: classAccuracies?.workers.find((worker) => worker.rank === rank)?.accuracies ?? null,
    },
    { name: texts.averaged, values: classAccuracies?.averaged ?? null },
  ].filter(({ values }) => values !== null)
  const columns = listClassNames(shownRun.config, classCounts.length).map((name, label): Column => {
    const formatCell = (row: number) =>
      rows[row].text?.(label) ?? `${Math.round(100 * (rows[row].values?.[label] ?? 0))} %`
    return {
      key: name,
      header: (
        <span dir="auto" title={name}>
          {name}
        </span>
      ),
      fractions: rows.map(({ values }) => values?.[label] ?? 0),
      text: formatCell,
      title: (row) => `${rows[row].name}, ${name}: ${formatCell(row)}`,
      picture: (row) =>
        row === 0 && (
          <Samples
            urls={sampleUrls}
            rank={rank}
            label={label}
            share={rows[0].values?.[label] ?? 0}
          />
        ),
    }
  })
  return (
    <Card className="own-part" title={texts.title(shownRun.workers[rank].name)} help={texts.help}>
      <HeatTable
        label={texts.title(shownRun.workers[rank].name)}
        rowsHeading=""
        rows={rows.map(({ name }) => name)}
        showsNumbers
        columns={columns}
      />
    </Card>
  )
}
