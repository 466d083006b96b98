/*
 * The legend of the earlier runs that the charts compare with the run on screen.
 */

import { Group } from '@mantine/core'
import { useMemo } from 'react'
import type { Task } from '../../../engine/index.ts'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { endComparison, endComparisons } from '../../lab/past-runs/compare.ts'
import { useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { type ComparedRuns, nameComparedRuns } from '../../record/past-runs/earlier-runs.ts'
import { RunLineSample } from '../../record/past-runs/RunLineSample.tsx'

/** Returns the names of the run on screen and of the earlier runs that have the same task. */
export function useComparedRuns(task: Task): ComparedRuns {
  const earlierRuns = useLab((state) => state.earlierRuns)
  const runId = useLab((state) => state.run?.id)
  const config = useLab((state) => state.run?.config)
  const storedRuns = useStoredRuns(({ runs }) => runs)
  return useMemo(
    () =>
      nameComparedRuns(
        earlierRuns,
        runId !== undefined && config ? { id: runId, config } : null,
        task,
        storedRuns,
      ),
    [earlierRuns, runId, config, task, storedRuns],
  )
}

export function RunLegend({ earlier: earlierRuns, currentName }: ComparedRuns) {
  if (earlierRuns.length === 0) return null
  return (
    <section className="earlier-runs" aria-label={chartTexts.runs.earlier}>
      <Group component="span" className="dim" gap={0} wrap="nowrap">
        {chartTexts.runs.earlier}
        <HelpMark label={chartTexts.runs.earlier} help={chartTexts.runs.help} />
      </Group>
      <ul>
        {earlierRuns.map(({ id, name, lineStyle }) => (
          <li key={id}>
            <RunLineSample lineStyle={lineStyle} />
            <span dir="auto">{name}</span>
            <button
              type="button"
              className="plain"
              aria-label={chartTexts.runs.remove(`${lineStyle.letter}: ${name}`)}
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
