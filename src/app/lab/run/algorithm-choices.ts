import { type AlgorithmDefinition, algorithms } from '../../../engine/index.ts'
import { hasWords } from '../../base/words.ts'
import { runTexts } from './texts.ts'

type Choice = Pick<AlgorithmDefinition, 'id' | 'title' | 'goodFor' | 'source'>
type GroupName = keyof typeof runTexts.algorithms.groups

const findGroup = ({
  id,
  partners,
  compressors,
}: Pick<AlgorithmDefinition, 'id' | 'partners' | 'compressors'>): GroupName => {
  if (['d-sum', 'gt-dsum', 'pr-sgd-m', 'gmc', 'gmc-plus'].includes(id)) return 'papers'
  if (['gt-muon', 'qg-gutm', 'd-muon', 'fedavg'].includes(id)) return 'recommended'
  if (partners === 'nobody') return 'nobody'
  return compressors > 0 ? `${partners}Compressed` : partners
}

const groupNames = Object.keys(runTexts.algorithms.groups) as GroupName[]

/**
 * Options for the choice of an algorithm: the main ones, and then groups by who exchanges with
 * whom, and whether compressed.
 */
export const algorithmChoices = groupNames.map((name) => ({
  group: runTexts.algorithms.groups[name],
  items: algorithms
    .filter((algorithm) => findGroup(algorithm) === name)
    .map(({ id, title }) => ({ value: id as string, label: title })),
}))

const choices = new Map<string, Choice>(algorithms.map((algorithm) => [algorithm.id, algorithm]))

export const describePurpose = (id: string): string => choices.get(id)?.goodFor ?? ''

/**
 * Whether each word of the search occurs in what is known about the algorithm: its names, its
 * paper, its group or what it is good for.
 */
export function isFound(id: string, group: string, search: string): boolean {
  const { title = '', goodFor = '', source = '' } = choices.get(id) ?? {}
  return hasWords([id, title, goodFor, source, group].join(' '), search)
}
