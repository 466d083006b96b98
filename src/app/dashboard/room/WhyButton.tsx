import { UnstyledButton } from '@mantine/core'
import { showWhy } from '../../lab/page-actions.ts'
import { reachTexts } from './reach-words.ts'

/**
 * Opens “Why can’t we connect?”.
 * @param plain looks like a link within a sentence
 */
export function WhyButton({ plain = false }: { plain?: boolean }) {
  const ask = () => showWhy(true)
  return plain ? (
    <button type="button" className="plain" aria-haspopup="dialog" onClick={ask}>
      {reachTexts.title}
    </button>
  ) : (
    <UnstyledButton className="more" aria-haspopup="dialog" onClick={ask}>
      {reachTexts.title}
    </UnstyledButton>
  )
}
