import { createContext, useContext } from 'react'
import type { LabActions } from './action-types.ts'

const ActionsContext = createContext<LabActions | null>(null)
export const ActionsProvider = ActionsContext.Provider

export function useActions(): LabActions {
  const actions = useContext(ActionsContext)
  if (!actions) throw new Error('useActions outside of ActionsProvider')
  return actions
}
