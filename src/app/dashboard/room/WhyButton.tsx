import { UnstyledButton } from '@mantine/core'
import { showConnectionHelp } from '../../lab/page-actions.ts'
import { reachTexts } from './reach-words.ts'

/**
 * Opens “Why can’t we connect?”.
 * @param plain looks like a link within a sentence. Otherwise it stands where nothing has failed,
 * and asks no question.
 */
export function WhyButton({ plain = false }: { plain?: boolean }) {
  const ask = () => showConnectionHelp(true)
  return plain ? (
    <button type="button" className="plain" aria-haspopup="dialog" onClick={ask}>
      {reachTexts.title}
    </button>
  ) : (
    <UnstyledButton className="more" aria-haspopup="dialog" onClick={ask}>
      Connections
    </UnstyledButton>
  )
}
