import { Button, Tooltip } from '@mantine/core'
import { useLayoutEffect, useRef } from 'react'
import { logIgnored } from '../../../engine/index.ts'
import { isActive } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
import type { InterruptedRun } from '../../lab/action-types.ts'
import { useActions } from '../../lab/actions-context.ts'
import { logErrors } from '../../lab/log-errors.ts'
import { openTabsAndContinue, requestContinuation } from '../../lab/past-runs/continue-in-tabs.ts'
import { discardInterrupted, useInterrupted } from '../../lab/past-runs/interrupted.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { canReachOthers } from '../../lab/room/room-on-screen.ts'
import { addToLog, useLab } from '../../lab/store.ts'
import { freeTabs } from '../../record/cluster-view.ts'
import { useNextStep } from './use-next-step.ts'

/**
 * Offers to continue a run that ended with its page. The element is always there, because screen
 * readers only announce what changes inside it.
 */
export function InterruptedBar() {
  const interrupted = useInterrupted((state) => state.interrupted)
  const active = useLab(({ run }) => isActive(run))
  return <div role="status">{interrupted && !active && <Offer interrupted={interrupted} />}</div>
}

function Offer({ interrupted }: { interrupted: InterruptedRun }) {
  const { continueRun } = useActions()
  const { run, step, wasInTabs } = interrupted
  const texts = pastRunTexts.interrupted
  const tabCount = useLab(({ room }) => freeTabs(room).length)
  const isInRoom = useLab(({ room }) => canReachOthers && room.phase === 'open')
  const missingTabs = run.config.workers - tabCount
  const canContinueInTabs = wasInTabs && missingTabs === 0
  const canOpenTabs = wasInTabs && missingTabs > 0 && isInRoom
  const primary = useNextStep() === 'continue' ? 'filled' : 'default'
  const bar = useRef<HTMLElement>(null)
  // The button that was pressed goes away, and the focus would go with it.
  useLayoutEffect(() => {
    const { current } = bar
    return () => {
      if (current?.contains(document.activeElement))
        document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
    }
  }, [])
  const discard = async () => {
    await discardInterrupted(interrupted)
    addToLog('info', texts.discarded(run.name))
  }
  return (
    <section ref={bar} className="replay-bar" aria-label={texts.title}>
      <p className="replay-title">
        {texts.text(run.name, atStep(run.config, step), run.config.steps)}
        {wasInTabs && !canContinueInTabs && ` ${texts.needsTabs(run.config.workers, tabCount)}`}
        {canOpenTabs && missingTabs > 1 && ` ${texts.oneTabPerClick}`}
      </p>
      <div className="replay-buttons">
        {canContinueInTabs && (
          <Button
            size="compact-xs"
            variant={primary}
            onClick={() => logErrors(() => requestContinuation(interrupted))}
          >
            {texts.continue}
          </Button>
        )}
        {canOpenTabs && (
          <Button
            size="compact-xs"
            variant={primary}
            onClick={() => logErrors(() => openTabsAndContinue(interrupted, missingTabs))}
          >
            {texts.openTabs(missingTabs)}
          </Button>
        )}
        {/* A refusal is in the log. */}
        <Button
          size="compact-xs"
          variant={canContinueInTabs || canOpenTabs ? 'default' : primary}
          onClick={() => void continueRun(interrupted).catch(logIgnored('run', 'continuing a run'))}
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
