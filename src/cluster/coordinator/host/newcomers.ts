/*
 * The host's rules for tabs that join a run under way, or return to it after a reload. The host
 * first *invites* a tab, by listing it in `status.coming`. The tab prepares while the others train,
 * and reports the `facts` of its data and model when it is ready. It then enters the *roster*, the
 * numbered list of the workers that train now.
 */

import { MAX_TABS } from '../../../p2p/index.ts'
import type { RunStatus } from '../plan.ts'
import { addWorker, findWorkerNumber, sortByRank } from '../workers.ts'
import { explainMismatchWithRun } from './checksums.ts'
import { formatNames, formatWorkerCount, type Observation, type Rule } from './observation.ts'
import { mergeClassCounts } from './preparing.ts'

export const admitNewcomers: Rule = (status, observation) => {
  const isRunEnding = observation.members.some(({ report }) => report?.finished)
  if (status.saving || isRunEnding) return null
  return (
    withdrawInvitations(status, observation) ??
    addReadyTabs(status, observation) ??
    inviteCandidate(status, observation)
  )
}

/**
 * Lists the invited tabs. An invitation and a report both name a roster's number in their key
 * "since". The report counts only if the numbers match, since it may answer an earlier invitation.
 */
function listInvited(status: RunStatus, { reports }: Observation) {
  return status.coming.map(({ id, since: invitedInRoster }) => {
    const report = reports.get(id)
    const { name } = status.workers[findWorkerNumber(status, id)]
    return { id, name, report: report?.since === invitedInRoster ? report : null }
  })
}

const removeInvitations = ({ coming: invitations }: RunStatus, tabs: { id: string }[]) =>
  invitations.filter(({ id }) => !tabs.some((tab) => tab.id === id))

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
  const { roster, coming: invitations, refused: refusedIds } = status
  for (const tab of candidates) {
    const isInRun = roster.members.includes(tab.id) || invitations.some(({ id }) => id === tab.id)
    const isUnfit = refusedIds.includes(tab.id) || reports.get(tab.id)?.failure
    if (isInRun || isUnfit) continue
    const workers = addWorker(status, tab, presentTabs, MAX_TABS)
    if (!workers) continue
    return { workers, coming: [...invitations, { id: tab.id, since: roster.number }] }
  }
  return null
}
