import { freemem, totalmem } from 'node:os'
import type { MachineMemory } from '../../cluster/index.ts'

/**
 * Returns what Node reports about this machine's memory, in bytes. `limit` is that of a container;
 * without one, it is 0 or larger than `total`.
 */
const readMemoryStatistics = () => ({
  platform: process.platform,
  total: totalmem(),
  free: freemem(),
  limit: process.constrainedMemory(),
})

/**
 * Returns the memory of this machine. On Macs and in Linux containers, Node counts the file cache
 * as used (libuv#3897), although programs get it whenever they need it. There, all memory counts as
 * free.
 */
export function getMachineMemory(
  { platform, total, free, limit } = readMemoryStatistics(),
): MachineMemory {
  if (limit > 0 && limit < total) return { total: limit, free: limit }
  return { total, free: platform === 'darwin' ? total : free }
}
