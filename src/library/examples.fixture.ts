import { readFileSync } from 'node:fs'

const guide = readFileSync(new URL('../../docs/guides/library.md', import.meta.url), 'utf8')

/** Returns the examples of docs/guides/library.md in a language, for a lab at this address. */
export const listLibraryExamples = (language: 'js' | 'html', lab: string): string[] =>
  [...guide.matchAll(/```(\w+)\n(.*?)```/gs)].flatMap(([, blockLanguage, code]) =>
    blockLanguage === language ? [code.replaceAll('http://127.0.0.1:5173/', lab)] : [],
  )

/** What the JavaScript examples print, in their order. */
export const expectedExampleOutputs = [
  /^accuracy 0\.[2-9]\d* for \d+ bytes\nthe file has \d+ bytes$/,
  /^the rent is about 1400$/,
  /^(loss \d\.\d\d\n?){3}$/,
  /^Shall we\?\nBen's model knows a fern$/,
]
