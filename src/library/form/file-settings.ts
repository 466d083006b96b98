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
  /** The setting whose value may be the name of a file. */
  path: string
  /** The value that this setting gets if it names a file. */
  valueForFile: string
  /** The setting that gets the file's content. */
  contentPath: string
  maxBytes: number
  /** Returns the content in its short form, or what is wrong with it. */
  read(text: string): { text: string } | string
  /** Describes the kind of file, for error messages. */
  expected: string
}

export const fileSettings: readonly FileSetting[] = [
  {
    path: 'topology',
    valueForFile: 'own-graph',
    contentPath: 'graph',
    maxBytes: MAX_GRAPH_FILE_LENGTH,
    read: readGraph,
    expected: 'a file with an edge list or a mixing matrix',
  },
  {
    path: 'partition',
    valueForFile: 'own-indices',
    contentPath: 'indices',
    maxBytes: MAX_INDICES_FILE_LENGTH,
    read: parseOwnIndices,
    expected: 'a JSON file with the indices of each worker',
  },
]

export const isFileContentSetting = (path: string): boolean =>
  fileSettings.some(({ contentPath }) => contentPath === path)

/**
 * Servers refuse URLs of more than 8,000 characters, in which a semicolon takes three. The Windows
 * shell refuses commands of that length too.
 */
const MAX_INLINE_LENGTH = 2_000

/**
 * Whether a value is too long for links and commands, which must then leave it out. Settings that
 * lack the value are refused, so it is never lost silently.
 */
export const isTooLongToInline = (path: string, value: unknown): boolean =>
  isFileContentSetting(path) && String(value).length > MAX_INLINE_LENGTH
