/*
 * Tells whoever has opened the link of a run in tabs how many tabs it needs, and offers to open
 * them, to simulate them, or to train in the tabs that are there.
 */

import { Button, Group } from '@mantine/core'
import { useLayoutEffect, useRef } from 'react'
import { logIgnored, type RunConfig } from '../../../engine/index.ts'
import { useActions } from '../../lab/actions-context.ts'
import { leaveStartPage } from '../../lab/page-actions.ts'
import { checkRunDraft, countTabWorkers } from '../../lab/run/check-run.ts'
import { findRequiredTabCount } from '../../lab/run/run-tabs.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { OpenTabButtons } from '../room/AddWorker.tsx'
import { useStartControl } from './use-start.ts'
import './required-tabs.css'

const texts = runTexts.requiredTabs

export function RequiredTabsBar() {
  const required = useLab(findRequiredTabCount)
  const present = useLab(countTabWorkers)
  return required !== null && present !== null && <Offer required={required} present={present} />
}

function Offer({ required, present }: { required: number; present: number }) {
  const actions = useActions()
  const draft = useLab((state) => state.draft)
  const { hasPermission } = useStartControl()
  const barRef = useRef<HTMLElement>(null)
  // The bar disappears when a run begins. The focus goes to the heading, after which come the run's
  // controls.
  useLayoutEffect(() => {
    const barElement = barRef.current
    return () => {
      if (barElement?.contains(document.activeElement))
        document.querySelector<HTMLElement>('.brand-name')?.focus()
    }
  }, [])
  const requiredConfig = checkRunDraft(draft, required).config
  const presentConfig = checkRunDraft(draft, present).config
  const start = (config: RunConfig, simulated: boolean) => {
    leaveStartPage()
    // If the run cannot start, the action has already shown the reason to the user.
    actions.start(config, simulated).catch(logIgnored('run', 'starting a run'))
  }
  return (
    <section ref={barRef} className="required-tabs" aria-label={texts.title}>
      <p role="status">{texts.status(required, present)}</p>
      <Group gap={6}>
        {present < required && <OpenTabButtons />}
        <Button
          variant={present === required ? 'default' : 'filled'}
          disabled={!requiredConfig}
          onClick={() => requiredConfig && start(requiredConfig, true)}
        >
          {texts.simulate(required)}
        </Button>
        <Button
          variant="default"
          disabled={!hasPermission || !presentConfig}
          onClick={() => presentConfig && start(presentConfig, false)}
        >
          {present === required ? texts.train(present) : texts.trainInstead(present)}
        </Button>
      </Group>
    </section>
  )
}
