/*
 * The waiting room of a class. The teacher sees the code with which pupils join, and two activities
 * to start. Pupils see that they are in, and who else is.
 */

import './class.css'
import { Button, type ButtonProps, Group, SimpleGrid } from '@mantine/core'
import { BookOpenIcon, UsersRoundIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import { isOwnTabHost } from '../../../app/api/base.ts'
import { DeviceNote, LessonChoice, QrCode } from '../../../app/api/dashboard.ts'
import {
  createInvitation,
  leaveStartPage,
  showScreen,
  useActions,
  useLab,
  writeUrl,
} from '../../../app/api/lab.ts'
import type { Lesson } from '../../../app/api/lessons.ts'
import { openLesson, toShownLesson } from '../../../app/api/lessons.ts'
import { CodeField } from './ClassDialog.tsx'
import { isUnopenedClass, setCodeHidden, showClassView, useCodeHidden } from './classes.ts'
import { classTexts as texts } from './texts.ts'
export function ClassStart() {
  const room = useLab((state) => state.room)
  if (isUnopenedClass(room))
    return (
      <main className="class-start">
        <h2>{texts.nobodyIn(room.name)}</h2>
        <CodeField label={texts.codeOrLink} />
        <SubtleButton text={texts.stay} onClick={leaveStartPage} />
      </main>
    )
  const isTeacher = isOwnTabHost(room)
  return (
    <main className="class-start">
      {isTeacher ? <ClassCode /> : <h2>{texts.waitForTeacher}</h2>}
      {isTeacher && <ActivityButtons />}
      <section aria-label={texts.tabs}>
        <h3 role="status">{texts.pupilCount(room.tabs.filter(({ host }) => !host).length)}</h3>
        <Group component="ul" justify="center" gap={6} mt={8}>
          {room.tabs.map(({ id, name, self }) => (
            <li key={id} className={self ? 'tag you' : 'tag'} dir="auto">
              {name}
            </li>
          ))}
        </Group>
      </section>
      {isTeacher ? (
        <SubtleButton text={texts.moreControls} onClick={showClassView} />
      ) : (
        <SubtleButton text={texts.lookAround} onClick={leaveStartPage} />
      )}
    </main>
  )
}

const SubtleButton = ({ text, onClick }: { text: string; onClick(): void }) => (
  <Button variant="subtle" size="sm" onClick={onClick}>
    {text}
  </Button>
)

/** Lets the teacher choose a lesson, and shows it to the class. */
function ShowLessonButton(buttonProps: ButtonProps) {
  const { changePlan } = useActions()
  const presentLesson = (lesson: Lesson) => {
    openLesson(lesson)
    changePlan({ lesson: toShownLesson({ lesson, step: 0, code: null }, 0) })
  }
  return (
    <LessonChoice onOpen={presentLesson}>
      <Button leftSection={<BookOpenIcon size={20} />} {...buttonProps}>
        {texts.showLesson}
      </Button>
    </LessonChoice>
  )
}

function ActivityButtons() {
  return (
    <SimpleGrid cols={{ base: 1, xs: 2 }} spacing={12}>
      <Button
        size="xl"
        leftSection={<UsersRoundIcon size={20} />}
        onClick={() => showScreen('teach')}
      >
        {texts.teachPictures}
      </Button>
      <ShowLessonButton size="xl" />
    </SimpleGrid>
  )
}

/** The code of the class, where to type it, and a QR code that spares typing. */
function ClassCode({ children }: { children?: ReactNode }) {
  const { name, secret } = useLab((state) => state.room)
  const address = useLab((state) => state.signaling.address)
  const link = writeUrl(new URL(location.href), {
    draft: {},
    simulated: false,
    lesson: null,
    room: name,
    secret,
  })
  const invitation = createInvitation(link, address)
  return (
    <section className="class-code" aria-label={texts.invite}>
      {invitation && <QrCode text={invitation.url.href} />}
      <div>
        {/* A room with a secret cannot be entered by its name alone. */}
        <p>
          {invitation && !secret
            ? texts.howToJoin(invitation.url.origin + invitation.url.pathname)
            : texts.code}
        </p>
        <strong>{name}</strong>
        {children ?? <DeviceNote invitation={invitation} />}
      </div>
    </section>
  )
}

/**
 * Keeps the code on the teacher's screen for latecomers, whatever else is there, until the teacher
 * hides it.
 */
export function CodeBar() {
  const isHidden = useCodeHidden()
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  if (isHidden) return null
  return (
    <div className="code-bar">
      <ClassCode>
        <Group gap={6}>
          {!hasLesson && <ShowLessonButton variant="default" />}
          <Button variant="default" onClick={() => showScreen('class')}>
            {texts.larger}
          </Button>
          <Button variant="default" onClick={() => setCodeHidden(true)}>
            {texts.hideCode}
          </Button>
        </Group>
      </ClassCode>
    </div>
  )
}
