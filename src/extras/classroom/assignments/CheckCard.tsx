/*
 * The teacher's table of submissions: one line per student, with a *verdict* for each run of the
 * assignment (a *row*) that says whether the submitted result matches the reference. check.ts
 * computes the verdicts.
 */

import { Button, FileButton, Group, Menu } from '@mantine/core'
import { CheckIcon, FileUpIcon, MinusIcon, XIcon } from 'lucide-react'
import { useEffect, useMemo, useRef } from 'react'
import { buildRunFileName, formatDateTime } from '../../../app/api/base.ts'
import { CsvDialectItems, exportTexts, saveCsvTable } from '../../../app/api/dashboard.ts'
import { listQuestions } from '../../../app/api/lessons.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import {
  computeVerdicts,
  countAnswers,
  type SubmissionGroup as FileGroup,
  findAnswer,
  groupSubmissions,
  type Verdict,
} from './check.ts'
import type { Submission } from './file.ts'
import { addSubmissionFiles, closeSubmissionCheck, useSubmissions } from './handed-in.ts'
import { RowState } from './RowTable.tsx'
import { useRowResults } from './results.ts'
import { handInTexts } from './texts.ts'

const { check: texts } = handInTexts

export function CheckCard() {
  const { files, problems } = useSubmissions()
  const groups = useMemo(() => groupSubmissions(files), [files])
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
      {files.length === 0 && <p className="empty">{texts.empty}</p>}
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
  const { lesson, rows, files } = group
  const results = useRowResults(rows)
  const verdicts = useMemo(() => results && computeVerdicts(group, results), [group, results])
  if (!results || !verdicts) return null
  const findings = files.flatMap((file, i) =>
    rows.flatMap(({ label }, j) => {
      const verdict = verdicts[j][i]
      return 'why' in verdict
        ? [{ key: `${i} ${j}`, text: texts.finding(getStudentName(file), label, verdict.why) }]
        : []
    }),
  )
  return (
    <section className="checked" aria-label={lesson.title}>
      <h3 dir="auto">{lesson.title}</h3>
      <p className="dim" role="status">
        {texts.summary(
          files.length,
          files.filter(
            (file, i) =>
              hasAllAnswers(file) &&
              verdicts.every((rowVerdicts) => rowVerdicts[i].kind !== 'missing'),
          ).length,
        )}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="figures scroll row-table" tabIndex={0} aria-label={lesson.title}>
        <HeadedTable heads={[texts.student, texts.answers, ...rows.map(({ label }) => label)]}>
          <tr>
            <th scope="row">{texts.own}</th>
            <td />
            {rows.map((row) => (
              <td key={row.key}>
                <RowState
                  row={row}
                  results={results}
                  button={texts.repeat}
                  label={texts.repeatRow(row.label)}
                />
              </td>
            ))}
          </tr>
          {files.map((file, i) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: two files may have the same name
            <tr key={i}>
              <th scope="row" title={file.file}>
                <bdi>{getStudentName(file)}</bdi> <SubmissionDate file={file} allFiles={files} />
                {!file.isUntouched && (
                  <span className="tag" title={texts.editedHint}>
                    {texts.edited}
                  </span>
                )}
              </th>
              <AnswerCountCell file={file} />
              {verdicts.map((rowVerdicts, j) => (
                <td key={rows[j].key}>
                  <VerdictLabel verdict={rowVerdicts[i]} />
                </td>
              ))}
            </tr>
          ))}
        </HeadedTable>
      </section>
      <p className="dim small">{texts.sameMeans}</p>
      {files.some(({ isUntouched }) => !isUntouched) && (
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
        <button type="button" className="plain" onClick={() => saveVerdictsCsv(group, verdicts)}>
          {texts.table}
        </button>
        {' · '}
        <Menu>
          <Menu.Target>
            <button type="button" className="plain">
              {exportTexts.sheetForm}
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
function saveVerdictsCsv({ lesson, rows, files }: FileGroup, verdicts: Verdict[][]): void {
  const heads = [
    texts.student,
    texts.file,
    texts.edited,
    texts.answers,
    ...rows.map(({ label }) => label),
    texts.written,
  ]
  const lines = files.map((file, i) => [
    file.student,
    file.file,
    file.isUntouched ? '' : texts.edited,
    countAnswers(file).answered,
    ...verdicts.map((rowVerdicts) => texts.verdicts[rowVerdicts[i].kind]),
    file.writtenAt,
  ])
  saveCsvTable(buildRunFileName(lesson.title, Date.now()), [heads, ...lines])
}

/** If a student has handed in several files, shows this one's date and whether it is the newest. */
function SubmissionDate({ file, allFiles }: { file: Submission; allFiles: readonly Submission[] }) {
  const studentFiles = allFiles.filter((other) => getStudentName(other) === getStudentName(file))
  if (studentFiles.length === 1) return null
  const isNewest = studentFiles.every(({ writtenAt }) => writtenAt <= file.writtenAt)
  return (
    <>
      <span className="dim small">{formatDateTime(Date.parse(file.writtenAt))}</span>{' '}
      {isNewest && <span className="tag you">{texts.newest}</span>}{' '}
    </>
  )
}

const getStudentName = ({ student, file }: Submission) => student || file

function hasAllAnswers(file: Submission): boolean {
  const { answered, questions } = countAnswers(file)
  return answered === questions
}

function AnswerCountCell({ file }: { file: Submission }) {
  const { answered, questions } = countAnswers(file)
  return <td>{texts.ofQuestions(answered, questions)}</td>
}

const verdictIcons = {
  same: CheckIcon,
  differs: XIcon,
  missing: MinusIcon,
  unknown: MinusIcon,
} satisfies Record<Verdict['kind'], unknown>

function VerdictLabel({ verdict }: { verdict: Verdict }) {
  const Icon = verdictIcons[verdict.kind]
  let explanation: string | undefined
  if ('why' in verdict) explanation = verdict.why
  else if (verdict.kind === 'same') explanation = texts.sameAs[verdict.with]
  return (
    <span className="judged" data-verdict={verdict.kind} title={explanation}>
      <Icon size={13} />
      {texts.verdicts[verdict.kind]}
    </span>
  )
}

/** Lists all students' answers question by question, which is how they are graded. */
function AnswersByQuestion({ group: { lesson, files } }: { group: FileGroup }) {
  return (
    <details>
      <summary>{texts.allAnswers}</summary>
      {listQuestions(lesson).map((question) => (
        <section key={question} className="all-answers">
          <h4 dir="auto">{question}</h4>
          <dl>
            {files.map((file, i) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: two files may have the same name
              <div key={i}>
                <dt>
                  <bdi>{getStudentName(file)}</bdi>
                </dt>
                <dd dir="auto">
                  {findAnswer(file, question) || <span className="dim">{texts.noAnswer}</span>}
                </dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
    </details>
  )
}
