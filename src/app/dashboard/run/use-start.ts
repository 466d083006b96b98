import { useMemo } from 'react'
import { logIgnored } from '../../../engine/index.ts'
import { isActive, isLockedByOtherTab } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useActions } from '../../lab/actions-context.ts'
import { checkRunDraft, countTabWorkers } from '../../lab/run/check-run.ts'
import { explainTabMismatch } from '../../lab/run/run-tabs.ts'
import { type LabState, useLab } from '../../lab/store.ts'

interface StartControl {
  /** Whether this tab may control runs. */
  hasPermission: boolean
  /** Starts a run with the form's settings; null while that is impossible. */
  start: (() => void) | null
  /** Says why a run cannot start; empty if it can. */
  hint: string
}

/** Returns the state and the action of the Start button. */
export function useStartControl(): StartControl {
  const actions = useActions()
  const isRunActive = useLab(({ run }) => isActive(run))
  const denialReason = useLab(explainWhyNotPermitted)
  const tabMismatch = useLab(explainTabMismatch)
  const formValues = useLab(({ draft }) => draft)
  const simulated = useLab((state) => state.simulated)
  const workerCount = useLab(countTabWorkers)
  const { config, choices } = useMemo(
    () => checkRunDraft(formValues, workerCount),
    [formValues, workerCount],
  )

  if (denialReason) return { hasPermission: false, start: null, hint: denialReason }
  if (tabMismatch) return { hasPermission: true, start: null, hint: tabMismatch }
  if (!config) return { hasPermission: true, start: null, hint: headerTexts.controls.invalidHint }
  // If the host refuses, the action has already shown its reason.
  const start = () =>
    void actions.start(config, simulated, choices).catch(logIgnored('run', 'starting a run'))
  return { hasPermission: true, start: isRunActive ? null : start, hint: '' }
}

/** Says why this tab may not control runs. Returns null if it may. */
function explainWhyNotPermitted({ run, room, simulated }: LabState): string | null {
  // A simulation concerns only this tab, so the room cannot forbid it.
  const isSimulation = isActive(run) ? run.simulation !== null : simulated
  if (isSimulation) return null
  if (room.phase === 'removed') return pageTexts.removed.hint
  // 'offline' means that only the signaling server is lost. The tabs are still connected.
  const isInRoom = room.phase === 'open' || room.phase === 'offline'
  if (!isInRoom) return headerTexts.controls.closedHint
  return isLockedByOtherTab(room) ? headerTexts.controls.lockedHint : null
}
