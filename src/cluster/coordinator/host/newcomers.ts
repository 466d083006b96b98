/*
 * The host's rules for tabs that join a run under way, or return to it after a reload. The host
 * first invites a tab, by listing it in `coming`. The tab prepares while the others train, and
 * enters the roster when it is ready.
 */

import { MAX_TABS } from '../../../p2p/index.ts'
import type { RunStatus } from '../plan.ts'
import { addWorker, findWorkerNumber, sortByRank } from '../workers.ts'
import { explainMismatchWithRun } from './checksums.ts'
import { formatNames, formatWorkerCount, type Observation, type Rule } from './observation.ts'
import { mergeClassCounts } from './preparing.ts'

export const admitNewcomers: Rule = (status, observation) => {
  const isEnding = observation.members.some(({ report }) => report?.finished)
  if (status.saving || isEnding) return null
  return (
    withdrawInvitations(status, observation) ??
    addReadyTabs(status, observation) ??
    inviteCandidate(status, observation)
  )
}

/** The invited tabs. A report counts only if it answers the current invitation. */
function listInvited(status: RunStatus, { reports }: Observation) {
  return status.coming.map(({ id, since }) => {
    const report = reports.get(id)
    const { name } = status.workers[findWorkerNumber(status, id)]
    return { id, name, report: report?.since === since ? report : null }
  })
}

const removeInvitations = ({ coming }: RunStatus, tabs: { id: string }[]) =>
  coming.filter(({ id }) => !tabs.some((tab) => tab.id === id))

const withdrawInvitations: Rule = (status, observation) => {
  const dropouts = listInvited(status, observation).filter(
    ({ id, report }) => !observation.presentTabs.has(id) || report?.failure,
  )
  return dropouts.length > 0 ? { coming: removeInvitations(status, dropouts) } : null
}

const addReadyTabs: Rule = (status, observation) => {
  const { roster, facts } = status
  const readyTabs = listInvited(status, observation).filter(({ report }) => report?.facts)
  if (readyTabs.length === 0) return null
  for (const tab of readyTabs) {
    const mismatch = explainMismatchWithRun(tab.report?.facts?.checksums, facts?.checksums)
    if (mismatch === null) continue
    return {
      coming: removeInvitations(status, [tab]),
      refused: [...status.refused, tab.id],
      message: `${tab.name} (${tab.report?.browser}) cannot take part: ${mismatch}`,
    }
  }
  const members = sortByRank(status, [...roster.members, ...readyTabs.map(({ id }) => id)])
  const verb = readyTabs.length === 1 ? 'trains' : 'train'
  return {
    roster: { number: roster.number + 1, members },
    coming: removeInvitations(status, readyTabs),
    facts: facts && { ...facts, shards: mergeClassCounts(status, readyTabs) },
    message: `${formatNames(readyTabs)} ${verb} from now on. The run goes on with ${formatWorkerCount(members.length)}.`,
  }
}

const inviteCandidate: Rule = (status, { candidates, reports, presentTabs }) => {
  const { roster, coming, refused } = status
  for (const tab of candidates) {
    const isInRun = roster.members.includes(tab.id) || coming.some(({ id }) => id === tab.id)
    const isUnfit = refused.includes(tab.id) || reports.get(tab.id)?.failure
    if (isInRun || isUnfit) continue
    const workers = addWorker(status, tab, presentTabs, MAX_TABS)
    if (!workers) continue
    return { workers, coming: [...coming, { id: tab.id, since: roster.number }] }
  }
  return null
}
