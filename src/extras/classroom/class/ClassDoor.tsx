import { Box, Button, Group, TextInput } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { KeyRoundIcon, PresentationIcon } from 'lucide-react'
import { type FormEvent, useState } from 'react'
import { pageTexts } from '../../../app/api/base.ts'
import { canReachOthers, enterRoom, swarmTexts, useActions, useLab } from '../../../app/api/lab.ts'
import { Dialog, Door } from '../../../app/api/widgets.ts'
import { hideCode, isPupilIn, joinClass, leadsClass, openClass, useCodeHidden } from './leading.ts'
import { classTexts as words } from './texts.ts'

/** Asks who leads the class: this tab, or somebody whose code is known. */
export function ClassDoor({ opened, onClose }: { opened: boolean; onClose(): void }) {
  return (
    <Dialog
      opened={opened}
      onClose={onClose}
      title={words.door}
      centered
      closeButtonProps={{ 'aria-label': pageTexts.close }}
    >
      {canReachOthers ? (
        <>
          <Button size="lg" fullWidth onClick={openClass} data-autofocus>
            {words.teacher}
          </Button>
          <Box component="p" className="dim" mt={6} mb={18}>
            {words.teacherHint}
          </Box>
          <CodeField label={words.codeField} />
        </>
      ) : (
        <p>{words.unreachable}</p>
      )}
    </Dialog>
  )
}

/** The way to a class on the first screen. */
export function LeadDoor() {
  const [opened, { open, close }] = useDisclosure(false)
  return (
    <>
      <Door icon={<PresentationIcon />} text={words.door} go={open} />
      <ClassDoor opened={opened} onClose={close} />
    </>
  )
}

/** A button for pupils, and for everybody whom somebody has told the name of a room. */
export function CodeButton() {
  const [opened, { open, close }] = useDisclosure(false)
  const company = useLab((state) => state.company)
  return (
    <>
      <Button
        className="code-button"
        variant="default"
        leftSection={<KeyRoundIcon />}
        onClick={open}
      >
        {words.haveCode}
      </Button>
      <Dialog opened={opened} onClose={close} title={words.haveCode} centered>
        {canReachOthers ? (
          <CodeField label={words.codeOrLink} hasFocus />
        ) : (
          <p>{words.unreachable}</p>
        )}
        {company && (
          <Group justify="space-between" mt={6}>
            {swarmTexts.company.offer(company)}
            <Button variant="light" onClick={() => enterRoom(company.room)}>
              {swarmTexts.company.join}
            </Button>
          </Group>
        )}
      </Dialog>
    </>
  )
}

export function CodeField({ label, hasFocus = false }: { label: string; hasFocus?: boolean }) {
  const { isRoomOccupied } = useActions()
  const [code, setCode] = useState('')
  const [problem, setProblem] = useState('')
  const [looking, setLooking] = useState(false)
  const join = async (event: FormEvent) => {
    event.preventDefault()
    setLooking(true)
    setProblem(await joinClass(code, isRoomOccupied))
    setLooking(false)
  }
  return (
    <form onSubmit={(event) => void join(event)}>
      <Group align="end" gap="xs">
        <TextInput
          flex={1}
          label={label}
          size="md"
          data-autofocus={hasFocus || undefined}
          autoCorrect="off"
          spellCheck={false}
          autoComplete="off"
          autoCapitalize="none"
          value={code}
          onChange={({ currentTarget }) => setCode(currentTarget.value)}
        />
        <Button type="submit" size="md" disabled={code.trim() === ''} loading={looking}>
          {words.join}
        </Button>
      </Group>
      <Box role="alert" mt={10}>
        {problem && <p className="problem">{problem}</p>}
      </Box>
    </form>
  )
}

/** In the header: a way into a class, and for the teacher the way back to a code that is hidden. */
export function HeaderCode() {
  const leads = useLab(({ room }) => leadsClass(room))
  const isHidden = useCodeHidden()
  const isPupil = useLab(({ room }) => isPupilIn(room))
  if (!leads) return !isPupil && <CodeButton />
  return (
    isHidden && (
      <Button
        className="code-button"
        variant="default"
        leftSection={<KeyRoundIcon />}
        onClick={() => hideCode(false)}
      >
        {words.showCode}
      </Button>
    )
  )
}
