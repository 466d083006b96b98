import { formatCount, listClassNames, pageTexts } from '../../../app/api/base.ts'
import { type Column, HeatTable, MAX_COLUMNS_WITH_NUMBERS } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import { listRowPartitions, type RowPartition, type RowResults } from './results.ts'
import type { AssignmentRow } from './rows.ts'
import { handInTexts } from './texts.ts'

/**
 * The class counts of each worker's shard, once for each distinct partition among the runs (rows)
 * of an assignment.
 */
export function RowShards({
  rows,
  results,
}: {
  rows: readonly AssignmentRow[]
  results: RowResults
}) {
  const partitions = listRowPartitions(rows, results)
  if (partitions.length === 0) return null
  return (
    <Card title={handInTexts.page.shards}>
      {partitions.map((partition) => (
        <PartitionTable key={partition.labels[0]} partition={partition} />
      ))}
    </Card>
  )
}

function PartitionTable({ partition: { labels, config, shards } }: { partition: RowPartition }) {
  const name = labels.join(', ')
  const classes = listClassNames(config, shards[0].length)
  const largestCount = Math.max(1, ...shards.flat())
  const columns = shards.map((shard, rank): Column => {
    const workerName = pageTexts.worker(rank)
    return {
      key: rank,
      header: <span title={workerName}>{rank}</span>,
      fractions: shard.map((count) => count / largestCount),
      text: (classIndex) => formatCount(shard[classIndex]),
      title: (classIndex) =>
        `${workerName}, ${classes[classIndex]}: ${formatCount(shard[classIndex])}`,
    }
  })
  return (
    <section className="deal">
      <h3>
        <bdi>{name}</bdi>
      </h3>
      <HeatTable
        label={name}
        rowsHeading={handInTexts.shardsHead}
        rows={classes}
        columns={columns}
        showsNumbers={shards.length <= MAX_COLUMNS_WITH_NUMBERS}
      />
    </section>
  )
}
