import { useLab } from '../../../app/api/lab.ts'

export const openComposer = () => useLab.setState({ composing: true, area: 'run' })
