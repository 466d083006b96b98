/** Enough for the form and the run on screen, each as it was written and in its short form. */
const MAX_REMEMBERED = 8

/** Makes a function remember its last results, for texts that take long to read. */
export function remembering<Result>(read: (text: string) => Result): (text: string) => Result {
  const known = new Map<string, Result>()
  return (text) => {
    const result = known.get(text) ?? read(text)
    known.delete(text)
    known.set(text, result)
    if (known.size > MAX_REMEMBERED) known.delete([...known.keys()][0])
    return result
  }
}
