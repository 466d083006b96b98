import { Button, Group, TextInput } from '@mantine/core'
import { useState } from 'react'
import { pageTexts, tabStorage } from '../../../app/api/base.ts'
import { useActions, useLab } from '../../../app/api/lab.ts'
import { Dialog } from '../../../app/api/widgets.ts'
import { isPupilIn } from './leading.ts'
import { classTexts as words } from './texts.ts'

/** Storage key that says that this tab has been asked. */
const ASKED_KEY = 'tabswarm-asked-name'

/** Asks whoever joins a class for a name, once, because “Tab 7” tells a teacher nothing. */
export function NameDialog() {
  const { rename } = useActions()
  const isPupil = useLab(({ room }) => isPupilIn(room))
  const [isAsked, setAsked] = useState(() => tabStorage.getItem(ASKED_KEY) !== null)
  const [name, setName] = useState('')
  const answer = () => {
    tabStorage.setItem(ASKED_KEY, 'true')
    setAsked(true)
    rename(name)
  }
  return (
    <Dialog
      opened={isPupil && !isAsked}
      onClose={answer}
      title={words.askName}
      centered
      closeButtonProps={{ 'aria-label': pageTexts.close }}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault()
          answer()
        }}
      >
        <TextInput
          aria-label={words.askName}
          description={words.nameHint}
          inputWrapperOrder={['input', 'description']}
          maxLength={30}
          value={name}
          onChange={({ currentTarget }) => setName(currentTarget.value)}
          data-autofocus
        />
        <Group mt="md" justify="flex-end">
          <Button type="submit">{words.join}</Button>
        </Group>
      </form>
    </Dialog>
  )
}
