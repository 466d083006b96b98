import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { userData } from '../../../setup/places.mjs'
import type { ChargeStore } from '../../cluster/index.ts'

/** Keeps the spent privacy budgets of `lab worker` and `join` in one file, with a line for each. */
export function openChargeFile(file = path.join(userData, 'privacy-budgets.jsonl')): ChargeStore {
  return {
    list: () => (existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []),
    add(entry) {
      mkdirSync(path.dirname(file), { recursive: true })
      // The line break comes first, so that a line that was cut off cannot spoil the next one.
      appendFileSync(file, `\n${entry}`, { mode: 0o600, flush: true })
    },
  }
}
