import { isPhone, isTrainingInThisTab, useScreenSleep } from '../../base/phone.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useLab } from '../../lab/store.ts'

/**
 * Tells the user of a phone that is training what happens if it is locked, and how to keep the
 * screen on.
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
