/*
 * Settings that flags and sweeps take from a file: `--topology barbell.edgelist` chooses
 * `own-graph`, and the setting `graph` gets the content.
 */

import {
  MAX_GRAPH_FILE_LENGTH,
  MAX_INDICES_FILE_LENGTH,
  parseOwnIndices,
  readGraph,
} from '../../engine/index.ts'

interface FileSetting {
  /** the choice that may be the name of a file */
  path: string
  /** its value then */
  option: string
  /** the setting with the content */
  content: string
  maxBytes: number
  /** Returns the content in its short form, or what is wrong with it. */
  read(text: string): { text: string } | string
  expected: string
}

export const fileSettings: readonly FileSetting[] = [
  {
    path: 'topology',
    option: 'own-graph',
    content: 'graph',
    maxBytes: MAX_GRAPH_FILE_LENGTH,
    read: readGraph,
    expected: 'a file with an edge list or a mixing matrix',
  },
  {
    path: 'partition',
    option: 'own-indices',
    content: 'indices',
    maxBytes: MAX_INDICES_FILE_LENGTH,
    read: parseOwnIndices,
    expected: 'a JSON file with the indices of each worker',
  },
]

export const isFileContent = (path: string): boolean =>
  fileSettings.some(({ content }) => content === path)

/**
 * Servers refuse addresses of more than 8,000 characters, in which a semicolon takes three, and the
 * shell of Windows such commands.
 */
const MAX_QUOTED_LENGTH = 2_000

/**
 * Whether links and commands must do without a value. Settings that lack it are refused, so it is
 * never lost in silence.
 */
export const isTooLongToQuote = (path: string, value: unknown): boolean =>
  isFileContent(path) && String(value).length > MAX_QUOTED_LENGTH
