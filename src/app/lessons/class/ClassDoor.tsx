import { useActions } from '../../lab/actions.ts'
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
          <p className="class-door-hint dim">{words.teacherHint}</p>
          <CodeField />
        </>
      ) : (
        <p>{words.unreachable}</p>
      )}
    </Dialog>
  )
}

function CodeField() {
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
          label={words.codeField}
          autoComplete="off"
          autoCapitalize="none"
          value={code}
          onChange={({ currentTarget }) => setCode(currentTarget.value)}
        />
        <Button type="submit" variant="default" disabled={code.trim() === ''} loading={looking}>
          {words.join}
        </Button>
      </Group>
      <Box role="alert" mt={10}>
        {problem && <p className="problem">{problem}</p>}
      </Box>
    </form>
  )
}
