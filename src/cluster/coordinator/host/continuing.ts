/*
 * The host's rules for a stored run that goes on under its own id. No state travels: each worker
 * takes its own from its device. If all are there, the run goes on exactly. Otherwise the workers
 * settle on the stored model, as they do whenever one comes or goes (engine/trainer/membership.ts).
 */

import { getProgressUnit } from '../../../engine/index.ts'
import type { PeerId } from '../../../p2p/index.ts'
import type { About, Continuation, RunStatus } from '../plan.ts'
import { formatWorkerCount, type Member, type StatusChange } from './observation.ts'

interface Tab {
  id: PeerId
  name: string
  about: About
}

/** Tabs for which the checkpoint has no worker join once the run is under way. */
export function assignWorkers(
  continuation: Continuation,
  tabs: readonly Tab[],
  requesterBrowser: string | null,
): Pick<RunStatus, 'workers' | 'roster' | 'continued'> {
  const { run, step, members, stored } = continuation
  const isStoredWith = ({ about }: Tab, worker: number) =>
    stored.includes(worker) === (about.browser === requesterBrowser)
  const wasWorker = ({ id, about: { before } }: Tab, worker: number) =>
    continuation.workers[worker].id === id || (before?.run === run && before.worker === worker)

  const tabByWorker = new Map<number, Tab>()
  const unassignedTabs = new Set(tabs)
  for (const fits of [wasWorker, isStoredWith, () => true])
    for (const worker of continuation.workers.keys()) {
      if (!members.includes(worker) || tabByWorker.has(worker)) continue
      const tab = [...unassignedTabs].find((tab) => fits(tab, worker))
      if (!tab) continue
      tabByWorker.set(worker, tab)
      unassignedTabs.delete(tab)
    }
  const workers = continuation.workers.map(({ name }, worker) => {
    const tab = tabByWorker.get(worker)
    return tab ? { id: tab.id, name: tab.name } : { id: `absent-${worker}`, name }
  })
  const number = continuation.roster + 1
  const memberIds = workers.filter((_, worker) => tabByWorker.has(worker)).map(({ id }) => id)
  return { workers, roster: { number, members: memberIds }, continued: { step, roster: number } }
}

/** Says how a continued run goes on, once all its workers have looked for their states. */
export function chooseContinuation(
  { config, roster, continued }: RunStatus,
  members: readonly Member[],
): StatusChange {
  if (!continued || members.every(({ report }) => report?.restored === 'exactly')) return {}
  const position = `${getProgressUnit(config)} ${continued.step}`
  if (!members.some(({ report }) => report?.restored))
    return {
      phase: 'failed',
      message: `No tab that would train has the model of ${position}. Continue in a browser that has trained this run, with the same data.`,
    }
  return {
    roster: { ...roster, number: roster.number + 1 },
    message: `The run goes on from the model of ${position} with ${formatWorkerCount(members.length)}, because not all its workers’ states are here.`,
  }
}
