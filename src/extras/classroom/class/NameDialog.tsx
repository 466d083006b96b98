import { Button, Group, TextInput } from '@mantine/core'
import { useEffect, useState } from 'react'
import { browserStorage, pageTexts, tabStorage } from '../../../app/api/base.ts'
import { useActions, useLab } from '../../../app/api/lab.ts'
import { Dialog } from '../../../app/api/widgets.ts'
import { isPupilIn } from './classes.ts'
import { classTexts as texts } from './texts.ts'

/** Storage key that says that this tab has been asked. */
const WAS_ASKED_KEY = 'tabswarm-asked-name'

/** Storage key of the class that a pupil has joined last with this browser, and their name in it. */
const LAST_NAME_KEY = 'tabswarm-name-in-class'

function findFormerName(room: string): string {
  const [formerRoom, name] = JSON.parse(browserStorage.getItem(LAST_NAME_KEY) ?? '[]')
  return formerRoom === room ? name : ''
}

/**
 * Asks whoever joins a class for a name, once, because “Tab 7” tells a teacher nothing. A pupil who
 * comes back in a new tab has the name again, as soon as the closed tab is gone.
 */
export function NameDialog() {
  const { rename } = useActions()
  const isPupil = useLab(({ room }) => isPupilIn(room))
  const [wasAsked, setWasAsked] = useState(() => tabStorage.getItem(WAS_ASKED_KEY) !== null)
  const roomName = useLab(({ room }) => room.name)
  const [formerName] = useState(() => findFormerName(roomName))
  const isFormerNameFree = useLab(
    ({ room }) =>
      formerName !== '' && room.tabs.every((tab) => tab.self || tab.name !== formerName),
  )
  const [name, setName] = useState(formerName)
  const submitName = () => {
    tabStorage.setItem(WAS_ASKED_KEY, 'true')
    setWasAsked(true)
    rename(name)
    browserStorage.setItem(LAST_NAME_KEY, JSON.stringify([roomName, name.trim()]))
  }
  const isReturning = isPupil && !wasAsked && isFormerNameFree && name === formerName
  useEffect(() => {
    if (isReturning) submitName()
  })
  return (
    <Dialog
      opened={isPupil && !wasAsked && !isReturning}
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
