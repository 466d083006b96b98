/* Parses YAML in a time that no file can make long. */

import {
  CST,
  type Document,
  isAlias,
  Lexer,
  type LineCounter,
  type Node,
  parseDocument,
  visit,
} from 'yaml'
import { TextError } from '../../../engine/index.ts'

/**
 * The largest file to read. The seeds of 20,000 runs, the most that a sweep can have, take about
 * half of it.
 */
export const MAX_SWEEP_BYTES = 250_000
/**
 * A sweep needs 5 levels. The parser's time grows with the square of the depth, and in the end its
 * stack overflows.
 */
const MAX_DEPTH = 50
/** The number of aliases is limited, because each can stand for much text. */
const MAX_ALIASES = 1_000

export interface YamlDocument {
  document: Document
  /** the node that each alias stands for */
  meant: ReadonlyMap<Node, Node | undefined>
}

/**
 * Parses YAML from untrusted files.
 * @throws TextError if it is larger or deeper than any sweep needs
 */
export function parseYaml(text: string, lineCounter: LineCounter): YamlDocument {
  refuseDeep(text)
  // The library's check for duplicate keys takes quadratic time, so `SweepReader` checks them
  // instead.
  const document = parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false })
  if (document.errors.some(({ message }) => message.includes('call stack'))) throw tooDeep
  const anchors = new Map<string, Node>()
  const meant = new Map<Node, Node | undefined>()
  visit(document, {
    Node: (_, node) => {
      if (isAlias(node)) meant.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
    },
  })
  if (meant.size > MAX_ALIASES)
    throw new TextError(`has ${meant.size} aliases; at most ${MAX_ALIASES} are allowed`)
  return { document, meant }
}

const tooDeep = new TextError('is nested too deeply')

/**
 * Limits the depth without parsing, by counting open brackets and the lists that begin on one line.
 */
function refuseDeep(text: string): void {
  let [open, inLine] = [0, 0]
  for (const token of new Lexer().lex(text)) {
    const type = CST.tokenType(token)
    if (type === 'newline') inLine = 0
    else if (type === 'flow-seq-start' || type === 'flow-map-start') open++
    else if (type === 'flow-seq-end' || type === 'flow-map-end') open--
    else if (type === 'seq-item-ind' || type === 'explicit-key-ind') inLine++
    if (open + inLine > MAX_DEPTH) throw tooDeep
  }
}
