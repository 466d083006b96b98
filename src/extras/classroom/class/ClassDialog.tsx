/*
 * The dialogs and buttons with which a teacher opens a class, and pupils join it by its code. A
 * class is a locked room of tabs, and its code is the room's name.
 */

import { Box, Button, Group, TextInput } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { KeyRoundIcon, PresentationIcon } from 'lucide-react'
import { type FormEvent, useEffect, useState } from 'react'
import { pageTexts } from '../../../app/api/base.ts'
import { enterRoom, hasWebRtc, useActions, useLab } from '../../../app/api/lab.ts'
import { Dialog, StartPageButton } from '../../../app/api/widgets.ts'
import {
  findOwnClass,
  isPupilIn,
  isTeacherIn,
  joinClass,
  openClass,
  setCodeHidden,
  useCodeHidden,
} from './classes.ts'
import { classTexts as texts } from './texts.ts'

/** Returns the code of this browser's class, if pupils are in it and this tab is at home. */
function useOpenClass(): string | null {
  const { isRoomOccupied } = useActions()
  const isAtHome = useLab(({ room }) => room.isHome)
  const [openClassCode, setOpenClassCode] = useState<string | null>(null)
  useEffect(() => {
    const code = findOwnClass()
    if (code && isAtHome)
      void isRoomOccupied(code, '').then((isOpen) => setOpenClassCode(isOpen ? code : null))
  }, [isRoomOccupied, isAtHome])
  return openClassCode
}

/** Offers to open a class as its teacher, or to join one with a code. */
export function ClassDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const ownClass = findOwnClass()
  const isOwnClassOpen = useOpenClass() !== null
  return (
    <Dialog
      opened={opened}
      onClose={onClose}
      title={texts.leadClass}
      centered
      closeButtonProps={{ 'aria-label': pageTexts.close }}
    >
      {hasWebRtc ? (
        <>
          <Button
            size="lg"
            variant={isOwnClassOpen ? 'light' : 'filled'}
            fullWidth
            onClick={openClass}
            data-autofocus={!isOwnClassOpen || undefined}
          >
            {texts.teacher}
          </Button>
          <Box component="p" className="dim" mt={6} mb={18}>
            {texts.teacherHint}
          </Box>
          {ownClass && (
            <Button
              size="md"
              variant={isOwnClassOpen ? 'filled' : 'light'}
              fullWidth
              mb={18}
              onClick={() => enterRoom(ownClass)}
            >
              {texts.returnTo(ownClass)}
            </Button>
          )}
          <CodeField label={texts.codeField} />
        </>
      ) : (
        <p>{texts.unreachable}</p>
      )}
    </Dialog>
  )
}

/** The button on the start page that opens `ClassDialog`. */
export function LeadClassButton() {
  const [opened, { open, close }] = useDisclosure(false)
  return (
    <>
      <StartPageButton icon={<PresentationIcon />} text={texts.leadClass} onClick={open} />
      <ClassDialog opened={opened} onClose={close} />
    </>
  )
}

/** A button that asks for a code: for pupils, and for anybody else who knows the name of a room. */
function CodeButton() {
  const [opened, { open, close }] = useDisclosure(false)
  return (
    <>
      <Button
        className="code-button"
        variant="default"
        leftSection={<KeyRoundIcon />}
        onClick={open}
      >
        {texts.haveCode}
      </Button>
      <Dialog opened={opened} onClose={close} title={texts.haveCode} centered>
        {hasWebRtc ? <CodeField label={texts.codeOrLink} hasFocus /> : <p>{texts.unreachable}</p>}
      </Dialog>
    </>
  )
}

export function CodeField({ label, hasFocus = false }: { label: string; hasFocus?: boolean }) {
  const { isRoomOccupied } = useActions()
  const [code, setCode] = useState('')
  const [problem, setProblem] = useState('')
  const [isJoining, setIsJoining] = useState(false)
  const join = async (event: FormEvent) => {
    event.preventDefault()
    setIsJoining(true)
    setProblem(await joinClass(code, isRoomOccupied))
    setIsJoining(false)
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
        <Button type="submit" size="md" disabled={code.trim() === ''} loading={isJoining}>
          {texts.join}
        </Button>
      </Group>
      <Box role="alert" mt={10}>
        {problem && <p className="problem">{problem}</p>}
      </Box>
    </form>
  )
}

/**
 * In the header: a button to join a class, or for the teacher, one that shows the hidden code
 * again.
 */
export function HeaderCodeButton() {
  const isTeacher = useLab(({ room }) => isTeacherIn(room))
  const isCodeHidden = useCodeHidden()
  const isPupil = useLab(({ room }) => isPupilIn(room))
  const openClassCode = useOpenClass()
  if (openClassCode)
    return (
      <Button leftSection={<PresentationIcon />} onClick={() => enterRoom(openClassCode)}>
        {texts.returnTo(openClassCode)}
      </Button>
    )
  if (!isTeacher) return !isPupil && <CodeButton />
  return (
    isCodeHidden && (
      <Button
        className="code-button"
        variant="default"
        leftSection={<KeyRoundIcon />}
        onClick={() => setCodeHidden(false)}
      >
        {texts.showCode}
      </Button>
    )
  )
}
