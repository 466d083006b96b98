/*
 * A collapsible table of the bytes that this tab has exchanged with each other tab. A note below it
 * says whether vectors go directly between the tabs of this browser, or what that would save.
 */

import { useState } from 'react'
import { formatBytes, formatNumber } from '../../base/format.ts'
import type { LinkBytes, ShownRun, ShownTab } from '../../base/state.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLab } from '../../lab/store.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { averageStepTimes } from '../../record/metrics/step-times.ts'

/**
 * Lists all other tabs, not only the neighbors in the topology, because global averages and
 * evaluations need links between all of them.
 */
export function LinkTable() {
  const [isOpen, setIsOpen] = useState(false)
  const hasLinks = useLab((state) => state.links.length > 0)
  const directLinksNote = useLab(({ run, links, metrics }) =>
    describeDirectLinks(run, links, metrics),
  )
  if (!hasLinks) return null
  return (
    <details
      className="link-table dim small"
      open={isOpen}
      onToggle={(event) => setIsOpen(event.currentTarget.open)}
    >
      <summary>{swarmTexts.links.title}</summary>
      {isOpen && <TrafficTable />}
      {isOpen && <p>{directLinksNote}</p>}
    </details>
  )
}

function TrafficTable() {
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
        <tbody>{nameAndSortLinks(links, tabs).map(renderLinkRows)}</tbody>
      </table>
    </section>
  )
}

interface NamedLink extends LinkBytes {
  name: string
}

function nameAndSortLinks(links: LinkBytes[], tabs: ShownTab[]): NamedLink[] {
  const sortedTabs = [...tabs].sort((a, b) => a.rank - b.rank)
  return sortedTabs.flatMap(({ id, name }) =>
    links.filter(({ peer }) => peer === id).map((link) => ({ ...link, name })),
  )
}

function renderLinkRows({ peer, name, sent, received }: NamedLink) {
  const directions = [
    { title: swarmTexts.links.to(name), bytes: sent },
    { title: swarmTexts.links.from(name), bytes: received },
  ]
  return directions.map(({ title, bytes: { payload, framing, control } }) => (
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
const RECENT_STEP_COUNT = 20

/** Direct links are not worth mentioning if they would save less than this at each step. */
const MIN_SAVING_MS = 1

/**
 * Says how this tab's vectors travel, or how much time direct links would save. Null if no other
 * tab of the run is in the same browser, or if there is little to save.
 */
function describeDirectLinks(
  run: ShownRun | null,
  links: LinkBytes[],
  metrics: MetricsStore,
): string | null {
  if (links.length === 0 || !run || run.simulation) return null
  if (!useLab.getState().room.tabs.some((tab) => tab.self)) return null
  const runLinks = links.filter(({ peer }) =>
    run.workers.some(({ id, lost }) => id === peer && !lost),
  )
  const sameBrowserCount = runLinks.filter((link) => link.isInSameBrowserRun).length
  if (sameBrowserCount === 0) return null
  if (run.config.links === 'direct')
    return swarmTexts.transport.areDirect(sameBrowserCount, runLinks.length)
  // The saving is estimated by the shortest wait of any worker. That worker is the slowest, so it
  // waits only for the network. The others also wait for it to compute, which direct links would
  // not change.
  const waitsMs = metrics.listWorkers().flatMap((worker) => {
    const stepTimes = averageStepTimes(worker, RECENT_STEP_COUNT)
    return stepTimes ? [stepTimes.parts.send + stepTimes.parts.wait] : []
  })
  const minWaitMs = Math.min(...waitsMs)
  return Number.isFinite(minWaitMs) && minWaitMs >= MIN_SAVING_MS
    ? swarmTexts.transport.couldBeDirect(sameBrowserCount, runLinks.length, formatNumber(minWaitMs))
    : null
}
