import { UnstyledButton } from '@mantine/core'
import { showConnectionHelp } from '../../lab/page-actions.ts'
import { reachTexts } from './reach-texts.ts'

/**
 * Opens the dialog “Why can’t we connect?”.
 * @param isInline shows that question as a link within an error message. Otherwise the button has a
 * neutral label, for places where nothing has failed.
 */
export function ConnectionHelpButton({ isInline = false }: { isInline?: boolean }) {
  const openHelp = () => showConnectionHelp(true)
  return isInline ? (
    <button type="button" className="plain" aria-haspopup="dialog" onClick={openHelp}>
      {reachTexts.title}
    </button>
  ) : (
    <UnstyledButton className="more" aria-haspopup="dialog" onClick={openHelp}>
      Connections
    </UnstyledButton>
  )
}
