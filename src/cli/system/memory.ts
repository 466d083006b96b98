import { freemem, totalmem } from 'node:os'
import type { MachineMemory } from '../../cluster/index.ts'

/**
 * What Node says about the memory of this machine. `limit` is that of a container; without one, it
 * is 0 or larger than `total`.
 */
const readings = () => ({
  platform: process.platform,
  total: totalmem(),
  free: freemem(),
  limit: process.constrainedMemory(),
})

/**
 * The memory of this machine. On Macs and in Linux containers, Node counts memory as used that only
 * caches files (libuv#3897), and which programs get whenever they need it. There, all memory counts
 * as free.
 */
export function machineMemory({ platform, total, free, limit } = readings()): MachineMemory {
  if (limit > 0 && limit < total) return { total: limit, free: limit }
  return { total, free: platform === 'darwin' ? total : free }
}
