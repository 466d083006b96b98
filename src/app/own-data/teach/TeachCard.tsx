import { Button, Group, Tooltip } from '@mantine/core'
import { FileUpIcon, PencilIcon, UsersRoundIcon } from 'lucide-react'
import { isActive, isSteered } from '../../base/state.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { teachTexts } from '../../lab/own-data/teach-texts.ts'
import { ownTextTexts, writingTexts } from '../../lab/own-data/write-texts.ts'
import { showScreen } from '../../lab/page-actions.ts'
import { prepareWriting } from '../../lab/run/first-settings.ts'
import { useLab } from '../../lab/store.ts'

/**
 * Leads to “Teach it together”, “Write together” and people's own texts. A lesson needs the room for itself. In a room that another tab has locked, this
 * only leads back to what that tab has begun.
 */
export function TeachCard() {
  const isShown = useLab(({ lesson, composing }) => !lesson && !composing)
  // It stays where it is during a run, so that the form below does not jump.
  const disabled = useLab(({ run }) => isActive(run))
  const steered = useLab(({ room }) => isSteered(room))
  const teaches = useLab(({ room }) => room.classes.length > 0)
  if (!isShown || (steered && !teaches)) return null
  return (
    <Card title={teachTexts.title} gap={6} className="teach-card">
      <p className="dim">{teachTexts.summary}</p>
      <Group gap={6}>
        <Button variant="light" disabled={disabled} leftSection={<UsersRoundIcon />} onClick={() => showScreen('teach')}>
          {teachTexts.begin}
        </Button>
        {!steered && (
          <>
            <Tooltip label={writingTexts.togetherHint}>
              <Button variant="light" disabled={disabled} leftSection={<PencilIcon />} onClick={() => prepareWriting('speeches')}>
                {writingTexts.together}
              </Button>
            </Tooltip>
            <Tooltip label={ownTextTexts.beginHint}>
              <Button variant="light" disabled={disabled} leftSection={<FileUpIcon />} onClick={() => prepareWriting('own-texts')}>
                {ownTextTexts.begin}
              </Button>
            </Tooltip>
          </>
        )}
      </Group>
    </Card>
  )
}
