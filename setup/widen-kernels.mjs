// Rewrites the CPU kernels for 256-bit SIMD. V8 joins two 128-bit instructions only if they stand
// side by side and work on neighboring memory, so marked loops are unrolled once, line by line.
// With 128-bit registers that would spill, so the result is a module of its own.

const MARKED_LOOP =
  /^( *)\/\/ @widen\n\1for \(let (\w+) = 0; \2 < (\w+); \2 \+= 4\) \{\n([\s\S]*?)\n\1\}$/gm

const ACCESSORS = `
@inline function loadNext(at: usize): v128 { return v128.load(at, 16) }
@inline function storeFirst(at: usize, value: v128, count: i32 = 4): void { v128.store(at, value) }
@inline function storeNext(at: usize, value: v128, count: i32 = 4): void { v128.store(at, value, 16) }
`

/**
 * Puts a loop over eight floats in front of each loop over four that follows the comment `@widen`.
 * The passes of such a loop must be independent, each of its statements must fit into a line, and
 * its loads and stores must all move with its counter. A line that stores should not load, or V8
 * leaves it narrow.
 * @param {string} source AssemblyScript
 */
export function widen(source) {
  const widened = source.replaceAll('\r\n', '\n').replace(
    MARKED_LOOP,
    (_, _indent, counter, end, body) => `{ let ${counter} = 0
      for (; ${counter} + 8 <= ${end}; ${counter} += 8) {\n${doubled(body)}\n}
      for (; ${counter} < ${end}; ${counter} += 4) {\n${body}\n} }`,
  )
  const missed = /\/\/ @widen\n(.*)/.exec(widened)
  if (missed)
    throw new Error(
      `@widen: got "${missed[1].trim()}"; allowed: for (let c = 0; c < count; c += 4) {`,
    )
  return widened.replace('const IS_WIDE = false', 'const IS_WIDE = true') + ACCESSORS
}

/**
 * Repeats each line with vectors for the next four floats. Lines with addresses and counters serve
 * both.
 */
function doubled(body) {
  const vectors = new Set()
  const renamed = (code) =>
    code.replace(/(?<![.\w])\w+/g, (name) => (vectors.has(name) ? `${name}Next` : name))
  const stores = /v128\.store\(|storeLanes\(/
  const lines = body.split('\n').map((line) => {
    if (!/v128|f32x4/.test(line) && renamed(line) === line) return line
    const [, condition = '', statement] = /^ *(if \(\w+\) )?(.*)/.exec(line)
    vectors.add(/^(?:const|let) (\w+)/.exec(statement)?.[1])
    const next = renamed(statement)
      .replaceAll('v128.load(', 'loadNext(')
      .replace(stores, 'storeNext(')
    const both = `${statement.replace(stores, 'storeFirst(')}\n${next}`
    return condition ? `${condition}{\n${both}\n}` : both
  })
  return lines.join('\n')
}
