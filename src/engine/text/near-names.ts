/*
 * Suggests the names that a user probably meant by a misspelled one.
 */

const MAX_SUGGESTIONS = 3
/** Longer words are not compared, because nobody means a name by them. */
const MAX_LETTERS = 40
/** A part of a name must have at least this many letters to count as a match. */
const MIN_PART_LENGTH = 3
/** allowed typing errors for each letter of the longer word */
const MAX_EDITS_PER_LETTER = 0.4

/**
 * Lists the allowed names, and suggests those that were probably meant:
 * `allowed: ring, star. Did you mean ring?`
 */
export function describeAllowedNames(typedName: unknown, names: readonly string[]): string {
  return `allowed: ${names.join(', ')}${didYouMean(typedName, names)}`
}

/**
 * Returns `. Did you mean ring?`, to be added to an error, or an empty text if no name is similar.
 */
export function didYouMean(typedName: unknown, names: readonly string[]): string {
  const suggestions = findSimilarNames(typedName, names)
  return suggestions.length > 0 ? `. Did you mean ${suggestions.join(' or ')}?` : ''
}

/**
 * Returns the names that begin with the given word. If there are none, returns those in which a
 * word begins or ends with it, and otherwise those with the fewest typing errors.
 */
function findSimilarNames(typedName: unknown, names: readonly string[]): string[] {
  const word = typeof typedName === 'string' ? simplifyName(typedName) : ''
  if (word === '' || word.length > MAX_LETTERS) return []
  if (word.length >= MIN_PART_LENGTH) {
    const partMatches = names.filter((name) => hasPart(name, word))
    const exactMatches = partMatches.filter((name) => simplifyName(name) === word)
    const prefixMatches = partMatches.filter((name) => simplifyName(name).startsWith(word))
    const bestMatches = [exactMatches, prefixMatches, partMatches].find(({ length }) => length > 0)
    if (bestMatches) return bestMatches.slice(0, MAX_SUGGESTIONS)
  }
  const editCounts = names.map((name) => {
    const longerLength = Math.max(word.length, simplifyName(name).length)
    const count = editDistance(word, simplifyName(name))
    return count <= MAX_EDITS_PER_LETTER * longerLength ? count : Number.POSITIVE_INFINITY
  })
  const minEdits = Math.min(...editCounts)
  return names
    .filter((_, i) => Number.isFinite(minEdits) && editCounts[i] === minEdits)
    .slice(0, MAX_SUGGESTIONS)
}

/** For example, `gpu` is a part of webgpu, but `chin` is not a part of random-matching. */
function hasPart(name: string, part: string): boolean {
  const words = name.split('-')
  return words.some(
    (_, i) =>
      simplifyName(words.slice(i).join('')).startsWith(part) ||
      simplifyName(words.slice(0, i + 1).join('')).endsWith(part),
  )
}

/** Removes differences that do not distinguish names: upper case, hyphens and spaces. */
const simplifyName = (name: string) => name.toLowerCase().replace(/[-_ ]/g, '')

/**
 * Counts the letters to insert, delete, replace or swap with the next one to get from a to b
 * (optimal string alignment, a Damerau-Levenshtein distance).
 */
function editDistance(a: string, b: string): number {
  const distances = Array.from({ length: a.length + 1 }, (_, i) =>
    Array.from({ length: b.length + 1 }, (_, j) => (i === 0 ? j : i)),
  )
  for (let i = 1; i <= a.length; i++)
    for (let j = 1; j <= b.length; j++) {
      const costWithReplacement = distances[i - 1][j - 1] + (a[i - 1] === b[j - 1] ? 0 : 1)
      const costWithSwap =
        i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
          ? distances[i - 2][j - 2] + 1
          : costWithReplacement
      distances[i][j] = Math.min(
        distances[i - 1][j] + 1,
        distances[i][j - 1] + 1,
        costWithReplacement,
        costWithSwap,
      )
    }
  return distances[a.length][b.length]
}
