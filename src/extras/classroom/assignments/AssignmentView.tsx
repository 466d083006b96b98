import { pastRunTexts, useLab } from '../../../app/api/lab.ts'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { isAssignment } from '../../../app/api/lessons.ts'
import { overSeeds } from '../../experiments/figures/methods.ts'
import { SweepPlots } from '../../experiments/page/results/SweepPlots.tsx'
import { CheckCard } from './CheckCard.tsx'
import { openCheck } from './handed-in.ts'
import { RowShards } from './RowShards.tsx'
import { RowTable } from './RowTable.tsx'
import { linesOf, useResults } from './results.ts'
import { rowsOf } from './rows.ts'
import { SaveCard } from './SaveCard.tsx'
import { handInTexts } from './texts.ts'
import './hand-in.css'

/**
 * Everything about assignments: the runs of the one that is open, their curves and what to hand in,
 * and what a teacher checks.
 */
export default function AssignmentView() {
  const place = useLab((state) => state.lesson)
  const checking = useLab((state) => state.checking)
  return (
    <div className="view">
      {checking && <CheckCard />}
      {place && isAssignment(place.lesson) && <OwnWork place={place} />}
      {!checking && (
        <button type="button" className="plain for-teachers" onClick={openCheck}>
          {handInTexts.check.forTeachers}
        </button>
      )}
    </div>
  )
}

function OwnWork({ place }: { place: LessonPosition }) {
  const rows = rowsOf(place.lesson)
  const results = useResults(rows)
  if (!results) return <p className="empty">{pastRunTexts.keptRuns.loading}</p>
  return (
    <>
      <RowTable place={place} rows={rows} results={results} />
      <SweepPlots
        name={place.lesson.title}
        curves={linesOf(rows, results).map((method, rank) => ({
          rank,
          method,
          points: overSeeds(method.runs),
        }))}
      />
      <RowShards rows={rows} results={results} />
      <SaveCard place={place} rows={rows} results={results} />
    </>
  )
}
