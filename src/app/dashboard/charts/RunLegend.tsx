import { Group } from '@mantine/core'
import { useMemo } from 'react'
import type { Task } from '../../../engine/index.ts'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { endComparison, endComparisons } from '../../lab/past-runs/compare.ts'
import { useKeptRuns } from '../../lab/past-runs/kept-runs.ts'
import { useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { type ComparedRuns, nameComparedRuns } from '../../record/past-runs/earlier-runs.ts'
import { RunSample } from '../../record/past-runs/RunSample.tsx'

/** The run on screen, and the earlier runs that have the same charts. */
export function useComparedRuns(task: Task): ComparedRuns {
  const earlier = useLab((state) => state.earlier)
  const id = useLab((state) => state.run?.id)
  const config = useLab((state) => state.run?.config)
  const kept = useKeptRuns(({ runs }) => runs)
  return useMemo(
    () => nameComparedRuns(earlier, id !== undefined && config ? { id, config } : null, task, kept),
    [earlier, id, config, task, kept],
  )
}

/** Names the line of each compared run. */
export function RunLegend({ earlier, currentName }: ComparedRuns) {
  if (earlier.length === 0) return null
  return (
    <section className="earlier-runs" aria-label={chartTexts.runs.earlier}>
      <Group component="span" className="dim" gap={0} wrap="nowrap">
        {chartTexts.runs.earlier}
        <HelpMark label={chartTexts.runs.earlier} help={chartTexts.runs.help} />
      </Group>
      <ul>
        {earlier.map(({ id, name, look }) => (
          <li key={id}>
            <RunSample look={look} />
            <span dir="auto">{name}</span>
            <button
              type="button"
              className="plain"
              aria-label={chartTexts.runs.remove(`${look.letter}: ${name}`)}
              onClick={() => endComparison(id)}
            >
              ×
            </button>
          </li>
        ))}
      </ul>
      {currentName && (
        <span className="current-run" dir="auto">
          {chartTexts.runs.current(currentName)}
        </span>
      )}
      <button
        type="button"
        className="plain"
        title={chartTexts.runs.clearHint}
        onClick={endComparisons}
      >
        {chartTexts.runs.clear}
      </button>
    </section>
  )
}
