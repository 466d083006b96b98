import { useDisclosure } from '@mantine/hooks'
import { KeyRoundIcon } from 'lucide-react'
import { useActions } from '../../lab/actions.ts'
import { enterRoom } from '../../lab/room/home.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLab } from '../../lab/store.ts'
import './class.css'
import { Box, Button, Group, TextInput } from '@mantine/core'
import { type FormEvent, useState } from 'react'
import { pageTexts } from '../../base/texts/page.ts'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { openClass } from '../../lab/class/leading.ts'
import { classTexts as words } from '../../lab/class/texts.ts'
import { canReachOthers } from '../../lab/room/room-on-screen.ts'

/** Asks who leads the class: this tab, or somebody whose code is known. */
export function ClassDoor({ opened, onClose }: { opened: boolean; onClose(): void }) {
  return (
    <Dialog opened={opened} onClose={onClose} title={words.door} centered closeButtonProps={{ 'aria-label': pageTexts.close }}>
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

/** A button for pupils, and for everybody whom somebody has told the name of a room. */
export function CodeButton() {
  const [opened, { open, close }] = useDisclosure(false)
  const company = useLab((state) => state.company)
  return (
    <>
      <Button className="code-button" variant="default" leftSection={<KeyRoundIcon />} onClick={open}>
        {words.haveCode}
      </Button>
      <Dialog opened={opened} onClose={close} title={words.haveCode} centered>
        {canReachOthers ? <CodeField label={words.codeOrLink} hasFocus /> : <p>{words.unreachable}</p>}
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
  const { joinClass } = useActions()
  const [code, setCode] = useState('')
  const [problem, setProblem] = useState('')
  const [looking, setLooking] = useState(false)
  const join = async (event: FormEvent) => {
    event.preventDefault()
    setLooking(true)
    setProblem(await joinClass(code))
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
