import { readFileSync } from 'node:fs'

const page = readFileSync(new URL('../../docs/guides/library.md', import.meta.url), 'utf8')

/** The examples of docs/guides/library.md in a language, for a lab at this address. */
export const examplesIn = (language: 'js' | 'html', lab: string): string[] =>
  [...page.matchAll(/```(\w+)\n(.*?)```/gs)].flatMap(([, own, code]) =>
    own === language ? [code.replaceAll('http://127.0.0.1:5173/', lab)] : [],
  )

/** What the scripts print, in their order. */
export const printed = [
  /^accuracy 0\.[2-9]\d* for \d+ bytes\nthe file has \d+ bytes$/,
  /^the rent is about 1400$/,
  /^(loss \d\.\d\d\n?){3}$/,
  /^Shall we\?\nBen's model knows a fern$/,
]
