/*
 * Parses YAML with limits on size, depth and aliases, so that no file can make it take long.
 */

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
  aliasTargets: ReadonlyMap<Node, Node | undefined>
}

/**
 * Parses YAML from untrusted files.
 * @throws TextError if it is larger or deeper than any sweep needs
 */
export function parseYaml(text: string, lineCounter: LineCounter): YamlDocument {
  checkDepth(text)
  // The library's check for duplicate keys takes quadratic time, so `SweepReader` checks them
  // instead.
  const document = parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false })
  if (document.errors.some(({ message }) => message.includes('call stack'))) throw tooDeepError
  const anchors = new Map<string, Node>()
  const aliasTargets = new Map<Node, Node | undefined>()
  visit(document, {
    Node: (_, node) => {
      if (isAlias(node)) aliasTargets.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
    },
  })
  if (aliasTargets.size > MAX_ALIASES)
    throw new TextError(`has ${aliasTargets.size} aliases; at most ${MAX_ALIASES} are allowed`)
  return { document, aliasTargets }
}

const tooDeepError = new TextError('is nested too deeply')

/**
 * Limits the depth without parsing, by counting open brackets and the lists that begin on one line.
 */
function checkDepth(text: string): void {
  let openBrackets = 0
  let listsInLine = 0
  for (const token of new Lexer().lex(text)) {
    const type = CST.tokenType(token)
    if (type === 'newline') listsInLine = 0
    else if (type === 'flow-seq-start' || type === 'flow-map-start') openBrackets++
    else if (type === 'flow-seq-end' || type === 'flow-map-end') openBrackets--
    else if (type === 'seq-item-ind' || type === 'explicit-key-ind') listsInLine++
    if (openBrackets + listsInLine > MAX_DEPTH) throw tooDeepError
  }
}
