/*
 * The spent privacy budgets of a device. A budget belongs to the content of the data, so each charge
 * names a sample of the examples that it was for, by their hashes. Data has spent every charge with
 * which it shares an example: it keeps its budget when rows are added, removed or reordered, and
 * other data has its own. The hashes never leave the device.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { z } from 'zod'
import { logIgnored, sum } from '../../engine/index.ts'

/** A hash of each example's content. */
export type ExampleIds = ReadonlySet<number>

/** Entries are only ever added, because several tabs or processes are charged at the same moment. */
export interface ChargeStore {
  list(): string[]
  add(entry: string): void
}

/** Data that has kept a twentieth of the examples is recognized 998 times in 1,000. */
const SAMPLE_SIZE = 128

const chargeSchema = z.object({ rho: z.number().min(0), examples: z.array(z.number()) })

export class BudgetLedger {
  /** Terms are read at every change of the room, and charges are rare. */
  private readonly cache = new WeakMap<ExampleIds, { entryCount: number; rho: number }>()

  constructor(private readonly store: ChargeStore) {}

  /** @param getIds is called only if this device has ever been charged */
  findSpentRho(getIds: () => ExampleIds): number {
    const entries = this.store.list()
    if (entries.length === 0) return 0
    const ids = getIds()
    const cached = this.cache.get(ids)
    if (cached?.entryCount === entries.length) return cached.rho
    const charges = entries.flatMap(parseCharge)
    const rho = sum(
      charges.map(({ rho, examples }) => (examples.some((id) => ids.has(id)) ? rho : 0)),
    )
    this.cache.set(ids, { entryCount: entries.length, rho })
    return rho
  }

  charge(ids: ExampleIds, rho: number): void {
    // The smallest hashes are a uniform sample (MinHash).
    const examples = [...Float64Array.from(ids).sort().subarray(0, SAMPLE_SIZE)]
    this.store.add(JSON.stringify({ rho, examples }))
  }
}

/** An entry that was cut off is skipped: what it was to pay for has not been sent. */
function parseCharge(entry: string): z.output<typeof chargeSchema>[] {
  try {
    return [chargeSchema.parse(JSON.parse(entry))]
  } catch {
    return []
  }
}

export function createMemoryChargeStore(): ChargeStore {
  const entries: string[] = []
  return { list: () => entries, add: (entry) => void entries.push(entry) }
}

const KEY_PREFIX = 'tabswarm-charge '

/** Keeps each charge under its own key of `localStorage`, or in memory if site data is blocked. */
export function openBrowserChargeStore(): ChargeStore {
  const unstored = createMemoryChargeStore()
  return {
    list() {
      try {
        const keys = Object.keys(localStorage).filter((key) => key.startsWith(KEY_PREFIX))
        return [...keys.flatMap((key) => localStorage.getItem(key) ?? []), ...unstored.list()]
      } catch {
        return unstored.list()
      }
    },
    add(entry) {
      try {
        localStorage.setItem(KEY_PREFIX + bytesToHex(randomBytes(8)), entry)
      } catch (error) {
        logIgnored('storage', 'storing a spent privacy budget')(error)
        unstored.add(entry)
      }
    },
  }
}
