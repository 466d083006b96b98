import { Button, Group, TextInput } from '@mantine/core'
import { DownloadIcon, EyeIcon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { download, fileNameOf } from '../../../app/api/base.ts'
import { useLab } from '../../../app/api/lab.ts'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { enterStep, listQuestions } from '../../../app/api/lessons.ts'
import { Card } from '../../../app/api/widgets.ts'
import { forgetStudent, useAnswers, useStudent } from './answers.ts'
import { type HandIn, MAX_NAME_LENGTH } from './file.ts'
import { reachedName, useHandedIn } from './handed-in.ts'
import { handInPage } from './page.ts'
import type { Results } from './results.ts'
import type { Row } from './rows.ts'
import { handInTexts } from './texts.ts'

const { save: words } = handInTexts

/** Time in which a new tab has read a page that was made here. */
const READ_WITHIN_MS = 60_000

interface Props {
  place: LessonPosition
  rows: readonly Row[]
  results: Results
}

/** Says what is missing, and saves the file to hand in. */
export function SaveCard({ place, rows, results }: Props) {
  const { lesson } = place
  const [student, rename] = useStudent()
  const { answerTo } = useAnswers(lesson)
  const [saved, setSaved] = useState('')
  const name = useRef<HTMLInputElement>(null)
  const handsIn = useHandedIn((state) => state.handsIn)
  useEffect(() => {
    if (!handsIn) return
    name.current?.focus()
    reachedName()
  }, [handsIn])
  const page = () => {
    const handIn: HandIn = {
      student: student.trim(),
      writtenAt: new Date().toISOString(),
      lesson,
      runs: rows.flatMap(({ key }) => results.get(key) ?? []),
      answers: listQuestions(lesson).map((question) => ({ question, answer: answerTo(question) })),
    }
    return new Blob([handInPage(handIn, useLab.getState().meeting.command)], { type: 'text/html' })
  }
  const save = () => {
    const fileName = fileNameOf(`${student.trim()} ${lesson.title}`, Date.now())
    download(`${fileName}.html`, page())
    setSaved(words.saved(fileName))
  }
  const preview = () => {
    const url = URL.createObjectURL(page())
    window.open(url, '_blank', 'noopener')
    setTimeout(() => URL.revokeObjectURL(url), READ_WITHIN_MS)
  }
  return (
    <Card title={words.title} help={words.help} gap={8}>
      <TextInput
        ref={name}
        label={words.name}
        autoComplete="name"
        maw={360}
        maxLength={MAX_NAME_LENGTH}
        value={student}
        onChange={({ currentTarget }) => rename(currentTarget.value)}
      />
      <Missing place={place} rows={rows} results={results} hasName={student.trim() !== ''} />
      <Group gap={8}>
        <Button leftSection={<DownloadIcon size={14} />} onClick={save}>
          {words.save}
        </Button>
        <Button variant="default" leftSection={<EyeIcon size={14} />} onClick={preview}>
          {words.preview}
        </Button>
        <button type="button" className="plain" onClick={() => forgetStudent(lesson)}>
          {words.forget}
        </button>
      </Group>
      <p role="status">{saved}</p>
    </Card>
  )
}

/** What the file would lack. */
function Missing({ place, rows, results, hasName }: Props & { hasName: boolean }) {
  const { answerTo } = useAnswers(place.lesson)
  const notRun = rows.filter(({ key }) => !results.has(key)).map(({ label }) => label)
  const unanswered = place.lesson.steps.flatMap(({ questions }, step) =>
    questions.flatMap((question) => (answerTo(question).trim() === '' ? [step] : [])),
  )
  if (hasName && notRun.length + unanswered.length === 0) return <p>{words.nothingMissing}</p>
  return (
    <div className="note warn">
      {words.missing}
      <ul className="missing">
        {!hasName && <li>{words.noName}</li>}
        {notRun.length > 0 && <li>{words.noRuns(notRun)}</li>}
        {unanswered.length > 0 && (
          <li>
            {words.noAnswers(unanswered.length)}{' '}
            {[...new Set(unanswered)].map((step) => (
              <button
                key={step}
                type="button"
                className="plain"
                onClick={() => enterStep({ ...place, step })}
              >
                {words.inStep(step + 1)}
              </button>
            ))}
          </li>
        )}
      </ul>
    </div>
  )
}
