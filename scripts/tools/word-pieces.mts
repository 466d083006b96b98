// Chooses the pieces of words in src/engine/data/vocabulary.ts. Prints them. npx tsx
// scripts/tools/word-pieces.mts ARCHIVE
import { WORD_PIECE_COUNT } from '../../src/engine/data/vocabulary.ts'
import { readSpeeches } from '../speeches/read-archive.mts'

/** A word with the space before it, as the parts that it consists of so far. */
interface Word {
  parts: string[]
  count: number
}

const { texts } = await readSpeeches(process.argv[2])
const counts = new Map<string, number>()
for (const [word] of texts.join('').matchAll(/ ?[a-zA-Z]+/g))
  counts.set(word, (counts.get(word) ?? 0) + 1)
const words: Word[] = Array.from(counts, ([word, count]) => ({ parts: [...word], count }))
const pieces = Array.from({ length: WORD_PIECE_COUNT }, () => {
  const pairs = new Map<string, number>()
  for (const { parts, count } of words)
    for (let i = 1; i < parts.length; i++) {
      const pair = parts[i - 1] + parts[i]
      pairs.set(pair, (pairs.get(pair) ?? 0) + count)
    }
  const [piece] = [...pairs].reduce((a, b) => (b[1] > a[1] ? b : a))
  for (const { parts } of words)
    for (let i = 1; i < parts.length; i++)
      if (parts[i - 1] + parts[i] === piece) parts.splice(i - 1, 2, piece)
  return piece
})
console.log(pieces.join('|'))
