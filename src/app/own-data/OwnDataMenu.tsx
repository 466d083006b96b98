import { Button, Menu } from '@mantine/core'
import { UsersRoundIcon } from 'lucide-react'
import { isActive, isSteered } from '../base/state.ts'
import { teachTexts } from '../lab/own-data/teach-texts.ts'
import { ownTextTexts, writingTexts } from '../lab/own-data/write-texts.ts'
import { showScreen } from '../lab/page-actions.ts'
import { prepareWriting } from '../lab/run/first-settings.ts'
import { useLab } from '../lab/store.ts'

/**
 * Leads to “Teach it together”, “Write together” and people's own texts. A lesson needs the room for itself. In a room that another tab has locked, this
 * only leads back to what that tab has begun.
 */
export function OwnDataMenu() {
  const isShown = useLab(({ lesson, composing }) => !lesson && !composing)
  // It stays where it is during a run, so that the form below does not jump.
  const disabled = useLab(({ run }) => isActive(run))
  const steered = useLab(({ room }) => isSteered(room))
  const teaches = useLab(({ room }) => room.classes.length > 0)
  if (!isShown || (steered && !teaches)) return null
  const item = (title: string, hint: string, go: () => void) => (
    <Menu.Item onClick={go}>
      <strong>{title}</strong>
      <span className="dim small">{hint}</span>
    </Menu.Item>
  )
  return (
    <Menu position="bottom-start" width={290}>
      <Menu.Target>
        <Button className="own-data-button" variant="subtle" mx={12} flex="none" disabled={disabled} leftSection={<UsersRoundIcon />}>
          {teachTexts.ownData}
        </Button>
      </Menu.Target>
      <Menu.Dropdown className="lesson-menu">
        {item(teachTexts.begin, teachTexts.summary, () => showScreen('teach'))}
        {!steered && item(writingTexts.together, writingTexts.togetherHint, () => prepareWriting('speeches'))}
        {!steered && item(ownTextTexts.begin, ownTextTexts.beginHint, () => prepareWriting('own-texts'))}
      </Menu.Dropdown>
    </Menu>
  )
}
