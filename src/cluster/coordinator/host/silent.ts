import type { PeerId, Roster } from '../../../p2p/index.ts'
import type { WorkerReport } from '../plan.ts'

/**
 * Returns the *silent* members of the roster (the workers that train now): others wait for them,
 * directly or through others, but they wait for nobody. A waiting worker reports a *stall*, with
 * the `peers` that it waits for.
 *
 * - Null: no stall is overdue.
 * - Empty: members wait for each other, because messages were lost. A new roster of the same
 *   members lets them begin their round again.
 * - If that has been tried and did not help, the list has the member that is involved in most
 *   waits.
 */
export function findSilentMembers(
  { number: rosterNumber, members }: Roster,
  getReport: (id: PeerId) => WorkerReport | null,
): PeerId[] | null {
  const findStall = (id: PeerId) => {
    const stall = getReport(id)?.stalled
    return stall?.roster === rosterNumber ? stall : null
  }
  const involvedIds = new Set(members.filter((id) => findStall(id)?.overdue))
  if (involvedIds.size === 0) return null
  // The loop also visits the members that it adds.
  for (const id of involvedIds)
    for (const peer of findStall(id)?.peers ?? []) if (members.includes(peer)) involvedIds.add(peer)
  // A member that has finished has sent everything that the others need.
  const silentIds = members.filter(
    (id) => involvedIds.has(id) && !findStall(id) && !getReport(id)?.finished,
  )
  if (silentIds.length > 0) return silentIds
  // `again` means that the previous wait was overdue too, and that no round has ended since.
  const hasRetryFailed = [...involvedIds].some(
    (id) => findStall(id)?.overdue && findStall(id)?.again,
  )
  if (!hasRetryFailed) return []
  const countWaiters = (id: PeerId) =>
    members.filter((other) => findStall(other)?.peers.includes(id)).length
  const countInvolvement = (id: PeerId) => {
    const waiterCount = countWaiters(id)
    // A member for which nobody waits cannot be the cause.
    if (waiterCount === 0) return 0
    return waiterCount + (findStall(id)?.peers.length ?? 0)
  }
  return [
    members.reduce((suspect, id) =>
      countInvolvement(id) >= countInvolvement(suspect) ? id : suspect,
    ),
  ]
}
