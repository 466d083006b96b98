import { Button, Group } from '@mantine/core'
import { PlayIcon } from 'lucide-react'
import { useMemo } from 'react'
import { logIgnored } from '../../../engine/index.ts'
import { without } from '../../../library/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { useActions } from '../../lab/actions-context.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { compareWithNext } from '../../lab/past-runs/compare.ts'
import { useKeptRuns } from '../../lab/past-runs/kept-runs.ts'
import { findOriginalRun, type NextRun, suggestNextRuns } from '../../lab/run/next-runs.ts'
import { listAvailableTabs } from '../../lab/run/own-tabs.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { useAnnounceSuggestion, useNextStep } from '../run/use-next-step.ts'

/** Each button starts a run. The finished one stays on the plots, as every earlier run does. */
export function NextRuns({ run }: { run: ShownRun }) {
  const { trainTogether } = useActions()
  const kept = useKeptRuns(({ runs }) => runs)
  const tabCount = useLab(({ room }) => listAvailableTabs(room).length)
  const original = useMemo(() => findOriginalRun(run, kept ?? []), [run, kept])
  const config = original?.config ?? run.config
  const nextRuns = useMemo(() => suggestNextRuns(config, run.config), [config, run.config])
  useAnnounceSuggestion(nextRuns.length > 0)
  const primaryRun = useNextStep() === 'suggested-run' ? nextRuns[0] : null
  if (nextRuns.length === 0) return null

  const wasSimulated = original?.simulated ?? run.simulation !== null
  // In a room, every tab is a worker. With another number of them, a control would differ in that too.
  const hasOtherTabCount = !wasSimulated && tabCount !== config.workers
  const start = ({ kind, draft }: NextRun) => {
    const simulated = wasSimulated || (kind === 'full' ? tabCount <= 1 : hasOtherTabCount)
    const { replay, metrics } = useLab.getState()
    if (replay) compareWithNext(run, metrics)
    setDraft(simulated ? draft : without(draft, 'workers'))
    // A refusal is already on the screen.
    trainTogether(simulated).catch(logIgnored('run', 'starting a run'))
  }
  const hasControls = nextRuns.some(({ kind }) => kind !== 'full')
  const notes = [
    original && runTexts.next.ofOriginal(original.name),
    hasControls && hasOtherTabCount && runTexts.next.simulatedControls(config.workers, tabCount),
  ].filter(Boolean)
  return (
    <Group role="group" className="next-runs" gap="2px 8px" aria-label={runTexts.next.label}>
      {nextRuns.map((next) => (
        <Button
          key={next.kind}
          size="compact-xs"
          variant={next === primaryRun ? 'filled' : 'light'}
          leftSection={<PlayIcon size={12} />}
          onClick={() => start(next)}
        >
          {runTexts.next[next.kind]}
        </Button>
      ))}
      {notes.length > 0 && <p className="dim small">{notes.join(' ')}</p>}
    </Group>
  )
}
