import { trainsHere, useDarkScreen } from '../base/phone.ts'
import { useLab } from '../lab/store.ts'

/**
 * Keeps the screen on while this tab trains. A laptop would fall asleep, and a dark phone stops its
 * pages. Browsers end this when the page is hidden, so it is asked for again when the page returns.
 * Only secure pages may ask, and no browser has to agree: Safari refuses until the page was tapped
 * a moment ago, and so it does where somebody else has started the run. Then the next tap asks
 * again. Returns a function that stops this.
 */
export function keepScreenOn(): () => void {
  if (!('wakeLock' in navigator)) return () => {}
  let lock: Promise<WakeLockSentinel | null> | null = null
  const ask = (refused: 'until tapped' | 'yes') => {
    lock = navigator.wakeLock.request('screen').then(
      (sentinel) => {
        useDarkScreen.setState({ mayGoDark: 'no' })
        return sentinel
      },
      () => {
        useDarkScreen.setState({ mayGoDark: refused })
        return null
      },
    )
  }
  const follow = () => {
    const trains = trainsHere(useLab.getState()) || useLab.getState().trainsAside
    const wanted = trains && !document.hidden
    if (wanted === (lock !== null)) return
    if (wanted) return ask('until tapped')
    void lock?.then((sentinel) => sentinel?.release())
    lock = null
  }
  const stop = useLab.subscribe(({ run, room, trainsAside }, before) => {
    if (run !== before.run || room !== before.room || trainsAside !== before.trainsAside) follow()
  })
  document.addEventListener('visibilitychange', follow)
  // Safari sends no click for a tap beside buttons.
  document.addEventListener(
    'touchend',
    () => lock && useDarkScreen.getState().mayGoDark === 'until tapped' && ask('yes'),
  )
  return stop
}
