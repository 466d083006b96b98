import { Menu } from '@mantine/core'
import type { ReactElement } from 'react'
import { hasCifar } from '../lab/lessons/edition.ts'
import { allLessons, editionOf } from '../lab/lessons/library/index.ts'
import { type Lesson, minutesOf } from '../lab/lessons/schema.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { openLesson } from '../lab/lessons/visit.ts'
import { showScreen } from '../lab/page-actions.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'

/** Class name of the button that gets the focus when the user leaves a lesson. */
export const LESSONS_BUTTON = 'lessons-button'

/** The other pages lead here with this fragment. */
const isAskedFor = globalThis.location?.hash === '#lessons'
if (isAskedFor) history.replaceState(history.state, '', location.pathname + location.search)

/** The menu of lessons. */
export function LessonMenu() {
  return (
    <Menu position="bottom-end" width={340} returnFocus={false} defaultOpened={isAskedFor}>
      <Menu.Target>
        <button type="button" className={LESSONS_BUTTON}>
          {lessonTexts.lessons.menu}
        </button>
      </Menu.Target>
      <Menu.Dropdown className="lesson-menu" onClick={() => showScreen('dashboard')}>
        <Lessons onOpen={openLesson} />
        <Menu.Divider />
        <Slot name="lessonMenu" />
      </Menu.Dropdown>
    </Menu>
  )
}

/** The lessons of the library behind a button. */
export function LessonChoice({
  onOpen,
  children,
}: {
  onOpen(lesson: Lesson): void
  children: ReactElement
}) {
  return (
    <Menu width={340} middlewares={{ shift: { crossAxis: true, padding: 8 }, flip: false }}>
      <Menu.Target>{children}</Menu.Target>
      <Menu.Dropdown className="lesson-menu">
        <Lessons onOpen={onOpen} />
      </Menu.Dropdown>
    </Menu>
  )
}

function Lessons({ onOpen }: { onOpen(lesson: Lesson): void }) {
  const open = useLab(({ lesson }) => lesson?.lesson.id)
  const onCifar = useLab(hasCifar)
  const lessons = allLessons().map((lesson) => editionOf(lesson, onCifar))
  return lessons.map((lesson, i) => (
    <Menu.Item
      key={lesson.id}
      aria-current={lesson.id === open || undefined}
      onClick={() => onOpen(lesson)}
    >
      <strong>
        {i + 1}. <bdi>{lesson.title}</bdi>
      </strong>
      <span className="dim small" dir="auto">
        {lesson.summary}
      </span>
      <span className="small">{lessonTexts.lessons.about(lesson.audience, minutesOf(lesson))}</span>
    </Menu.Item>
  ))
}
