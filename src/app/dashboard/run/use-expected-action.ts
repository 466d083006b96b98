/*
 * Decides which button the dashboard highlights as the thing that the user is expected to do next.
 */

import { useLayoutEffect } from 'react'
import { create } from 'zustand'
import { isActive } from '../../base/state.ts'
import { useInterruptedRun } from '../../lab/past-runs/interrupted.ts'
import { useLab } from '../../lab/store.ts'

/**
 * 'lesson': the lesson's panel has the primary button. 'wait': a run is training, and no button is
 * primary. 'continue': an interrupted run can be continued.
 */
type ExpectedAction = 'resume' | 'wait' | 'lesson' | 'continue' | 'suggested-run' | 'start'

const useSuggestionStore = create(() => ({ isShown: false }))

/** Returns what the user is expected to do next. Only the button for that is drawn as primary. */
export function useExpectedAction(): ExpectedAction {
  const hasInterruptedRun = useInterruptedRun(({ interrupted }) => interrupted !== null)
  const isSuggestionShown = useSuggestionStore(({ isShown }) => isShown)
  return useLab(({ run, lesson, runIdAtLastEdit }) => {
    // The form was edited while this run was on screen.
    const hasFormChanged = runIdAtLastEdit === run?.id
    if (run?.phase === 'paused') return 'resume'
    if (isActive(run)) return 'wait'
    if (lesson) return 'lesson'
    if (hasInterruptedRun) return 'continue'
    // Until the form changes, Start would only repeat the run on screen.
    return isSuggestionShown && !hasFormChanged ? 'suggested-run' : 'start'
  })
}

/** Tells `useExpectedAction` that the calling component has a button for a suggested run. */
export function useAnnounceSuggestion(isShown: boolean): void {
  useLayoutEffect(() => {
    useSuggestionStore.setState({ isShown })
    return () => useSuggestionStore.setState({ isShown: false })
  }, [isShown])
}
