import { NativeSelect } from '@mantine/core'
import { formatDateTime } from '../../../app/api/base.ts'
import { logErrors, useItemList, useLab } from '../../../app/api/lab.ts'
import { listLessons } from '../../../app/api/lessons.ts'
import { openDraft, openDraftKey, savedDrafts, startDraft } from './drafts.ts'
import { composerTexts as texts } from './texts.ts'

/**
 * Lets the teacher go on with another of their drafts, or start one from an existing lesson: the one
 * that is open, or a built-in one.
 */
export function DraftSelect() {
  const otherDrafts = useItemList(savedDrafts).filter(({ key }) => key !== openDraftKey.get())
  // The store's `lesson` holds the lesson that is open together with its current step, or null.
  const shownLesson = useLab(({ lesson }) => lesson)
  // Only a lesson that came from a link or a file has a `code`: its encoded content.
  const customLessons = shownLesson?.code ? [shownLesson.lesson] : []
  const options = [
    ...otherDrafts.map(({ key, name, savedAtMs }) => ({
      label: texts.draft(name, formatDateTime(savedAtMs)),
      open: () => openDraft(key),
    })),
    ...[...customLessons, ...listLessons()].map((lesson) => ({
      label: lesson.title,
      open: () => startDraft(lesson),
    })),
  ]
  return (
    <NativeSelect
      label={texts.beginWith}
      value=""
      data={[
        { value: '', label: texts.choose },
        ...options.map(({ label }, i) => ({ value: String(i), label })),
      ]}
      onChange={({ currentTarget: { value } }) =>
        value !== '' && logErrors(options[Number(value)].open)
      }
    />
  )
}
