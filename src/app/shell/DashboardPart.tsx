import type { ReactNode } from 'react'
import { useShallow } from 'zustand/react/shallow'
import { Part, type WayOn } from '../base/widgets/Part.tsx'
import { leaveReplay } from '../lab/past-runs/replay.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useLab } from '../lab/store.ts'

interface Props {
  name: string
  /**
   * the button beside the error message; while a recording is shown, the button leaves the
   * recording instead
   */
  way?: WayOn
  children: ReactNode
}

/**
 * A part of the dashboard. After an error, it is drawn again as soon as another run, recording,
 * view or lesson is shown.
 */
export function DashboardPart({ name, way, children }: Props) {
  const shows = useLab(
    useShallow(({ run, replay, view, lesson, screen }) => [
      run?.id,
      replay?.storedRun,
      view,
      lesson,
      screen,
    ]),
  )
  const replays = useLab((state) => state.replay !== null)
  return (
    <Part
      name={name}
      shows={shows}
      way={replays ? { label: pastRunTexts.replay.leave, go: leaveReplay } : way}
    >
      {children}
    </Part>
  )
}
