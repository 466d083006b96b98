import { overSeeds } from '../../../export/index.ts'
import { SweepPlots } from '../../record/comparison/SweepPlots.tsx'
import { linesOf } from './results.ts'
import './hand-in.css'
import type { LessonPlace } from '../../lab/lessons/place.ts'
import { isAssignment } from '../../lab/lessons/schema.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { useLab } from '../../lab/store.ts'
import { CheckCard } from './CheckCard.tsx'
import { openCheck, useHandedIn } from './handed-in.ts'
import { RowShards } from './RowShards.tsx'
import { RowTable } from './RowTable.tsx'
import { useResults } from './results.ts'
import { rowsOf } from './rows.ts'
import { SaveCard } from './SaveCard.tsx'
import { handInTexts } from './texts.ts'

/** Everything about assignments: the runs of the one that is open, their curves and what to hand in, and what a teacher checks. */
export default function AssignmentView() {
  const place = useLab((state) => state.lesson)
  const checking = useHandedIn((state) => state.checking)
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

function OwnWork({ place }: { place: LessonPlace }) {
  const rows = rowsOf(place.lesson)
  const results = useResults(rows)
  if (!results) return <p className="empty">{pastRunTexts.keptRuns.loading}</p>
  return (
    <>
      <RowTable place={place} rows={rows} results={results} />
      <SweepPlots
        name={place.lesson.title}
        curves={linesOf(rows, results).map((method, rank) => ({ rank, method, points: overSeeds(method.runs) }))}
      />
      <RowShards rows={rows} results={results} />
      <SaveCard place={place} rows={rows} results={results} />
    </>
  )
}
