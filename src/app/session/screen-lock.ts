import { isTrainingInThisTab, useScreenSleep } from '../base/phone.ts'
import { useLab } from '../lab/store.ts'

/**
 * Holds a screen wake lock while this tab trains, because a laptop would fall asleep, and a dark
 * phone suspends its pages. Returns a function that stops this.
 * Browsers release the lock when the page is hidden, so it is requested again when the page
 * returns. Only secure pages may ask, and a browser may refuse. Safari grants it only right after a
 * tap, so it refuses if another tab has started the run. The next tap then asks again.
 */
export function keepScreenOn(): () => void {
  if (!('wakeLock' in navigator)) return () => {}
  let wakeLock: Promise<WakeLockSentinel | null> | null = null
  const requestWakeLock = (stateIfRefused: 'until tapped' | 'yes') => {
    wakeLock = navigator.wakeLock.request('screen').then(
      (sentinel) => {
        useScreenSleep.setState({ mayGoDark: 'no' })
        return sentinel
      },
      () => {
        useScreenSleep.setState({ mayGoDark: stateIfRefused })
        return null
      },
    )
  }
  const updateWakeLock = () => {
    const isTraining = isTrainingInThisTab(useLab.getState()) || useLab.getState().hasBackgroundRun
    const needsWakeLock = isTraining && !document.hidden
    if (needsWakeLock === (wakeLock !== null)) return
    if (needsWakeLock) return requestWakeLock('until tapped')
    void wakeLock?.then((sentinel) => sentinel?.release())
    wakeLock = null
  }
  const unsubscribe = useLab.subscribe(({ run, room, hasBackgroundRun }, previousState) => {
    if (
      run !== previousState.run ||
      room !== previousState.room ||
      hasBackgroundRun !== previousState.hasBackgroundRun
    )
      updateWakeLock()
  })
  document.addEventListener('visibilitychange', updateWakeLock)
  // This listens for `touchend`, because Safari fires no `click` for a tap outside of a button.
  document.addEventListener('touchend', () => {
    const isWaitingForTap = useScreenSleep.getState().mayGoDark === 'until tapped'
    // If even a request after a tap is refused, the screen may go dark for good.
    if (wakeLock && isWaitingForTap) requestWakeLock('yes')
  })
  return unsubscribe
}
