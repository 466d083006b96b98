/*
 * Offers to continue, from its checkpoint, a run that was interrupted because its page was closed.
 * A run of several tabs can continue in as many tabs, or with simulated workers.
 */

import { Button, Tooltip } from '@mantine/core'
import { useLayoutEffect, useRef } from 'react'
import { logIgnored } from '../../../engine/index.ts'
import { isActive } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import type { InterruptedRun } from '../../lab/action-types.ts'
import { useActions } from '../../lab/actions-context.ts'
import { logErrors } from '../../lab/log-errors.ts'
import { openTabsAndContinue, requestContinuation } from '../../lab/past-runs/continue-in-tabs.ts'
import { discardInterrupted, useInterruptedRun } from '../../lab/past-runs/interrupted.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { hasWebRtc } from '../../lab/room/room-on-screen.ts'
import { addToLog, useLab } from '../../lab/store.ts'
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
  const { run, step, wasInTabs } = interruptedRun
  const texts = pastRunTexts.interrupted
  const freeTabCount = useLab(({ room }) => listFreeTabs(room).length)
  const isInRoom = useLab(({ room }) => hasWebRtc && room.phase === 'open')
  const missingTabCount = run.config.workers - freeTabCount
  const canContinueInTabs = wasInTabs && missingTabCount === 0
  const canOpenTabs = wasInTabs && missingTabCount > 0 && isInRoom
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
  const discard = async () => {
    await discardInterrupted(interruptedRun)
    addToLog('info', texts.discarded(run.name))
  }
  return (
    <section ref={barRef} className="replay-bar" aria-label={texts.title}>
      <p className="replay-title">
        {texts.text(run.name, formatStep(run.config, step), run.config.steps)}
        {wasInTabs && !canContinueInTabs && ` ${texts.needsTabs(run.config.workers, freeTabCount)}`}
        {canOpenTabs && missingTabCount > 1 && ` ${texts.oneTabPerClick}`}
      </p>
      <div className="replay-buttons">
        {canContinueInTabs && (
          <Button
            size="compact-xs"
            variant={primaryVariant}
            onClick={() => logErrors(() => requestContinuation(interruptedRun))}
          >
            {texts.continue}
          </Button>
        )}
        {canOpenTabs && (
          <Button
            size="compact-xs"
            variant={primaryVariant}
            onClick={() => logErrors(() => openTabsAndContinue(interruptedRun, missingTabCount))}
          >
            {texts.openTabs(missingTabCount)}
          </Button>
        )}
        {/* If continuing fails, the reason is already in the user's log. */}
        <Button
          size="compact-xs"
          variant={canContinueInTabs || canOpenTabs ? 'default' : primaryVariant}
          onClick={() =>
            void continueRun(interruptedRun).catch(logIgnored('run', 'continuing a run'))
          }
        >
          {wasInTabs ? texts.continueSimulated : texts.continue}
        </Button>
        <Tooltip label={texts.discardHint}>
          <Button size="compact-xs" variant="default" onClick={() => void discard()}>
            {texts.discard}
          </Button>
        </Tooltip>
      </div>
    </section>
  )
}
