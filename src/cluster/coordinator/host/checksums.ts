/*
 * Each worker computes the partition and the initial weights from the seed. Workers that got
 * different ones would train nonsense together, so the host compares their checksums.
 */

import type { RunFacts } from '../plan.ts'
import type { Member } from './observation.ts'

type Checksums = RunFacts['checksums']

const SAME_COPY_ADVICE =
  'Give all workers the same files, or let them load the data set from the lab’s server.'

const getChecksums = (member?: Member) => member?.report?.facts?.checksums

/**
 * Whether two workers have the data set's examples in a different order. Releases before 0.4 do not
 * report that order.
 */
const haveDifferentDatasetCopies = (a?: Checksums, b?: Checksums) =>
  a?.datasetOrder !== undefined &&
  b?.datasetOrder !== undefined &&
  a.datasetOrder !== b.datasetOrder

/** Why a newcomer with these checksums cannot join a run; null if it can. */
export function explainMismatchWithRun(newcomer?: Checksums, run?: Checksums): string | null {
  if (haveDifferentDatasetCopies(newcomer, run))
    return `it has another copy of the data set. ${SAME_COPY_ADVICE}`
  const agrees = newcomer?.shards === run?.shards && newcomer?.weights === run?.weights
  return agrees ? null : 'it works out other shards or starting weights. Update its browser.'
}

/** Names the workers that differ from the others; null if all agree. */
export function explainMismatchAmong(members: Member[]): string | null {
  const reference = members.find((member) => getChecksums(member)?.datasetOrder !== undefined)
  const memberWithOtherCopy = members.find((member) =>
    haveDifferentDatasetCopies(getChecksums(member), getChecksums(reference)),
  )
  if (reference && memberWithOtherCopy)
    return `${memberWithOtherCopy.name} has another copy of the data set than ${reference.name}. ${SAME_COPY_ADVICE}`
  return (
    describeMinority(members, 'shards', 'shards') ??
    describeMinority(members, 'weights', 'starting weights')
  )
}

function describeMinority(members: Member[], field: keyof Checksums, label: string): string | null {
  const namesByChecksum = new Map<number | undefined, string[]>()
  for (const member of members) {
    const checksum = getChecksums(member)?.[field]
    const names = namesByChecksum.get(checksum) ?? []
    namesByChecksum.set(checksum, [...names, `${member.name} (${member.report?.browser})`])
  }
  const [majority, ...smallerGroups] = [...namesByChecksum.values()].sort(
    (a, b) => b.length - a.length,
  )
  const minority = smallerGroups.flat()
  if (minority.length === 0) return null
  const verb = minority.length === 1 ? 'works' : 'work'
  const others = majority.length === 1 ? majority[0] : 'the others'
  const browser = majority.length === 1 ? 'the older browser' : 'that browser'
  return `${minority.join(', ')} ${verb} out different ${label} than ${others}. Update ${browser}, reload its tab, then start again.`
}
