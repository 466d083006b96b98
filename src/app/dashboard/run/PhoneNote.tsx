import { isPhone, isTrainingInThisTab, useScreenSleep } from '../../base/phone.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useLab } from '../../lab/store.ts'

/**
 * On a phone that is training, tells the user what happens if the screen locks, and how to keep it
 * on.
 */
export function PhoneNote() {
  // Null while this tab is not training.
  const otherTabCount = useLab((state) => {
    if (!isTrainingInThisTab(state)) return null
    return state.run?.simulation ? 0 : (state.run?.workers.length ?? 1) - 1
  })
  const screenWarning = useScreenSleep(({ mayGoDark }) => pageTexts.screen[mayGoDark])
  if (otherTabCount === null || !isPhone()) return null
  return (
    <p className={screenWarning ? 'note warn' : 'dim'}>
      {[screenWarning, pageTexts.phoneNote(otherTabCount > 0)].filter(Boolean).join(' ')}
    </p>
  )
}
