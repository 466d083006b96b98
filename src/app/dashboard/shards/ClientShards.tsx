/*
 * Summarizes the shards of a cross-device run as two histograms: of the number of examples per
 * client, and of the number of classes per client. There are too many clients for a column each.
 */

import { formatCount } from '../../base/format.ts'
import { shardTexts } from '../../record/shard-texts.ts'

const { clients: texts } = shardTexts

const MAX_BINS = 12

interface Bin {
  /** the range of this bin, such as "3" or "10–19" */
  label: string
  clients: number
}

/** `shards[client][class]` is a number of examples. */
export function ClientShards({ shards }: { shards: number[][] }) {
  return (
    <div className="client-shards">
      <Histogram
        title={texts.pictures}
        bins={buildHistogram(shards.map((counts) => counts.reduce((sum, count) => sum + count, 0)))}
      />
      <Histogram
        title={texts.classes}
        bins={buildHistogram(shards.map((counts) => counts.filter((count) => count > 0).length))}
      />
    </div>
  )
}

function Histogram({ title, bins }: { title: string; bins: Bin[] }) {
  const maxClients = Math.max(...bins.map(({ clients }) => clients))
  return (
    <table className="small">
      <caption className="dim">{title}</caption>
      <tbody>
        {bins.map(({ label, clients }) => (
          <tr key={label}>
            <th scope="row">{label}</th>
            <td>
              <span
                className="bar"
                style={{ width: `${(100 * clients) / maxClients}%` }}
                aria-hidden="true"
              />
              <span className="dim">{formatCount(clients)}</span>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Builds a histogram of integers, with bins of equal width. */
export function buildHistogram(values: readonly number[]): Bin[] {
  const min = values.reduce((a, b) => Math.min(a, b))
  const max = values.reduce((a, b) => Math.max(a, b))
  const binWidth = Math.ceil((max - min + 1) / MAX_BINS)
  const bins = Array.from({ length: Math.floor((max - min) / binWidth) + 1 }, (_, i): Bin => {
    const from = min + i * binWidth
    const to = Math.min(max, from + binWidth - 1)
    return {
      label: from === to ? formatCount(from) : `${formatCount(from)}–${formatCount(to)}`,
      clients: 0,
    }
  })
  for (const value of values) bins[Math.floor((value - min) / binWidth)].clients++
  return bins
}
