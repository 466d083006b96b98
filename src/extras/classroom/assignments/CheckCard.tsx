/*
 * The teacher's table of submissions, with one line for each student. An assignment consists of
 * several runs with fixed settings, each of which is a column here. A *verdict* says whether the
 * result that a student submitted for a run matches the reference. check.ts computes the verdicts.
 */

import { Button, FileButton, Group, Menu } from '@mantine/core'
import { CheckIcon, FileUpIcon, MinusIcon, XIcon } from 'lucide-react'
import { useEffect, useMemo, useRef } from 'react'
import { buildRunFileName, formatDateTime } from '../../../app/api/base.ts'
import { CsvDialectItems, exportTexts, saveCsvTable } from '../../../app/api/dashboard.ts'
import { type Lesson, listQuestions } from '../../../app/api/lessons.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import {
  computeVerdicts,
  countAnswers,
  type SubmissionGroup as FileGroup,
  type FileVerdict,
  findAnswer,
  groupSubmissions,
  judgeFile,
  type Verdict,
} from './check.ts'
import type { Submission } from './file.ts'
import { addSubmissionFiles, closeSubmissionCheck, useSubmissions } from './handed-in.ts'
import { useOwnAssignments } from './own-assignments.ts'
import { RowState } from './RowTable.tsx'
import { useRowResults, wasTrainedHere } from './results.ts'
import { handInTexts } from './texts.ts'

const { check: texts } = handInTexts

export function CheckCard() {
  const { files: submissions, problems } = useSubmissions()
  const assignments = useOwnAssignments()
  const groups = useMemo(
    () => (assignments ? groupSubmissions(submissions, assignments) : []),
    [submissions, assignments],
  )
  const topAnchor = useRef<HTMLDivElement>(null)
  // The user may have scrolled far down in the view before opening the check.
  useEffect(() => {
    topAnchor.current?.closest('.card')?.scrollIntoView({ block: 'start' })
  }, [])
  return (
    <Card title={texts.title} help={texts.help} legend={<CheckButtons />} gap={8}>
      <div ref={topAnchor} />
      {problems.length > 0 && (
        <ul className="problem" role="alert">
          {problems.map(({ file, message }) => (
            <li key={file}>{texts.refused(file, message)}</li>
          ))}
        </ul>
      )}
      {submissions.length === 0 && <p className="empty">{texts.empty}</p>}
      {groups.map((group) => (
        <SubmissionTable key={group.key} group={group} />
      ))}
    </Card>
  )
}

function CheckButtons() {
  // Browsers do not report files that are chosen twice in a row, unless the input has been reset.
  const resetFileInput = useRef<() => void>(null)
  const openFiles = (files: File[]) => {
    resetFileInput.current?.()
    if (files.length > 0) void addSubmissionFiles(files)
  }
  return (
    <Group gap={6}>
      <FileButton multiple accept=".html,.htm,.zip" onChange={openFiles} resetRef={resetFileInput}>
        {(props) => (
          <Button size="compact-sm" leftSection={<FileUpIcon size={14} />} {...props}>
            {texts.open}
          </Button>
        )}
      </FileButton>
      <Button size="compact-sm" variant="default" onClick={closeSubmissionCheck}>
        {texts.close}
      </Button>
    </Group>
  )
}

/** The submissions for one assignment. */
function SubmissionTable({ group }: { group: FileGroup }) {
  const { lesson, rows: assignedRuns, submissions } = group
  const teacherResults = useRowResults(assignedRuns, wasTrainedHere)
  const verdictsByRun = useMemo(
    () => teacherResults && computeVerdicts(group, teacherResults),
    [group, teacherResults],
  )
  if (!teacherResults || !verdictsByRun) return null
  // The teacher can repeat a run of an earlier trainer, to get a reference for today's.
  const currentResults = new Map(
    [...teacherResults].filter(([, { config }]) => !config.earlierTrainer),
  )
  // Verdicts that give a reason are listed below the table.
  const findings = submissions.flatMap((submission, submissionIndex) =>
    assignedRuns.flatMap(({ label }, runIndex) => {
      const verdict = verdictsByRun[runIndex][submissionIndex]
      return 'reason' in verdict
        ? [
            {
              key: `${submissionIndex} ${runIndex}`,
              text: texts.finding(getStudentName(submission), label, verdict.reason),
            },
          ]
        : []
    }),
  )
  const fileVerdicts = submissions.map((submission, submissionIndex) =>
    judgeFile(
      group,
      submission,
      verdictsByRun.map((verdictsOfRun) => verdictsOfRun[submissionIndex]),
    ),
  )
  const checkedCount = fileVerdicts.filter((verdict) => verdict === 'checked').length
  return (
    <section className="checked" aria-label={lesson.title}>
      <h3 dir="auto">{lesson.title}</h3>
      <p className="dim" role="status">
        {texts.summary(submissions.length, checkedCount)}
      </p>
      {!group.isTeachers && <p className="note warn">{texts.notYours}</p>}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="figures scroll row-table" tabIndex={0} aria-label={lesson.title}>
        <HeadedTable
          heads={[
            texts.student,
            texts.result,
            texts.answers,
            ...assignedRuns.map(({ label }) => label),
          ]}
        >
          <tr>
            <th scope="row">{texts.teacherRuns}</th>
            <td />
            <td />
            {assignedRuns.map((assignedRun) => (
              <td key={assignedRun.key}>
                <RowState
                  row={assignedRun}
                  results={currentResults}
                  buttonText={texts.repeat}
                  label={texts.repeatRow(assignedRun.label)}
                />
              </td>
            ))}
          </tr>
          {submissions.map((submission, submissionIndex) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: two files may have the same name
            <tr key={submissionIndex}>
              <th scope="row" title={submission.fileName}>
                <bdi>{getStudentName(submission)}</bdi>{' '}
                <SubmissionDate submission={submission} allSubmissions={submissions} />
                {!submission.isUntouched && (
                  <span className="tag" title={texts.editedHint}>
                    {texts.edited}
                  </span>
                )}
              </th>
              <td>
                <FileVerdictLabel verdict={fileVerdicts[submissionIndex]} />
              </td>
              <AnswerCountCell lesson={lesson} submission={submission} />
              {verdictsByRun.map((verdictsOfRun, runIndex) => (
                <td key={assignedRuns[runIndex].key}>
                  <VerdictLabel verdict={verdictsOfRun[submissionIndex]} />
                </td>
              ))}
            </tr>
          ))}
        </HeadedTable>
      </section>
      <p className="dim small">{texts.sameExplanation}</p>
      {submissions.some(({ isUntouched }) => !isUntouched) && (
        <p className="dim small">{`“${texts.edited}”: ${texts.editedHint}`}</p>
      )}
      {findings.length > 0 && (
        <div className="note warn">
          {texts.findings}
          <ul className="missing">
            {findings.map(({ key, text }) => (
              <li key={key}>{text}</li>
            ))}
          </ul>
        </div>
      )}
      <p className="for-teachers">
        <button
          type="button"
          className="plain"
          onClick={() => saveVerdictsCsv(group, verdictsByRun, fileVerdicts)}
        >
          {texts.table}
        </button>
        {' · '}
        <Menu>
          <Menu.Target>
            <button type="button" className="plain">
              {exportTexts.csvDialect}
            </button>
          </Menu.Target>
          <Menu.Dropdown>
            <CsvDialectItems />
          </Menu.Dropdown>
        </Menu>
      </p>
      <AnswersByQuestion group={group} />
    </section>
  )
}

/** Saves the table as CSV, for the spreadsheet in which the teacher keeps grades. */
function saveVerdictsCsv(
  { lesson, rows: assignedRuns, submissions }: FileGroup,
  verdictsByRun: Verdict[][],
  fileVerdicts: FileVerdict[],
): void {
  const headings = [
    texts.student,
    texts.file,
    texts.edited,
    texts.answers,
    ...assignedRuns.map(({ label }) => label),
    texts.written,
    texts.result,
  ]
  const lines = submissions.map((submission, submissionIndex) => [
    submission.student,
    submission.fileName,
    submission.isUntouched ? '' : texts.edited,
    countAnswers(lesson, submission).answeredCount,
    ...verdictsByRun.map((verdictsOfRun) => texts.verdicts[verdictsOfRun[submissionIndex].kind]),
    submission.writtenAt,
    texts.fileVerdicts[fileVerdicts[submissionIndex]],
  ])
  saveCsvTable(buildRunFileName(lesson.title, Date.now()), [headings, ...lines])
}

/** If a student has handed in several files, shows this one's date and whether it is the newest. */
function SubmissionDate({
  submission,
  allSubmissions,
}: {
  submission: Submission
  allSubmissions: readonly Submission[]
}) {
  const studentSubmissions = allSubmissions.filter(
    (other) => getStudentName(other) === getStudentName(submission),
  )
  if (studentSubmissions.length === 1) return null
  const isNewest = studentSubmissions.every(({ writtenAt }) => writtenAt <= submission.writtenAt)
  return (
    <>
      <span className="dim small">{formatDateTime(Date.parse(submission.writtenAt))}</span>{' '}
      {isNewest && <span className="tag you">{texts.newest}</span>}{' '}
    </>
  )
}

const getStudentName = ({ student, fileName }: Submission) => student || fileName

function AnswerCountCell({ lesson, submission }: { lesson: Lesson; submission: Submission }) {
  const { answeredCount, questionCount } = countAnswers(lesson, submission)
  return <td>{texts.answeredCount(answeredCount, questionCount)}</td>
}

const FileVerdictLabel = ({ verdict }: { verdict: FileVerdict }) => (
  <span className="judged" data-file-verdict={verdict}>
    {texts.fileVerdicts[verdict]}
  </span>
)

const verdictIcons = {
  same: CheckIcon,
  'like-others': MinusIcon,
  differs: XIcon,
  'earlier-trainer': MinusIcon,
  missing: MinusIcon,
  unknown: MinusIcon,
} satisfies Record<Verdict['kind'], unknown>

function VerdictLabel({ verdict }: { verdict: Verdict }) {
  const Icon = verdictIcons[verdict.kind]
  const explanation = 'reason' in verdict ? verdict.reason : undefined
  return (
    <span className="judged" data-verdict={verdict.kind} title={explanation}>
      <Icon size={13} />
      {texts.verdicts[verdict.kind]}
    </span>
  )
}

/** Lists all students' answers question by question, which is how they are graded. */
function AnswersByQuestion({ group: { lesson, submissions } }: { group: FileGroup }) {
  return (
    <details>
      <summary>{texts.allAnswers}</summary>
      {listQuestions(lesson).map((question) => (
        <section key={question} className="all-answers">
          <h4 dir="auto">{question}</h4>
          <dl>
            {submissions.map((submission, submissionIndex) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: two files may have the same name
              <div key={submissionIndex}>
                <dt>
                  <bdi>{getStudentName(submission)}</bdi>
                </dt>
                <dd dir="auto">
                  {findAnswer(submission, question) || (
                    <span className="dim">{texts.noAnswer}</span>
                  )}
                </dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
    </details>
  )
}
