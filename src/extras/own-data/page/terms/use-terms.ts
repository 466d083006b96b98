import { useSyncExternalStore } from 'react'
import { useActions } from '../../../../app/api/lab.ts'

/** Returns the terms of this tab's data, and renders again when they change. */
export function useOwnTerms() {
  const { terms } = useActions().tab.coordinator
  useSyncExternalStore(terms.subscribe, terms.getState)
  return terms
}
