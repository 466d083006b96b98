import { useLab } from '../../../app/lab/store.ts'

export const openComposer = () => useLab.setState({ composing: true, area: 'run' })
