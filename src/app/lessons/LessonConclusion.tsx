/* The conclusion at the end of a lesson, with the figures of the runs from which it is drawn. */

import { useEffect, useRef } from 'react'
import { isEmbedded } from '../base/embedded.ts'
import { formatBytes } from '../base/format.ts'
import type { LessonRun, LessonTrial } from '../lab/lessons/runs.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { useStoredRuns } from '../lab/past-runs/stored-runs.ts'
import { checkRunDraft } from '../lab/run/check-run.ts'
import { getLineStyle } from '../record/past-runs/line-styles.ts'
import { formatRunScore, hasDiverged } from '../record/past-runs/stored-run.ts'

const texts = lessonTexts.lessons

type TrialRun = LessonRun & { trial: LessonTrial }

export function LessonConclusion({
  text,
  runs,
  incompleteTrial,
}: {
  text: string
  runs: readonly LessonRun[]
  incompleteTrial: LessonTrial | undefined
}) {
  const note = useRef<HTMLDivElement>(null)
  // Scrolls to the conclusion when the last run ends. It lies below the step's text, which has been
  // read by then.
  const isReady = !incompleteTrial
  const wasReady = useRef(isReady)
  useEffect(() => {
    if (isReady && !wasReady.current && !isEmbedded)
      note.current?.scrollIntoView({ block: 'nearest' })
    wasReady.current = isReady
  }, [isReady])
  if (incompleteTrial)
    return (
      <div className="note">
        <p>{texts.conclusionWaits(incompleteTrial.label)}</p>
        <details>
          <summary>{texts.conclusionAnyway}</summary>
          <p dir="auto">{text}</p>
        </details>
      </div>
    )

  const trialRuns = runs
    .filter((run): run is TrialRun => run.letterIndex === run.trial?.letterIndex)
    .sort((a, b) => a.letterIndex - b.letterIndex)
  return (
    <div ref={note} className="note lesson-conclusion">
      <strong>{formatHeading(trialRuns)}</strong>
      <p dir="auto">{text}</p>
      <table>
        <thead>
          <tr>
            {texts.resultColumns.map((title) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {trialRuns.map((run) => (
            <ResultRow key={run.id} run={run} />
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** A class has as many workers as tabs, and the text may not hold for that number. */
function formatHeading(runs: readonly TrialRun[]): string {
  const getPlannedWorkers = ({ trial }: TrialRun) =>
    checkRunDraft(trial.draft, null).config?.workers
  const otherRun = runs.find((run) => run.config.workers !== getPlannedWorkers(run))
  const plannedWorkers = otherRun && getPlannedWorkers(otherRun)
  return plannedWorkers ? texts.conclusionWithWorkers(plannedWorkers) : texts.conclusion
}

function ResultRow({ run: { id, letterIndex, trial } }: { run: TrialRun }) {
  const run = useStoredRuns(({ runs }) => runs?.find((run) => run.id === id))
  if (!run) return null
  const formatScore = (statistic: 'averaged' | 'mean') =>
    hasDiverged(run) ? texts.diverged : (formatRunScore(run.config, run.figures, statistic) ?? '–')
  return (
    <tr>
      <th scope="row">
        {getLineStyle(letterIndex).letter}: <bdi>{trial.label}</bdi>
      </th>
      <td>{formatScore('averaged')}</td>
      <td>{formatScore('mean')}</td>
      <td>{formatBytes(run.figures.sentBytes)}</td>
    </tr>
  )
}
