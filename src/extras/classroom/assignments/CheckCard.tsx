import { Button, FileButton, Group, Menu } from '@mantine/core'
import { CheckIcon, FileUpIcon, MinusIcon, XIcon } from 'lucide-react'
import { useEffect, useMemo, useRef } from 'react'
import { fileNameOf, formatDateTime } from '../../../app/api/base.ts'
import { CsvDialectItems, exportTexts, saveCsvTable } from '../../../app/api/dashboard.ts'
import { listQuestions } from '../../../app/api/lessons.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import {
  answeredIn,
  answerIn,
  type Group as FileGroup,
  groupsOf,
  type Verdict,
  verdictsOf,
} from './check.ts'
import type { HandedIn } from './file.ts'
import { checkFiles, closeCheck, useHandedIn } from './handed-in.ts'
import { RowState } from './RowTable.tsx'
import { useResults } from './results.ts'
import { handInTexts } from './texts.ts'

const { check: words } = handInTexts

/**
 * For teachers: what students have handed in, one row for each, and whether their runs are what the
 * lab gives.
 */
export function CheckCard() {
  const { files, problems } = useHandedIn()
  const groups = useMemo(() => groupsOf(files), [files])
  const top = useRef<HTMLDivElement>(null)
  // Whoever opens it may be far down in the view.
  useEffect(() => {
    top.current?.closest('.card')?.scrollIntoView({ block: 'start' })
  }, [])
  return (
    <Card title={words.title} help={words.help} legend={<Buttons />} gap={8}>
      <div ref={top} />
      {problems.length > 0 && (
        <ul className="problem" role="alert">
          {problems.map(({ file, message }) => (
            <li key={file}>{words.refused(file, message)}</li>
          ))}
        </ul>
      )}
      {files.length === 0 && <p className="empty">{words.empty}</p>}
      {groups.map((group) => (
        <Checked key={group.key} group={group} />
      ))}
    </Card>
  )
}

function Buttons() {
  // Browsers do not report files that are chosen twice in a row, unless the input has been reset.
  const forget = useRef<() => void>(null)
  const open = (files: File[]) => {
    forget.current?.()
    if (files.length > 0) void checkFiles(files)
  }
  return (
    <Group gap={6}>
      <FileButton multiple accept=".html,.htm,.zip" onChange={open} resetRef={forget}>
        {(props) => (
          <Button size="compact-sm" leftSection={<FileUpIcon size={14} />} {...props}>
            {words.open}
          </Button>
        )}
      </FileButton>
      <Button size="compact-sm" variant="default" onClick={closeCheck}>
        {words.close}
      </Button>
    </Group>
  )
}

/** The files of one assignment. */
function Checked({ group }: { group: FileGroup }) {
  const { lesson, rows, files } = group
  const results = useResults(rows)
  const verdicts = useMemo(() => results && verdictsOf(group, results), [group, results])
  if (!results || !verdicts) return null
  const findings = files.flatMap((file, i) =>
    rows.flatMap(({ label }, j) => {
      const verdict = verdicts[j][i]
      return 'why' in verdict
        ? [{ key: `${i} ${j}`, text: words.finding(nameOf(file), label, verdict.why) }]
        : []
    }),
  )
  return (
    <section className="checked" aria-label={lesson.title}>
      <h3 dir="auto">{lesson.title}</h3>
      <p className="dim" role="status">
        {words.summary(
          files.length,
          files.filter(
            (file, i) => isComplete(file) && verdicts.every((ofRow) => ofRow[i].kind !== 'missing'),
          ).length,
        )}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="figures scroll row-table" tabIndex={0} aria-label={lesson.title}>
        <HeadedTable heads={[words.student, words.answers, ...rows.map(({ label }) => label)]}>
          <tr>
            <th scope="row">{words.own}</th>
            <td />
            {rows.map((row) => (
              <td key={row.key}>
                <RowState
                  row={row}
                  results={results}
                  button={words.repeat}
                  label={words.repeatRow(row.label)}
                />
              </td>
            ))}
          </tr>
          {files.map((file, i) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: two files may have the same name
            <tr key={i}>
              <th scope="row" title={file.file}>
                <bdi>{nameOf(file)}</bdi> <Written file={file} among={files} />
                {!file.isUntouched && (
                  <span className="tag" title={words.editedHint}>
                    {words.edited}
                  </span>
                )}
              </th>
              <Answered file={file} />
              {verdicts.map((ofRow, j) => (
                <td key={rows[j].key}>
                  <Judged verdict={ofRow[i]} />
                </td>
              ))}
            </tr>
          ))}
        </HeadedTable>
      </section>
      <p className="dim small">{words.sameMeans}</p>
      {files.some(({ isUntouched }) => !isUntouched) && (
        <p className="dim small">{`“${words.edited}”: ${words.editedHint}`}</p>
      )}
      {findings.length > 0 && (
        <div className="note warn">
          {words.findings}
          <ul className="missing">
            {findings.map(({ key, text }) => (
              <li key={key}>{text}</li>
            ))}
          </ul>
        </div>
      )}
      <p className="for-teachers">
        <button type="button" className="plain" onClick={() => saveTable(group, verdicts)}>
          {words.table}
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
      <Answers group={group} />
    </section>
  )
}

/** The same table for spreadsheets, in which teachers keep their marks. */
function saveTable({ lesson, rows, files }: FileGroup, verdicts: Verdict[][]): void {
  const heads = [
    words.student,
    words.file,
    words.edited,
    words.answers,
    ...rows.map(({ label }) => label),
    words.written,
  ]
  const lines = files.map((file, i) => [
    file.student,
    file.file,
    file.isUntouched ? '' : words.edited,
    answeredIn(file).answered,
    ...verdicts.map((ofRow) => words.verdicts[ofRow[i].kind]),
    file.writtenAt,
  ])
  saveCsvTable(fileNameOf(lesson.title, Date.now()), [heads, ...lines])
}

/** Which file counts of a student who has handed in several times. */
function Written({ file, among }: { file: HandedIn; among: readonly HandedIn[] }) {
  const own = among.filter((other) => nameOf(other) === nameOf(file))
  if (own.length === 1) return null
  const isNewest = own.every(({ writtenAt }) => writtenAt <= file.writtenAt)
  return (
    <>
      <span className="dim small">{formatDateTime(Date.parse(file.writtenAt))}</span>{' '}
      {isNewest && <span className="tag you">{words.newest}</span>}{' '}
    </>
  )
}

const nameOf = ({ student, file }: HandedIn) => student || file

function isComplete(file: HandedIn): boolean {
  const { answered, questions } = answeredIn(file)
  return answered === questions
}

function Answered({ file }: { file: HandedIn }) {
  const { answered, questions } = answeredIn(file)
  return <td>{words.ofQuestions(answered, questions)}</td>
}

const looks = {
  same: CheckIcon,
  differs: XIcon,
  missing: MinusIcon,
  unknown: MinusIcon,
} satisfies Record<Verdict['kind'], unknown>

function Judged({ verdict }: { verdict: Verdict }) {
  const Icon = looks[verdict.kind]
  const why =
    'why' in verdict
      ? verdict.why
      : verdict.kind === 'same'
        ? words.sameAs[verdict.with]
        : undefined
  return (
    <span className="judged" data-verdict={verdict.kind} title={why}>
      <Icon size={13} />
      {words.verdicts[verdict.kind]}
    </span>
  )
}

/** All answers to each question below each other, as they are marked. */
function Answers({ group: { lesson, files } }: { group: FileGroup }) {
  return (
    <details>
      <summary>{words.allAnswers}</summary>
      {listQuestions(lesson).map((question) => (
        <section key={question} className="all-answers">
          <h4 dir="auto">{question}</h4>
          <dl>
            {files.map((file, i) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: two files may have the same name
              <div key={i}>
                <dt>
                  <bdi>{nameOf(file)}</bdi>
                </dt>
                <dd dir="auto">
                  {answerIn(file, question) || <span className="dim">{words.noAnswer}</span>}
                </dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
    </details>
  )
}
