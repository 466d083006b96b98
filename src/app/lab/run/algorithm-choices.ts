/*
 * The grouped options of the form's algorithm selector, and its search.
 */

import { type AlgorithmDefinition, algorithms } from '../../../engine/index.ts'
import { matchesSearch } from '../../base/words.ts'
import { runTexts } from './texts.ts'

type AlgorithmInfo = Pick<AlgorithmDefinition, 'id' | 'title' | 'goodFor' | 'source'>
type GroupName = keyof typeof runTexts.algorithms.groups

/**
 * Returns an algorithm's group. `partners` says with whom a worker exchanges, and `compressors` is
 * how many compressors the algorithm uses. The group 'papers' has the algorithms of the papers that
 * this project reproduces.
 */
const findGroup = ({
  id,
  partners,
  compressorCount,
}: Pick<AlgorithmDefinition, 'id' | 'partners' | 'compressorCount'>): GroupName => {
  if (['d-sum', 'gt-dsum', 'pr-sgd-m', 'gmc', 'gmc-plus'].includes(id)) return 'papers'
  if (['gt-muon', 'qg-gutm', 'd-muon', 'fedavg'].includes(id)) return 'recommended'
  if (partners === 'nobody') return 'nobody'
  return compressorCount > 0 ? `${partners}Compressed` : partners
}

const groupNames = Object.keys(runTexts.algorithms.groups) as GroupName[]

/**
 * The options of the selector. The featured algorithms come first. The others are grouped by their
 * communication pattern, and by whether they compress.
 */
export const algorithmChoices = groupNames.map((name) => ({
  group: runTexts.algorithms.groups[name],
  items: algorithms
    .filter((algorithm) => findGroup(algorithm) === name)
    .map(({ id, title }) => ({ value: id as string, label: title })),
}))

const algorithmsById = new Map<string, AlgorithmInfo>(
  algorithms.map((algorithm) => [algorithm.id, algorithm]),
)

export const describeAlgorithmPurpose = (id: string): string =>
  algorithmsById.get(id)?.goodFor ?? ''

/**
 * Whether each word of the search occurs in what is known about the algorithm: its names, its
 * paper, its group or what it is good for.
 */
export function matchesAlgorithmSearch(id: string, group: string, search: string): boolean {
  const { title = '', goodFor = '', source = '' } = algorithmsById.get(id) ?? {}
  return matchesSearch([id, title, goodFor, source, group].join(' '), search)
}
