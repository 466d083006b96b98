import type { PeerId, Roster } from '../../../p2p/index.ts'
import type { WorkerReport } from '../plan.ts'

/**
 * Returns the members that hold up the run: others wait for them, directly or through others, but
 * they wait for nobody. Null if no member is overdue. The list is empty if members wait for each
 * other because messages were lost; then a new roster of the same members lets them begin their
 * round again. If even that did not help, it contains the one member that is most involved.
 */
export function findSilentMembers(
  { number, members }: Roster,
  reportOf: (id: PeerId) => WorkerReport | null,
): PeerId[] | null {
  const findStall = (id: PeerId) => {
    const stalled = reportOf(id)?.stalled
    return stalled?.roster === number ? stalled : null
  }
  const involved = new Set(members.filter((id) => findStall(id)?.overdue))
  if (involved.size === 0) return null
  // The loop also visits the members that it adds.
  for (const id of involved)
    for (const peer of findStall(id)?.peers ?? []) if (members.includes(peer)) involved.add(peer)
  // A member that has finished has sent everything that the others need.
  const silent = members.filter(
    (id) => involved.has(id) && !findStall(id) && !reportOf(id)?.finished,
  )
  if (
    silent.length > 0 ||
    ![...involved].some((id) => findStall(id)?.overdue && findStall(id)?.again)
  )
    return silent
  const countWaiters = (id: PeerId) =>
    members.filter((other) => findStall(other)?.peers.includes(id)).length
  const countInvolvement = (id: PeerId) =>
    countWaiters(id) && countWaiters(id) + (findStall(id)?.peers.length ?? 0)
  return [
    members.reduce((suspect, id) =>
      countInvolvement(id) >= countInvolvement(suspect) ? id : suspect,
    ),
  ]
}
