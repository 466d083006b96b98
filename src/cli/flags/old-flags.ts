/* Says what to write instead of a flag that has been renamed or removed. */

import { explainOldName } from '../../engine/index.ts'
import { toFlag } from '../../library/index.ts'

/** Flags that are no settings. The names of those are in the engine. */
const renamedFlags: ReadonlyMap<string, string> = new Map([
  ['--defences', '--aggregators'],
  ['--methods', '--algorithms'],
  ['--most-seeds', '--max-seeds'],
  ['--no-photo-network', '--no-backbone'],
])

/** Rewords commander's error about an unknown option if that is an old flag, and else returns null. */
export function explainOldFlag(error: string): string | null {
  const [, flag] = /^error: unknown option '(--[a-z-]+)/.exec(error) ?? []
  if (!flag) return null
  const name = flag.slice('--'.length).replace(/-(.)/g, (_, letter) => letter.toUpperCase())
  const advice = renamedFlags.has(flag)
    ? `has been renamed; write ${renamedFlags.get(flag)}`
    : explainOldName(name, toFlag)
  return advice ? `error: ${flag} ${advice}\n` : null
}
