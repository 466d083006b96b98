import { classNamesOf, formatCount, pageTexts } from '../../../app/api/base.ts'
import { type Column, HeatTable, MAX_NUMBERED } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import { type Deal, dealsOf, type Results } from './results.ts'
import type { Row } from './rows.ts'
import { handInTexts } from './texts.ts'

/** Who has what, once for each way in which the rows divide their images. */
export function RowShards({ rows, results }: { rows: readonly Row[]; results: Results }) {
  const deals = dealsOf(rows, results)
  if (deals.length === 0) return null
  return (
    <Card title={handInTexts.page.shards}>
      {deals.map((deal) => (
        <DealTable key={deal.labels[0]} deal={deal} />
      ))}
    </Card>
  )
}

function DealTable({ deal: { labels, config, shards } }: { deal: Deal }) {
  const name = labels.join(', ')
  const classes = classNamesOf(config, shards[0].length)
  const most = Math.max(1, ...shards.flat())
  const columns = shards.map((shard, rank): Column => {
    const whose = pageTexts.worker(rank)
    return {
      key: rank,
      header: <span title={whose}>{rank}</span>,
      fractions: shard.map((count) => count / most),
      text: (row) => formatCount(shard[row]),
      title: (row) => `${whose}, ${classes[row]}: ${formatCount(shard[row])}`,
    }
  })
  return (
    <section className="deal">
      <h3>
        <bdi>{name}</bdi>
      </h3>
      <HeatTable
        label={name}
        rowsAre={handInTexts.shardsHead}
        rows={classes}
        columns={columns}
        numbered={shards.length <= MAX_NUMBERED}
      />
    </section>
  )
}
