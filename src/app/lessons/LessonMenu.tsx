/*
 * The menus from which the user opens a lesson, which is a guided sequence of runs.
 */

import { Menu } from '@mantine/core'
import type { ReactElement } from 'react'
import { isCifarAvailable } from '../lab/lessons/edition.ts'
import { listLessons, selectEdition } from '../lab/lessons/library/index.ts'
import { estimateLessonMinutes, type Lesson } from '../lab/lessons/schema.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { openLesson } from '../lab/lessons/visit.ts'
import { showScreen } from '../lab/page-actions.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'

/** Class name of the button that gets the focus when the user leaves a lesson. */
export const LESSONS_BUTTON_CLASS = 'lessons-button'

/** The site's other pages link to this menu with the fragment `#lessons`. */
const shouldOpenOnLoad = globalThis.location?.hash === '#lessons'
if (shouldOpenOnLoad) history.replaceState(history.state, '', location.pathname + location.search)

/** The menu of lessons in the header. */
export function LessonMenu() {
  return (
    <Menu position="bottom-end" width={340} returnFocus={false} defaultOpened={shouldOpenOnLoad}>
      <Menu.Target>
        <button type="button" className={LESSONS_BUTTON_CLASS}>
          {lessonTexts.lessons.menu}
        </button>
      </Menu.Target>
      <Menu.Dropdown className="lesson-menu" onClick={() => showScreen('dashboard')}>
        <LessonItems onOpen={openLesson} />
        <Menu.Divider />
        <Slot name="lessonMenu" />
      </Menu.Dropdown>
    </Menu>
  )
}

/** A menu of the built-in lessons, opened by the button that is its child. */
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
        <LessonItems onOpen={onOpen} />
      </Menu.Dropdown>
    </Menu>
  )
}

function LessonItems({ onOpen }: { onOpen(lesson: Lesson): void }) {
  const openLessonId = useLab(({ lesson }) => lesson?.lesson.id)
  const hasCifarData = useLab(isCifarAvailable)
  const lessons = listLessons().map((lesson) => selectEdition(lesson, hasCifarData))
  return lessons.map((lesson, i) => (
    <Menu.Item
      key={lesson.id}
      aria-current={lesson.id === openLessonId || undefined}
      onClick={() => onOpen(lesson)}
    >
      <strong>
        {i + 1}. <bdi>{lesson.title}</bdi>
      </strong>
      <span className="dim small" dir="auto">
        {lesson.summary}
      </span>
      <span className="small">
        {lessonTexts.lessons.about(lesson.audience, estimateLessonMinutes(lesson))}
      </span>
    </Menu.Item>
  ))
}
