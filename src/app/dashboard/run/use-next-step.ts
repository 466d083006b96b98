import { isActive } from '../../base/state.ts'
import { useInterrupted } from '../../lab/past-runs/interrupted.ts'
import { useLab } from '../../lab/store.ts'

/** `lesson`: the lesson's panel has the primary button. `wait`: a run trains, and nothing is asked. */
type NextStep = 'resume' | 'wait' | 'lesson' | 'continue' | 'start'

/** What the user is expected to do next. Only the button for that is drawn as primary. */
export function useNextStep(): NextStep {
  const hasInterruptedRun = useInterrupted(({ interrupted }) => interrupted !== null)
  return useLab(({ run, lesson }) => {
    if (run?.phase === 'paused') return 'resume'
    if (isActive(run)) return 'wait'
    if (lesson) return 'lesson'
    return hasInterruptedRun ? 'continue' : 'start'
  })
}
