import { type AlgorithmDefinition, algorithms } from '../../../engine/index.ts'
import { runTexts } from './texts.ts'

type Choice = Pick<AlgorithmDefinition, 'id' | 'title' | 'goodFor' | 'source'>
type GroupName = keyof typeof runTexts.algorithms.groups

const groupOf = ({ partners, compressors }: Pick<AlgorithmDefinition, 'partners' | 'compressors'>): GroupName => {
  if (partners === 'nobody') return 'nobody'
  return compressors > 0 ? `${partners}Compressed` : partners
}

const groupNames = Object.keys(runTexts.algorithms.groups) as GroupName[]

/** Options for the choice of an algorithm, in groups by who exchanges with whom, and whether compressed. */
export const algorithmChoices = groupNames.map((name) => ({
  group: runTexts.algorithms.groups[name],
  items: algorithms.filter((algorithm) => groupOf(algorithm) === name).map(({ id, title }) => ({ value: id as string, label: title })),
}))

const choices = new Map<string, Choice>(algorithms.map((algorithm) => [algorithm.id, algorithm]))

export const goodForOf = (id: string): string => choices.get(id)?.goodFor ?? ''

/** Whether each word of the search occurs in what is known about the algorithm: its names, its paper, its group or what it is good for. */
export function isFound(id: string, group: string, search: string): boolean {
  const { title = '', goodFor = '', source = '' } = choices.get(id) ?? {}
  const known = [id, title, goodFor, source, group].join(' ').toLowerCase()
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => known.includes(word))
}
