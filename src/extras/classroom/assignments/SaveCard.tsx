/*
 * The card in which a student enters their name, sees what is still missing from an assignment, and
 * saves the file to hand in.
 */

import { Button, Group, TextInput } from '@mantine/core'
import { DownloadIcon, EyeIcon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { buildRunFileName, downloadFile } from '../../../app/api/base.ts'
import { useLab } from '../../../app/api/lab.ts'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { enterStep, listQuestions } from '../../../app/api/lessons.ts'
import { Card } from '../../../app/api/widgets.ts'
import { clearStudentData, useAnswers, useStudentName } from './answers.ts'
import { type HandIn, MAX_STUDENT_NAME_LENGTH } from './file.ts'
import { clearNameFocusRequest, useSubmissions } from './handed-in.ts'
import { renderHandInPage } from './page.ts'
import type { RowResults } from './results.ts'
import type { AssignmentRow } from './rows.ts'
import { handInTexts } from './texts.ts'

const { save: texts } = handInTexts

/** Long enough for the new tab to load the preview. */
const PREVIEW_URL_LIFETIME_MS = 60_000

interface Props {
  position: LessonPosition
  /** the runs that the assignment asks for */
  rows: readonly AssignmentRow[]
  results: RowResults
}

export function SaveCard({ position, rows, results }: Props) {
  const { lesson } = position
  const [studentName, setStudentName] = useStudentName()
  const { getAnswer } = useAnswers(lesson)
  const [savedMessage, setSavedMessage] = useState('')
  const nameInput = useRef<HTMLInputElement>(null)
  const shouldFocusName = useSubmissions((state) => state.shouldFocusName)
  useEffect(() => {
    if (!shouldFocusName) return
    nameInput.current?.focus()
    clearNameFocusRequest()
  }, [shouldFocusName])
  const buildFile = () => {
    const handIn: HandIn = {
      student: studentName.trim(),
      writtenAt: new Date().toISOString(),
      lesson,
      runs: rows.flatMap(({ key }) => results.get(key) ?? []),
      answers: listQuestions(lesson).map((question) => ({ question, answer: getAnswer(question) })),
    }
    return new Blob([renderHandInPage(handIn, useLab.getState().signaling.command)], {
      type: 'text/html',
    })
  }
  const save = () => {
    const fileName = buildRunFileName(`${studentName.trim()} ${lesson.title}`, Date.now())
    downloadFile(`${fileName}.html`, buildFile())
    setSavedMessage(texts.saved(fileName))
  }
  const preview = () => {
    const url = URL.createObjectURL(buildFile())
    window.open(url, '_blank', 'noopener')
    setTimeout(() => URL.revokeObjectURL(url), PREVIEW_URL_LIFETIME_MS)
  }
  return (
    <Card title={texts.title} help={texts.help} gap={8}>
      <TextInput
        ref={nameInput}
        label={texts.name}
        autoComplete="name"
        maw={360}
        maxLength={MAX_STUDENT_NAME_LENGTH}
        value={studentName}
        onChange={({ currentTarget }) => setStudentName(currentTarget.value)}
      />
      <MissingItems
        position={position}
        rows={rows}
        results={results}
        hasName={studentName.trim() !== ''}
      />
      <Group gap={8}>
        <Button leftSection={<DownloadIcon size={14} />} onClick={save}>
          {texts.save}
        </Button>
        <Button variant="default" leftSection={<EyeIcon size={14} />} onClick={preview}>
          {texts.preview}
        </Button>
        <button type="button" className="plain" onClick={() => void clearStudentData(lesson)}>
          {texts.forget}
        </button>
      </Group>
      <p role="status">{savedMessage}</p>
    </Card>
  )
}

/** What the file would lack. */
function MissingItems({ position, rows, results, hasName }: Props & { hasName: boolean }) {
  const { getAnswer } = useAnswers(position.lesson)
  const missingRunLabels = rows.filter(({ key }) => !results.has(key)).map(({ label }) => label)
  const unansweredSteps = position.lesson.steps.flatMap(({ questions }, stepIndex) =>
    questions.flatMap((question) => (getAnswer(question).trim() === '' ? [stepIndex] : [])),
  )
  if (hasName && missingRunLabels.length + unansweredSteps.length === 0)
    return <p>{texts.nothingMissing}</p>
  return (
    <div className="note warn">
      {texts.missing}
      <ul className="missing">
        {!hasName && <li>{texts.noName}</li>}
        {missingRunLabels.length > 0 && <li>{texts.noRuns(missingRunLabels)}</li>}
        {unansweredSteps.length > 0 && (
          <li>
            {texts.noAnswers(unansweredSteps.length)}{' '}
            {[...new Set(unansweredSteps)].map((stepIndex) => (
              <button
                key={stepIndex}
                type="button"
                className="plain"
                onClick={() => enterStep({ ...position, step: stepIndex })}
              >
                {texts.inStep(stepIndex + 1)}
              </button>
            ))}
          </li>
        )}
      </ul>
    </div>
  )
}
