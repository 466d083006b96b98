import { expect, it } from 'vitest'
import { getMachineMemory } from '../system/memory.ts'

const GB = 1e9
/** What Node returns where there is no limit. */
const UNLIMITED = 2 ** 64

it('counts the file cache as free memory', () => {
  // A Mac with 16 GB: only 88 MB of its pages are empty.
  expect(
    getMachineMemory({ platform: 'darwin', total: 16 * GB, free: 0.088 * GB, limit: 0 }),
  ).toEqual({ total: 16 * GB, free: 16 * GB })
  // A container that may have 4 GB on a machine with 64 GB.
  expect(
    getMachineMemory({ platform: 'linux', total: 64 * GB, free: 50 * GB, limit: 4 * GB }),
  ).toEqual({ total: 4 * GB, free: 4 * GB })
})

it('uses the available memory that Linux and Windows report', () => {
  expect(
    getMachineMemory({ platform: 'linux', total: 64 * GB, free: 3 * GB, limit: UNLIMITED }),
  ).toEqual({ total: 64 * GB, free: 3 * GB })
  expect(getMachineMemory({ platform: 'win32', total: 16 * GB, free: 9 * GB, limit: 0 })).toEqual({
    total: 16 * GB,
    free: 9 * GB,
  })
})
