import { Button, Group, TextInput } from '@mantine/core'
import { useState } from 'react'
import { pageTexts, tabStorage } from '../../../app/api/base.ts'
import { useActions, useLab } from '../../../app/api/lab.ts'
import { Dialog } from '../../../app/api/widgets.ts'
import { isPupilIn } from './classes.ts'
import { classTexts as texts } from './texts.ts'

/** Storage key that says that this tab has been asked. */
const WAS_ASKED_KEY = 'tabswarm-asked-name'

/** Asks whoever joins a class for a name, once, because “Tab 7” tells a teacher nothing. */
export function NameDialog() {
  const { rename } = useActions()
  const isPupil = useLab(({ room }) => isPupilIn(room))
  const [wasAsked, setWasAsked] = useState(() => tabStorage.getItem(WAS_ASKED_KEY) !== null)
  const [name, setName] = useState('')
  const submitName = () => {
    tabStorage.setItem(WAS_ASKED_KEY, 'true')
    setWasAsked(true)
    rename(name)
  }
  return (
    <Dialog
      opened={isPupil && !wasAsked}
      onClose={submitName}
      title={texts.askName}
      centered
      closeButtonProps={{ 'aria-label': pageTexts.close }}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault()
          submitName()
        }}
      >
        <TextInput
          aria-label={texts.askName}
          description={texts.nameHint}
          inputWrapperOrder={['input', 'description']}
          maxLength={30}
          value={name}
          onChange={({ currentTarget }) => setName(currentTarget.value)}
          data-autofocus
        />
        <Group mt="md" justify="flex-end">
          <Button type="submit">{texts.join}</Button>
        </Group>
      </form>
    </Dialog>
  )
}
