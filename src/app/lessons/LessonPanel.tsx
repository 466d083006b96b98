/* The place of the open lesson, above the form. Its card is loaded with the first lesson. */

import { isEmbedded } from '../base/embedded.ts'
import { isLockedByOtherTab } from '../base/state.ts'
import { isFollowingHostLesson } from '../lab/lessons/position.ts'
import type { LessonPosition } from '../lab/lessons/schema.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { lazyExport } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { goToHostLesson } from './follow-class.ts'
import { LESSONS_BUTTON_CLASS } from './LessonMenu.tsx'
import './lessons.css'
import { Button } from '@mantine/core'
import { Suspense, useEffect, useRef } from 'react'

const LessonCard = lazyExport(() => import('./LessonCard.tsx'), 'LessonCard')
const { presentation: presentationTexts } = lessonTexts

/**
 * Shows the open lesson. If the user has left the lesson that the host presents, shows a button
 * that leads back to it.
 */
export const LessonPanel = () => (
  // Outside of the component whose effect moves the focus, so that the effect waits for the card.
  <Suspense>
    <OpenLesson />
  </Suspense>
)

function OpenLesson() {
  const position = useLab((state) => state.lesson)
  const heading = useHeadingFocus(position)
  return position ? <LessonCard position={position} heading={heading} /> : <BackToClassLesson />
}

function BackToClassLesson() {
  const hostLesson = useLab(({ room }) => (isLockedByOtherTab(room) ? room.lesson : null))
  return (
    hostLesson && (
      <section className="card lesson">
        <p>{presentationTexts.leftLesson}</p>
        <Button variant="light" onClick={() => goToHostLesson(hostLesson)}>
          {presentationTexts.back}
        </Button>
      </section>
    )
  )
}

/**
 * Moves the focus to the heading of a new step, and to the menu of lessons when the user leaves a
 * lesson. Loading the page moves no focus.
 */
function useHeadingFocus(position: LessonPosition | null) {
  const heading = useRef<HTMLHeadingElement>(null)
  const previousPosition = useRef(position)
  useEffect(() => {
    if (position === previousPosition.current) return
    previousPosition.current = position
    if (!position) document.querySelector<HTMLElement>(`.${LESSONS_BUTTON_CLASS}`)?.focus()
    heading.current?.focus()
    heading.current?.closest('section')?.scrollIntoView({ block: isEmbedded ? 'nearest' : 'start' })
    // On a phone, the student's own shard of the data is shown above the lesson, and must stay in
    // sight.
    if (isFollowingHostLesson(useLab.getState()))
      heading.current?.closest('main')?.scrollTo({ top: 0 })
  }, [position])
  return heading
}
