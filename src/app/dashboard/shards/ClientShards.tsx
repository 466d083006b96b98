import { formatCount } from '../../base/format.ts'
import { shardTexts } from '../../record/shard-texts.ts'

const { clients: words } = shardTexts

/** Most bars of a chart. */
const MAX_BARS = 12

interface Bar {
  /** what these clients have, such as "3" or "10–19" */
  label: string
  clients: number
}

/** How much the clients of a run have, and of how many classes: too many for a column each. */
export function ClientShards({ shards }: { shards: number[][] }) {
  return (
    <div className="client-shards">
      <Bars
        title={words.pictures}
        bars={barsOf(shards.map((counts) => counts.reduce((sum, count) => sum + count, 0)))}
      />
      <Bars
        title={words.classes}
        bars={barsOf(shards.map((counts) => counts.filter((count) => count > 0).length))}
      />
    </div>
  )
}

function Bars({ title, bars }: { title: string; bars: Bar[] }) {
  const most = Math.max(...bars.map(({ clients }) => clients))
  return (
    <table className="small">
      <caption className="dim">{title}</caption>
      <tbody>
        {bars.map(({ label, clients }) => (
          <tr key={label}>
            <th scope="row">{label}</th>
            <td>
              <span
                className="bar"
                style={{ width: `${(100 * clients) / most}%` }}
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

/** Counts how often numbers occur, in ranges of equal width if there are many. */
export function barsOf(numbers: readonly number[]): Bar[] {
  const least = numbers.reduce((a, b) => Math.min(a, b))
  const most = numbers.reduce((a, b) => Math.max(a, b))
  const width = Math.ceil((most - least + 1) / MAX_BARS)
  const bars = Array.from({ length: Math.floor((most - least) / width) + 1 }, (_, i): Bar => {
    const from = least + i * width
    const to = Math.min(most, from + width - 1)
    return {
      label: from === to ? formatCount(from) : `${formatCount(from)}–${formatCount(to)}`,
      clients: 0,
    }
  })
  for (const number of numbers) bars[Math.floor((number - least) / width)].clients++
  return bars
}
