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

function PartitionTable({
  partition: { labels: runLabels, config, shards },
}: {
  partition: RowPartition
}) {
  const name = runLabels.join(', ')
  const classNames = listClassNames(config, shards[0].length)
  const largestCount = Math.max(1, ...shards.flat())
  const columns = shards.map((classCounts, rank): Column => {
    const workerName = pageTexts.worker(rank)
    return {
      key: rank,
      header: <span title={workerName}>{rank}</span>,
      fractions: classCounts.map((count) => count / largestCount),
      text: (classIndex) => formatCount(classCounts[classIndex]),
      title: (classIndex) =>
        `${workerName}, ${classNames[classIndex]}: ${formatCount(classCounts[classIndex])}`,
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
        rows={classNames}
        columns={columns}
        showsNumbers={shards.length <= MAX_COLUMNS_WITH_NUMBERS}
      />
    </section>
  )
}
