import { pastRunTexts, useLab } from '../../../app/api/lab.ts'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { isAssignment } from '../../../app/api/lessons.ts'
import { averageOverSeeds } from '../../experiments/figures/methods.ts'
import { SweepPlots } from '../../experiments/page/results/SweepPlots.tsx'
import { CheckCard } from './CheckCard.tsx'
import { openSubmissionCheck } from './handed-in.ts'
import { RowShards } from './RowShards.tsx'
import { RowTable } from './RowTable.tsx'
import { toFigureLines, useRowResults } from './results.ts'
import { listAssignmentRows } from './rows.ts'
import { SaveCard } from './SaveCard.tsx'
import { handInTexts } from './texts.ts'
import './hand-in.css'

/**
 * The view for assignments, which are lessons with questions. A student sees the runs of the open
 * assignment, their curves, and the file to hand in. A teacher also sees the check of submissions.
 */
export default function AssignmentView() {
  const position = useLab((state) => state.lesson)
  const isChecking = useLab((state) => state.checking)
  return (
    <div className="view">
      {isChecking && <CheckCard />}
      {position && isAssignment(position.lesson) && <StudentWork position={position} />}
      {!isChecking && (
        <button type="button" className="plain for-teachers" onClick={openSubmissionCheck}>
          {handInTexts.check.forTeachers}
        </button>
      )}
    </div>
  )
}

function StudentWork({ position }: { position: LessonPosition }) {
  const rows = listAssignmentRows(position.lesson)
  const results = useRowResults(rows)
  if (!results) return <p className="empty">{pastRunTexts.storedRuns.loading}</p>
  return (
    <>
      <RowTable position={position} rows={rows} results={results} />
      <SweepPlots
        name={position.lesson.title}
        curves={toFigureLines(rows, results).map((method, rank) => ({
          rank,
          method,
          points: averageOverSeeds(method.runs),
        }))}
      />
      <RowShards rows={rows} results={results} />
      <SaveCard position={position} rows={rows} results={results} />
    </>
  )
}
