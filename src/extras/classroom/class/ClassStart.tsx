import './class.css'
import { Button, Group, SimpleGrid } from '@mantine/core'
import { BookOpenIcon, UsersRoundIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import { isHost } from '../../../app/api/base.ts'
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
import { CodeField } from './ClassDoor.tsx'
import { hideCode, isNobodyThere, showClassView, useCodeHidden } from './leading.ts'
import { classTexts as words } from './texts.ts'
/**
 * Where a class gathers. The teacher sees the code and two ways to begin; pupils see that they are
 * in, and who else is.
 */
export function ClassStart() {
  const room = useLab((state) => state.room)
  if (isNobodyThere(room))
    return (
      <main className="class-start">
        <h2>{words.nobodyIn(room.name)}</h2>
        <CodeField label={words.codeOrLink} />
        <Way text={words.stay} go={leaveStartPage} />
      </main>
    )
  const leads = isHost(room)
  return (
    <main className="class-start">
      {leads ? <ClassCode /> : <h2>{words.wait}</h2>}
      {leads && <Beginnings />}
      <section aria-label={words.tabs}>
        <h3 role="status">{words.here(room.tabs.length - 1)}</h3>
        <Group component="ul" justify="center" gap={6} mt={8}>
          {room.tabs.map(({ id, name, self }) => (
            <li key={id} className={self ? 'tag you' : 'tag'} dir="auto">
              {name}
            </li>
          ))}
        </Group>
      </section>
      {leads ? (
        <Way text={words.more} go={showClassView} />
      ) : (
        <Way text={words.lookAround} go={leaveStartPage} />
      )}
    </main>
  )
}

const Way = ({ text, go }: { text: string; go(): void }) => (
  <Button variant="subtle" size="sm" onClick={go}>
    {text}
  </Button>
)

function Beginnings() {
  const { changePlan } = useActions()
  const show = (lesson: Lesson) => {
    openLesson(lesson)
    changePlan({ lesson: toShownLesson({ lesson, step: 0, code: null }, 0) })
  }
  return (
    <SimpleGrid cols={{ base: 1, xs: 2 }} spacing={12}>
      <Button
        size="xl"
        leftSection={<UsersRoundIcon size={20} />}
        onClick={() => showScreen('teach')}
      >
        {words.teachPictures}
      </Button>
      <LessonChoice onOpen={show}>
        <Button size="xl" leftSection={<BookOpenIcon size={20} />}>
          {words.showLesson}
        </Button>
      </LessonChoice>
    </SimpleGrid>
  )
}

/** The code of the class, where to type it, and a QR code that spares typing. */
function ClassCode({ children }: { children?: ReactNode }) {
  const { name, secret } = useLab((state) => state.room)
  const address = useLab((state) => state.meeting.address)
  const link = writeUrl(new URL(location.href), {
    draft: {},
    simulated: false,
    lesson: null,
    room: name,
    secret,
  })
  const invitation = createInvitation(link, address)
  return (
    <section className="class-code" aria-label={words.invite}>
      {invitation && <QrCode text={invitation.url.href} />}
      <div>
        {/* A room with a secret cannot be entered by its name alone. */}
        <p>
          {invitation && !secret
            ? words.howToJoin(invitation.url.origin + invitation.url.pathname)
            : words.code}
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
  if (isHidden) return null
  return (
    <div className="code-bar">
      <ClassCode>
        <Group gap={6}>
          <Button variant="default" onClick={() => showScreen('class')}>
            {words.larger}
          </Button>
          <Button variant="default" onClick={() => hideCode(true)}>
            {words.hideCode}
          </Button>
        </Group>
      </ClassCode>
    </div>
  )
}
