/* Changes the fields that the classroom adds to the page's store. */

import { useLab } from '../../app/api/lab.ts'

export const openComposer = (): void => useLab.setState({ composing: true, area: 'run' })
export const closeComposer = (): void => useLab.setState({ composing: false })
export const setChecking = (checking: boolean): void => useLab.setState({ checking })
