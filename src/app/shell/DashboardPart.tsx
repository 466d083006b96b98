import type { ReactNode } from 'react'
import { useShallow } from 'zustand/react/shallow'
import { type RecoveryAction, SectionBoundary } from '../base/widgets/SectionBoundary.tsx'
import { leaveReplay } from '../lab/past-runs/replay.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useLab } from '../lab/store.ts'

interface Props {
  name: string
  /**
   * the button beside the error message; while a recording is shown, the button leaves the
   * recording instead
   */
  recovery?: RecoveryAction
  children: ReactNode
}

/**
 * An error boundary for a section of the dashboard. After an error, the section is rendered again
 * as soon as another run, recording, view or lesson is shown.
 */
export function DashboardPart({ name, recovery, children }: Props) {
  const resetKeys = useLab(
    useShallow(({ run, replay, view, lesson, screen }) => [
      run?.id,
      replay?.storedRun,
      view,
      lesson,
      screen,
    ]),
  )
  const isReplaying = useLab((state) => state.replay !== null)
  return (
    <SectionBoundary
      name={name}
      resetKeys={resetKeys}
      recovery={isReplaying ? { label: pastRunTexts.replay.leave, onClick: leaveReplay } : recovery}
    >
      {children}
    </SectionBoundary>
  )
}
