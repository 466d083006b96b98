/** Whether each word of a search occurs in a text, in any case. */
export const matchesSearch = (text: string, search: string): boolean =>
  search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.toLowerCase().includes(word))
