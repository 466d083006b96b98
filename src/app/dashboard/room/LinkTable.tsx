import { useState } from 'react'
import { formatBytes, formatNumber } from '../../base/format.ts'
import type { LinkBytes, ShownRun, ShownTab } from '../../base/state.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLab } from '../../lab/store.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { averageStepTimes } from '../../record/metrics/step-times.ts'

/**
 * Bytes to and from every other tab, even without a link in the topology: global averages and
 * evaluations need links between all.
 */
export function LinkTable() {
  const [open, setOpen] = useState(false)
  const anyLinks = useLab((state) => state.links.length > 0)
  const way = useLab(({ run, links, metrics }) => waySentence(run, links, metrics))
  if (!anyLinks) return null
  return (
    <details
      className="link-table dim small"
      open={open}
      onToggle={(event) => setOpen(event.currentTarget.open)}
    >
      <summary>{swarmTexts.links.title}</summary>
      {open && <Table />}
      {open && <p>{way}</p>}
    </details>
  )
}

function Table() {
  const links = useLab((state) => state.links)
  const tabs = useLab((state) => state.room.tabs)
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="scroll" tabIndex={0} aria-label={swarmTexts.links.title}>
      <table width="100%">
        <caption>{swarmTexts.links.caption}</caption>
        <thead>
          <tr>
            <td />
            {swarmTexts.links.columns.map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{byRank(links, tabs).map(rowsOf)}</tbody>
      </table>
    </section>
  )
}

interface NamedLink extends LinkBytes {
  name: string
}

function byRank(links: LinkBytes[], tabs: ShownTab[]): NamedLink[] {
  const inOrder = [...tabs].sort((a, b) => a.rank - b.rank)
  return inOrder.flatMap(({ id, name }) =>
    links.filter(({ peer }) => peer === id).map((link) => ({ ...link, name })),
  )
}

function rowsOf({ peer, name, sent, received }: NamedLink) {
  const ways = [
    { title: swarmTexts.links.to(name), bytes: sent },
    { title: swarmTexts.links.from(name), bytes: received },
  ]
  return ways.map(({ title, bytes: { payload, framing, control } }) => (
    <tr key={`${peer} ${title}`}>
      <th scope="row" className="cut" title={title}>
        {title}
      </th>
      <td>{formatBytes(payload)}</td>
      <td>{formatBytes(framing)}</td>
      <td>{formatBytes(control)}</td>
    </tr>
  ))
}

/** Number of recent steps over which waiting times are averaged. */
const WINDOW = 20

/** Direct links are not worth mentioning if they would save less than this at each step. */
const WORTH_SAVING_MS = 1

/**
 * Says how this tab's vectors travel, or how much time direct links would save. Null if no other
 * tab of the run is in the same browser, or if there is little to save.
 */
function waySentence(
  run: ShownRun | null,
  links: LinkBytes[],
  metrics: MetricsStore,
): string | null {
  const self =
    links.length > 0 &&
    run &&
    !run.simulation &&
    useLab.getState().room.tabs.find((tab) => tab.self)
  if (!self) return null
  const inRun = links.filter(({ peer }) => run.workers.some(({ id, lost }) => id === peer && !lost))
  const near = inRun.filter((link) => link.near).length
  if (near === 0) return null
  if (run.config.links === 'direct') return swarmTexts.ways.areDirect(near, inRun.length)
  // The worker that waits least is the slowest one. The others wait longer only for it to compute,
  // which direct links would not change.
  const waits = metrics
    .listWorkers()
    .map(
      (worker) =>
        averageStepTimes(worker, WINDOW)?.parts ?? { send: 0, wait: Number.POSITIVE_INFINITY },
    )
  const leastMs = Math.min(...waits.map(({ send, wait }) => send + wait))
  return Number.isFinite(leastMs) && leastMs >= WORTH_SAVING_MS
    ? swarmTexts.ways.couldBeDirect(near, inRun.length, formatNumber(leastMs))
    : null
}
