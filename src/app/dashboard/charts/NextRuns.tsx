/*
 * Suggests runs to start after one has finished: the full-length version of a short run, and
 * control runs that differ in one respect. If the finished run is itself such a control, the
 * suggestions are derived from the original run.
 */

import { Button, Group } from '@mantine/core'
import { PlayIcon } from 'lucide-react'
import { useMemo } from 'react'
import { logIgnored } from '../../../engine/index.ts'
import { removeDraftFields } from '../../../library/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { useActions } from '../../lab/actions-context.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { compareWithNext } from '../../lab/past-runs/compare.ts'
import { useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { findOriginalRun, type NextRun, suggestNextRuns } from '../../lab/run/next-runs.ts'
import { listAvailableTabs } from '../../lab/run/sibling-tabs.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { useAnnounceSuggestion, useExpectedAction } from '../run/use-expected-action.ts'

/** Each button starts a run. The finished run stays in the charts for comparison. */
export function NextRuns({ run }: { run: ShownRun }) {
  const { trainTogether } = useActions()
  const storedRuns = useStoredRuns(({ runs }) => runs)
  const tabCount = useLab(({ room }) => listAvailableTabs(room).length)
  const originalRun = useMemo(() => findOriginalRun(run, storedRuns ?? []), [run, storedRuns])
  const config = originalRun?.config ?? run.config
  const nextRuns = useMemo(() => suggestNextRuns(config, run.config), [config, run.config])
  useAnnounceSuggestion(nextRuns.length > 0)
  const highlightedRun = useExpectedAction() === 'suggested-run' ? nextRuns[0] : null
  if (nextRuns.length === 0) return null

  const wasSimulated = originalRun?.simulated ?? run.simulation !== null
  // Every tab is one worker. With another number of tabs, a control run would differ in that too,
  // so it is simulated instead.
  const hasOtherTabCount = !wasSimulated && tabCount !== config.workers
  const startRun = ({ kind, draft }: NextRun) => {
    const lacksTabs = kind === 'full' ? tabCount <= 1 : hasOtherTabCount
    const simulated = wasSimulated || lacksTabs
    const { replay, metrics } = useLab.getState()
    // A live run is kept for comparison automatically, but a replayed one is not.
    if (replay) compareWithNext(run, metrics)
    setDraft(simulated ? draft : removeDraftFields(draft, 'workers'))
    // If the run cannot start, the action has already shown the reason to the user.
    trainTogether(simulated).catch(logIgnored('run', 'starting a run'))
  }
  const hasControlRuns = nextRuns.some(({ kind }) => kind !== 'full')
  const notes = [
    originalRun && runTexts.next.basedOn(originalRun.name),
    hasControlRuns && hasOtherTabCount && runTexts.next.simulatedControls(config.workers, tabCount),
  ].filter(Boolean)
  return (
    <Group role="group" className="next-runs" gap="2px 8px" aria-label={runTexts.next.label}>
      {nextRuns.map((nextRun) => (
        <Button
          key={nextRun.kind}
          size="compact-xs"
          variant={nextRun === highlightedRun ? 'filled' : 'light'}
          leftSection={<PlayIcon size={12} />}
          onClick={() => startRun(nextRun)}
        >
          {runTexts.next[nextRun.kind]}
        </Button>
      ))}
      {notes.length > 0 && <p className="dim small">{notes.join(' ')}</p>}
    </Group>
  )
}
