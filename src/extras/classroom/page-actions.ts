/* Changes the fields that the classroom adds to the page's store. */

import { TabMemory } from '../../app/api/base.ts'
import { useLab } from '../../app/api/lab.ts'

export const openComposer = (): void => useLab.setState({ composing: true, area: 'run' })
export const closeComposer = (): void => useLab.setState({ composing: false })
export const setChecking = (checking: boolean): void => useLab.setState({ checking })

/** Opens the composer or the check again if it was open before a reload. */
export function keepOpenAcrossReloads(name: 'composing' | 'checking', open: () => void): void {
  const wasOpen = new TabMemory<boolean>(name)
  if (wasOpen.get()) open()
  useLab.subscribe((state, previousState) => {
    if (state[name] !== previousState[name]) wasOpen.set(state[name])
  })
}
