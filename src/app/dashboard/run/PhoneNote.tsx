import { isPhone, trainsHere, useDarkScreen } from '../../base/phone.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useLab } from '../../lab/store.ts'

/**
 * On phones, says during training what happens when they are locked, and what keeps the screen on.
 */
export function PhoneNote() {
  const others = useLab((state) =>
    trainsHere(state) ? (state.run?.simulation ? 0 : (state.run?.workers.length ?? 1) - 1) : null,
  )
  const screen = useDarkScreen(({ mayGoDark }) => pageTexts.screen[mayGoDark])
  if (others === null || !isPhone()) return null
  return (
    <p className={screen ? 'note warn' : 'dim'}>
      {[screen, pageTexts.phoneNote(others > 0)].filter(Boolean).join(' ')}
    </p>
  )
}
