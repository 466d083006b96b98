/* The page “Papers” in the address: `#paper=gmc`. */

import { allowedNames } from '../../engine/index.ts'
import { type PaperId, paperIds } from '../base/papers.ts'
import { showPaper } from '../lab/page-actions.ts'
import { addToLog } from '../lab/store.ts'

const PARAMETER = 'paper'

const readParameter = (address: URL) => new URLSearchParams(address.hash.slice(1)).get(PARAMETER)

export const namesPaper = (address: URL): boolean => readParameter(address) !== null

/** Shows the paper that an address names, if it names one. */
export function showLinkedPaper(address: URL): void {
  const named = readParameter(address)
  if (named === null) return
  const paper = paperIds.find((id) => id === named)
  if (!paper) {
    const got = JSON.stringify(named.slice(0, 60))
    addToLog('warning', `${PARAMETER}: got ${got}; ${allowedNames(named, paperIds)}`)
  }
  showPaper(paper ?? paperIds[0])
}

/** Returns the address with this paper, or without any if it is null. */
export function withPaper(address: URL, paper: PaperId | null): URL {
  const fragment = new URLSearchParams(address.hash.slice(1))
  if (!paper && !fragment.has(PARAMETER)) return address
  if (paper) fragment.set(PARAMETER, paper)
  else fragment.delete(PARAMETER)
  const url = new URL(address)
  url.hash = fragment.toString()
  return url
}
