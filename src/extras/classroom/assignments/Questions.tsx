import { Stack, Textarea } from '@mantine/core'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { getLessonStep } from '../../../app/api/lessons.ts'
import { MAX_ANSWER_LENGTH, useAnswers } from './answers.ts'
import { handInTexts } from './texts.ts'

/** The questions of a lesson's step, with a field for each answer. */
export function Questions({ position }: { position: LessonPosition }) {
  const { questions } = getLessonStep(position)
  const { getAnswer, setAnswer } = useAnswers(position.lesson)
  if (questions.length === 0) return null
  return (
    <Stack component="section" gap={8} aria-label={handInTexts.questions}>
      {questions.map((question) => (
        <Textarea
          key={question}
          label={<bdi>{question}</bdi>}
          autosize
          minRows={3}
          maxLength={MAX_ANSWER_LENGTH}
          dir="auto"
          value={getAnswer(question)}
          onChange={({ currentTarget }) => setAnswer(question, currentTarget.value)}
        />
      ))}
      <p className="dim small">{handInTexts.answerHint}</p>
    </Stack>
  )
}
