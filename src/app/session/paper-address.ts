/*
 * Reads and writes the part of the URL that opens the page “Papers” at one paper, as in
 * `#paper=gmc`.
 */

import { describeAllowedNames } from '../../engine/index.ts'
import { type PaperId, paperIds } from '../base/papers.ts'
import { showPaper } from '../lab/page-actions.ts'
import { addToLog } from '../lab/store.ts'

const PARAMETER = 'paper'

const readParameter = (address: URL) => new URLSearchParams(address.hash.slice(1)).get(PARAMETER)

export const isPaperUrl = (address: URL): boolean => readParameter(address) !== null

/** Shows the paper that an address names, if it names one. */
export function showLinkedPaper(address: URL): void {
  const requestedId = readParameter(address)
  if (requestedId === null) return
  const paper = paperIds.find((id) => id === requestedId)
  if (!paper) {
    const quotedId = JSON.stringify(requestedId.slice(0, 60))
    addToLog(
      'warning',
      `${PARAMETER}: got ${quotedId}; ${describeAllowedNames(requestedId, paperIds)}`,
    )
  }
  showPaper(paper ?? paperIds[0])
}

/** Returns the address with this paper, or without any if it is null. */
export function setUrlPaper(address: URL, paper: PaperId | null): URL {
  const fragment = new URLSearchParams(address.hash.slice(1))
  if (!paper && !fragment.has(PARAMETER)) return address
  if (paper) fragment.set(PARAMETER, paper)
  else fragment.delete(PARAMETER)
  const url = new URL(address)
  url.hash = fragment.toString()
  return url
}
