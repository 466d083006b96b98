/*
 * Offers to continue, from its checkpoint, a run that was stopped or whose pages were closed. A run
 * of several tabs can continue in as many tabs, in those that are there, or with simulated workers.
 */

import { Button, Tooltip } from '@mantine/core'
import { useLayoutEffect, useRef } from 'react'
import { findUserData, logIgnored } from '../../../engine/index.ts'
import { isActive } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import type { InterruptedRun } from '../../lab/action-types.ts'
import { useActions } from '../../lab/actions-context.ts'
import { logErrors } from '../../lab/log-errors.ts'
import { openMissingTabs } from '../../lab/past-runs/continue-in-tabs.ts'
import {
  canSimulate,
  dismissInterrupted,
  useInterruptedRun,
} from '../../lab/past-runs/interrupted.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { hasWebRtc } from '../../lab/room/room-on-screen.ts'
import { useLab } from '../../lab/store.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import { useExpectedAction } from './use-expected-action.ts'

/**
 * Always renders its status element, because screen readers announce only changes inside an
 * existing one.
 */
export function InterruptedBar() {
  const interruptedRun = useInterruptedRun((state) => state.interrupted)
  const isRunActive = useLab(({ run }) => isActive(run))
  return (
    <div role="status">
      {interruptedRun && !isRunActive && <ContinueOffer interruptedRun={interruptedRun} />}
    </div>
  )
}

function ContinueOffer({ interruptedRun }: { interruptedRun: InterruptedRun }) {
  const { continueRun } = useActions()
  const { run, step, wasInTabs, stored } = interruptedRun
  const texts = pastRunTexts.interrupted
  const freeTabCount = useLab(({ room }) => listFreeTabs(room).length)
  const isInRoom = useLab(({ room }) => hasWebRtc && room.phase === 'open')
  // New tabs would lack the user's own data.
  const canOpenTabs = wasInTabs && isInRoom && !findUserData(run.config)
  const missingTabCount = canOpenTabs ? stored.length - freeTabCount : 0
  const primaryVariant = useExpectedAction() === 'continue' ? 'filled' : 'default'
  const barRef = useRef<HTMLElement>(null)
  // When this bar disappears with the focus in it, move the focus to the selected tab of the views.
  useLayoutEffect(() => {
    const barElement = barRef.current
    return () => {
      if (barElement?.contains(document.activeElement))
        document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
    }
  }, [])
  // If continuing fails, the reason is already in the user's log.
  const goOn = (simulated?: boolean) =>
    continueRun(interruptedRun, simulated).catch(logIgnored('run', 'continuing a run'))
  const openTabsAndGoOn = async () => {
    if (await openMissingTabs(stored.length)) await goOn()
  }
  const buttons = [
    missingTabCount > 0 && { label: texts.openTabs(missingTabCount), onClick: openTabsAndGoOn },
    (isInRoom || !wasInTabs) && { label: texts.continue, onClick: () => goOn() },
    wasInTabs &&
      canSimulate(interruptedRun) && { label: texts.continueSimulated, onClick: () => goOn(true) },
  ].filter((button) => button !== false)
  return (
    <section ref={barRef} className="replay-bar" aria-label={texts.title}>
      <p className="replay-title">
        {texts.text(run.name, formatStep(run.config, step), run.config.steps)}
        {missingTabCount > 0 && ` ${texts.hadTabs(stored.length, freeTabCount)}`}
        {missingTabCount > 1 && ` ${texts.oneTabPerClick}`}
      </p>
      <div className="replay-buttons">
        {buttons.map(({ label, onClick }, index) => (
          <Button
            key={label}
            size="compact-xs"
            variant={index === 0 ? primaryVariant : 'default'}
            onClick={() => void onClick()}
          >
            {label}
          </Button>
        ))}
        <Tooltip label={texts.dismissHint}>
          <Button
            size="compact-xs"
            variant="default"
            onClick={() => logErrors(() => dismissInterrupted(interruptedRun))}
          >
            {texts.dismiss}
          </Button>
        </Tooltip>
      </div>
    </section>
  )
}
